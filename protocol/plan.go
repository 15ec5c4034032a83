package protocol

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
)

// shapeKind is the wire type of a value.
type shapeKind uint8

const (
	kindString shapeKind = iota
	kindInt32
	kindInt64
	kindBool
	kindBlob
	kindList
	kindMap
	kindStruct
)

// shape is the plan by which the codecs read and write one Go type. Plans are
// built once, at start, from the types and their tags, and never change.
//
// A leaf (everything but list, map and struct) is held by a pointer in a
// struct, where it can be absent, and by value in a list or a map. Blobs are
// always byte slices.
type shape struct {
	kind shapeKind
	// strict members accept only JSON strings. Others also accept the text of numbers and
	// booleans.
	strict bool
	// elem is the shape of a list's items or of a map's values. Map keys are
	// always strings.
	elem *shape
	// fields are a struct's members in the order of the response.
	fields []field
}

// field is one member of a struct shape.
type field struct {
	// index is the member's place in the Go struct.
	index int
	shape *shape
	// name is the member name of the model: the JSON name, and for leaves the Query name.
	// alias is an optional second name accepted in requests.
	name  string
	alias string
	// query is the name in Query parameters and XML. For a flattened list or map it names
	// one item.
	query string
	// item names one item of a wrapped list or map, and is otherwise empty.
	item string
	// key and value are the Query names of a map entry's key and value.
	key   string
	value string
	// jsonPrefix and queryJSONPrefix are `"name":` in the formats JSON and QueryJSON.
	jsonPrefix      string
	queryJSONPrefix string
	// open and close are the XML tags of the member, or of one item. For maps
	// they include the tags of the key before and the value after:
	// open + key + middle + value + close.
	open   string
	middle string
	close  string
	// openWrapper and closeWrapper enclose the items of a wrapped list or map, and
	// emptyWrapper stands for one without items. They are empty for other members.
	openWrapper  string
	closeWrapper string
	emptyWrapper string
}

// Values for the query parameter of [field.accepts].
const (
	asQueryParameter = true
	asJSONMember     = false
)

// accepts reports whether name refers to this field. name is a JSON member name, or the first segment of a
// Query parameter name if query is true. Query also accepts the JSON name, because some clients use it for
// lists.
func (f *field) accepts(name []byte, query bool) bool {
	return string(name) == f.name || (query && string(name) == f.query) ||
		(f.alias != "" && string(name) == f.alias)
}

// shapeOf builds the description of a Go type that the encoders and decoders follow. It runs at startup
// and panics on unsupported types.
func (m *Model) shapeOf(t reflect.Type) *shape {
	switch t.Kind() {
	case reflect.Pointer:
		return m.shapeOf(t.Elem())
	case reflect.String:
		return &shape{kind: kindString}
	case reflect.Int32:
		return &shape{kind: kindInt32}
	case reflect.Int64:
		return &shape{kind: kindInt64}
	case reflect.Bool:
		return &shape{kind: kindBool}
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return &shape{kind: kindBlob}
		}
		return &shape{kind: kindList, elem: m.shapeOf(t.Elem())}
	case reflect.Map:
		if t != reflect.TypeFor[map[string]string]() && t != reflect.TypeFor[map[string]MessageAttributeValue]() {
			break
		}
		return &shape{kind: kindMap, elem: m.shapeOf(t.Elem())}
	case reflect.Struct:
		s := &shape{kind: kindStruct}
		for i := range t.NumField() {
			s.fields = append(s.fields, m.fieldOf(i, t.Field(i)))
		}
		return s
	}
	panic(fmt.Sprintf("protocol: no shape for %v", t))
}

// fieldOf derives a struct field's wire type and its JSON, Query and XML names from its type and tags,
// which the package comment describes. It panics on unsupported types.
func (m *Model) fieldOf(index int, sf reflect.StructField) field {
	name := sf.Tag.Get("json")
	query, halves, _ := strings.Cut(sf.Tag.Get("query"), ",")
	key, value, _ := strings.Cut(halves, ",")
	f := field{
		index:           index,
		shape:           m.shapeOf(sf.Type),
		name:            name,
		alias:           sf.Tag.Get("alias"),
		query:           cmp.Or(query, name),
		key:             cmp.Or(key, "key"),
		value:           cmp.Or(value, "value"),
		jsonPrefix:      `"` + name + `":`,
		queryJSONPrefix: `"` + cmp.Or(sf.Tag.Get("queryjson"), name) + `":`,
	}

	if sf.Tag.Get("wire") == "strict" {
		f.shape.strict = true
		if f.shape.elem != nil {
			f.shape.elem.strict = true
		}
	}
	switch {
	case sf.Type.Kind() == reflect.Struct:
		panic("protocol: the struct " + sf.Name + " is not in a list or map, or behind a pointer")
	case f.shape.kind == kindList && !m.Flattened:
		f.item = cmp.Or(sf.Tag.Get("item"), "member")
	case f.shape.kind == kindMap && !m.Flattened:
		f.item = "entry"
	}

	f.setXMLTags()
	return f
}

// requireFlat panics if a member of an input is a struct, which only the encoders support.
func (s *shape) requireFlat() {
	if s.elem != nil {
		s.elem.requireFlat()
	}
	for _, f := range s.fields {
		if f.shape.kind == kindStruct {
			panic("protocol: the struct " + f.name + " of an input is not in a list or map")
		}
		f.shape.requireFlat()
	}
}

// setXMLTags precomputes the field's XML tags, so that encoding only has to append them.
func (f *field) setXMLTags() {
	element := f.query
	if f.item != "" {
		element = f.item
		f.openWrapper = "<" + f.query + ">"
		f.closeWrapper = "</" + f.query + ">"
		f.emptyWrapper = "<" + f.query + "/>"
	}

	f.open = "<" + element + ">"
	f.close = "</" + element + ">"
	if f.shape.kind == kindMap {
		f.open += "<" + f.key + ">"
		f.middle = "</" + f.key + "><" + f.value + ">"
		f.close = "</" + f.value + ">" + f.close
	}
}

// setString stores text in v, which must be an addressable string or *string.
func setString(v reflect.Value, text string) {
	switch p := v.Addr().Interface().(type) {
	case **string:
		s := text
		*p = &s
	case *string:
		*p = text
	}
}

// setInt points v, an addressable *int32 or *int64, at a copy of n. The caller must check that n fits.
func setInt(v reflect.Value, n int64) {
	switch p := v.Addr().Interface().(type) {
	case **int32:
		n32 := int32(n)
		*p = &n32
	case **int64:
		n64 := n
		*p = &n64
	}
}
