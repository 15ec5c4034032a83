package jsonapi

import (
	"bytes"
	"encoding/json"
)

// Optional distinguishes a null field from an absent one. With omitzero it is also written so.
type Optional[T any] struct {
	Given bool
	// Value is nil for null.
	Value *T
}

// UnmarshalJSON is as strict as the decoder around it.
func (o *Optional[T]) UnmarshalJSON(text []byte) error {
	o.Given = true
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	return d.Decode(&o.Value)
}

// MarshalJSON writes the value or null.
func (o Optional[T]) MarshalJSON() ([]byte, error) { return json.Marshal(o.Value) }
