package cli

import (
	"encoding/json"
	"slices"
)

// verbatim is an API object with its raw JSON. Tables use the fields of T; JSON output
// passes on everything that the server sent.
type verbatim[T any] struct {
	value T
	raw   []byte
}

func (v *verbatim[T]) UnmarshalJSON(data []byte) error {
	*v = verbatim[T]{raw: slices.Clone(data)}
	return json.Unmarshal(data, &v.value)
}

func (v verbatim[T]) MarshalJSON() ([]byte, error) { return v.raw, nil }
