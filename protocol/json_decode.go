package protocol

import (
	"reflect"
	"strconv"
)

// maxValues bounds the list items and map entries of one request, so that a
// body of `{},{},{}` cannot grow twentyfold in memory.
const maxValues = 10_000

// maxTexts limits how many string members share one allocation.
const maxTexts = 64

// jsonDecoder decodes a JSON request into a typed input by its plan. It skips unknown
// members, and the last duplicate wins. A null member is absent. A null in a map or
// list is an error, because the entry would otherwise be dropped silently.
type jsonDecoder struct {
	jsonReader
	values int
	// texts backs the *string members. When full it is replaced rather than grown, so
	// existing pointers stay valid.
	texts []string
}

// decodeJSON reads a request body into v, a struct.
func decodeJSON(body []byte, s *shape, v reflect.Value) *Error {
	d := jsonDecoder{jsonReader: jsonReader{data: body}}
	d.skipSpace()
	if d.pos == len(body) {
		return nil
	}

	kind, err := d.next()
	if err != nil {
		return err
	}
	if err := d.value(kind, s, v); err != nil {
		return err
	}
	return d.end()
}

// value decodes the next JSON value into v, whose type s describes. kind is the value's JSON type, as
// returned by d.next.
func (d *jsonDecoder) value(kind jsonKind, s *shape, v reflect.Value) *Error {
	switch s.kind {
	case kindStruct:
		return d.structure(kind, s, v)
	case kindMap:
		switch m := v.Addr().Interface().(type) {
		case *map[string]string:
			return decodeJSONMap(d, kind, s, m)
		case *map[string]MessageAttributeValue:
			return decodeJSONMap(d, kind, s, m)
		}
		panic("protocol: no decoder for " + v.Type().String())
	case kindList:
		return d.list(kind, s, v)
	case kindString:
		return d.text(kind, s, v)
	case kindBlob:
		return d.blob(kind, v)
	case kindBool:
		return d.boolean(kind, v)
	default:
		return d.integer(kind, s, v)
	}
}

// structure decodes a JSON object into the struct v.
func (d *jsonDecoder) structure(kind jsonKind, s *shape, v reflect.Value) *Error {
	if kind != jsonObject {
		return wrongKind(kind, "Structure")
	}
	if err := d.enter(); err != nil {
		return err
	}

	for first := true; ; first = false {
		more, err := d.more(first, '}')
		if err != nil {
			return err
		}
		if !more {
			return nil
		}

		name, err := d.name()
		if err != nil {
			return err
		}
		if err := d.member(s, v, name); err != nil {
			return err
		}
	}
}

// member reads the value of one member of a struct.
func (d *jsonDecoder) member(s *shape, v reflect.Value, name []byte) *Error {
	// Look up the name first: reading the value may overwrite its bytes.
	var f *field
	for i := range s.fields {
		if s.fields[i].accepts(name, asJSONMember) {
			f = &s.fields[i]
			break
		}
	}

	kind, err := d.next()
	if err != nil {
		return err
	}

	switch {
	case f == nil:
		return d.skip(kind)
	case kind == jsonNull:
		v.Field(f.index).SetZero()
		return d.literal(kind)
	default:
		return d.value(kind, f.shape, v.Field(f.index))
	}
}

// decodeJSONMap reads an object into a new map.
func decodeJSONMap[V any](d *jsonDecoder, kind jsonKind, s *shape, out *map[string]V) *Error {
	if kind != jsonObject {
		return wrongKind(kind, "Map")
	}
	if err := d.enter(); err != nil {
		return err
	}

	entries := make(map[string]V)
	*out = entries
	var elem, zero V
	elemValue := reflect.ValueOf(&elem).Elem()
	for first := true; ; first = false {
		more, err := d.more(first, '}')
		if err != nil {
			return err
		}
		if !more {
			return nil
		}

		name, err := d.name()
		if err != nil {
			return err
		}
		key := string(name)

		kind, err := d.next()
		if err != nil {
			return err
		}
		if kind == jsonNull {
			return d.rejectNull()
		}
		if kind == jsonArray && s.elem.kind == kindString {
			return Serialization.New(textListInStringMap)
		}

		elem = zero
		if err := d.count(); err != nil {
			return err
		}
		if err := d.value(kind, s.elem, elemValue); err != nil {
			return err
		}
		entries[key] = elem
	}
}

// list reads an array into a new slice.
func (d *jsonDecoder) list(kind jsonKind, s *shape, v reflect.Value) *Error {
	if kind == jsonObject {
		return Serialization.New(textObjectUnexpected)
	}
	if kind != jsonArray {
		return Serialization.New(textScalarForList)
	}
	if err := d.enter(); err != nil {
		return err
	}

	v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	for first := true; ; first = false {
		more, err := d.more(first, ']')
		if err != nil {
			return err
		}
		if !more {
			return nil
		}

		kind, err := d.next()
		if err != nil {
			return err
		}
		if kind == jsonNull {
			return d.rejectNull()
		}

		if err := d.count(); err != nil {
			return err
		}
		if err := d.value(kind, s.elem, appendItem(v)); err != nil {
			return err
		}
	}
}

// appendItem appends a zero item to slice and returns that item.
func appendItem(slice reflect.Value) reflect.Value {
	n := slice.Len()
	slice.Grow(1)
	slice.SetLen(n + 1)
	return slice.Index(n)
}

// rejectNull consumes a null where a value is required and returns the error.
func (d *jsonDecoder) rejectNull() *Error {
	if err := d.literal(jsonNull); err != nil {
		return err
	}
	return InvalidParameterValue.New(textNull)
}

// count counts one list item or map entry, and fails if the request has more than maxValues.
func (d *jsonDecoder) count() *Error {
	d.values++
	if d.values > maxValues {
		return Serialization.New("The request has more than " + strconv.Itoa(maxValues) + " list items and map entries.")
	}
	return nil
}

// skip validates and discards a value.
func (d *jsonDecoder) skip(kind jsonKind) *Error {
	var err *Error
	switch kind {
	case jsonString:
		_, err = d.str()
	case jsonNumber:
		_, err = d.number()
	case jsonObject, jsonArray:
		return d.skipAll(kind)
	default:
		err = d.literal(kind)
	}
	return err
}

// skipAll skips an object or array with everything in it.
func (d *jsonDecoder) skipAll(kind jsonKind) *Error {
	closing := byte(']')
	if kind == jsonObject {
		closing = '}'
	}
	if err := d.enter(); err != nil {
		return err
	}

	for first := true; ; first = false {
		more, err := d.more(first, closing)
		if err != nil {
			return err
		}
		if !more {
			return nil
		}

		if kind == jsonObject {
			if _, err := d.name(); err != nil {
				return err
			}
		}

		inner, err := d.next()
		if err != nil {
			return err
		}
		if err := d.skip(inner); err != nil {
			return err
		}
	}
}
