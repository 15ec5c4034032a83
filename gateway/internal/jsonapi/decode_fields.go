package jsonapi

import (
	"cmp"
	"reflect"
	"strings"
	"sync"
)

// wrapper is a type that decodes its JSON value into another type.
type wrapper interface{ wrappedType() reflect.Type }

func (Optional[T]) wrappedType() reflect.Type { return reflect.TypeFor[T]() }

// structFields caches the result of fieldsOf for each type.
var structFields sync.Map

// partsOf returns the types that the parts of a JSON object or array decode into: the fields of a struct by their
// folded names, or else the element of a map or slice. Both are nil for any other type, and if t is nil.
func partsOf(t reflect.Type) (fields map[string]reflect.Type, element reflect.Type) {
	if t == nil {
		return nil, nil
	}

	switch t.Kind() {
	case reflect.Pointer:
		return partsOf(t.Elem())
	case reflect.Map, reflect.Slice, reflect.Array:
		return nil, t.Elem()
	case reflect.Struct:
		if w, ok := reflect.Zero(t).Interface().(wrapper); ok {
			return partsOf(w.wrappedType())
		}
		return fieldsOf(t), nil
	default:
		return nil, nil
	}
}

// fieldsOf returns the types of a struct's fields by their folded JSON names, including embedded fields.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	if cached, ok := structFields.Load(t); ok {
		return cached.(map[string]reflect.Type)
	}

	fields := map[string]reflect.Type{}
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if isEmbedded := f.Anonymous && name == ""; !isEmbedded && f.IsExported() {
			fields[foldCase(cmp.Or(name, f.Name))] = f.Type
		}
	}
	structFields.Store(t, fields)
	return fields
}

// foldCase returns the same text for all spellings of a name that encoding/json treats as equal.
func foldCase(name string) string { return strings.ToLower(strings.ToUpper(name)) }
