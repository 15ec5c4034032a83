package cli

import (
	"encoding/json"
	"slices"
)

// kept is an API object with its raw JSON. Tables use the fields of T; JSON output
// passes on everything that the server sent.
type kept[T any] struct {
	v   T
	raw []byte
}

func (k *kept[T]) UnmarshalJSON(data []byte) error {
	*k = kept[T]{raw: slices.Clone(data)}
	return json.Unmarshal(data, &k.v)
}

func (k kept[T]) MarshalJSON() ([]byte, error) { return k.raw, nil }
