package storetest

import (
	"reflect"
	"slices"
	"testing"
)

// A store, the encryption, a worker or a migration could lose any field that FullMessage omits, and no test
// would notice.
func TestFullMessage(t *testing.T) {
	t.Parallel()
	// These fields say how the body is stored, and have their own tests.
	storageFields := []string{"Key", "PlainSize", "Large", "Digest"}

	m := FullMessage()
	for _, part := range []any{m, m.Attributes[0]} {
		for field, value := range reflect.ValueOf(part).Fields() {
			if value.IsZero() && !slices.Contains(storageFields, field.Name) {
				t.Errorf(`FullMessage does not set %T.%s; follow "Add a message field" in engine/doc.go`, part, field.Name)
			}
		}
	}
}
