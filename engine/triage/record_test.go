package triage

import (
	"bytes"
	"os"
	"testing"

	"queues/engine"
)

// A task goes on across an upgrade, so the file never changes.
func storedTask(tb testing.TB) []byte {
	text, err := os.ReadFile("testdata/task.json")
	if err != nil {
		tb.Fatal(err)
	}
	return bytes.Join(bytes.Fields(text), nil)
}

func TestStoredTaskLosesNothing(t *testing.T) {
	t.Parallel()
	want := storedTask(t)
	if r, err := decodeRecord(engine.Record{Value: want}); err != nil || !bytes.Equal(encode(r), want) {
		t.Errorf("want %s, got %s, %v", want, encode(r), err)
	}
}

func FuzzDecodeRecord(f *testing.F) {
	f.Add(storedTask(f))
	f.Add([]byte(`{"kind":"delete"}`))
	f.Fuzz(func(t *testing.T, value []byte) {
		r, err := decodeRecord(engine.Record{Value: value})
		if err != nil {
			return
		}
		r.leave(item{group: 1}, InFlight)
		if n := r.stepSize(); n < 1 || n > engine.MaxEdits {
			t.Errorf("want a step of 1 to 100, got %d", n)
		}
	})
}
