package triage

import (
	"bytes"
	"os"
	"testing"
	"time"

	"queues/engine"
)

// storedTask returns a stored task record. Tasks must survive upgrades, so the file must never change.
func storedTask(tb testing.TB) []byte {
	text, err := os.ReadFile("testdata/task.json")
	if err != nil {
		tb.Fatal(err)
	}
	return bytes.Join(bytes.Fields(text), nil)
}

func TestStoredTaskRoundTrips(t *testing.T) {
	t.Parallel()
	want := storedTask(t)
	if r, err := decodeRecord(engine.Record{Value: want}); err != nil || !bytes.Equal(encode(r), want) {
		t.Errorf("decodeRecord and encode = %s, %v; want %s", encode(r), err, want)
	}
}

func TestUnreadableRecordsBlockNoTask(t *testing.T) {
	withFixture(t, func(f *fixture) {
		// Key 0 stays free: the first task fills that gap, the second replaces a bad record.
		bad := []string{`{"kind":`, `{"kind":"newer"}`, `{"kind":"delete","state":"running","left_out":{},"blocked_groups":{}}`}
		for i, key := range numbered("%d", maxTasks)[1:] {
			_, err := f.engine.PutRecord(f.t.Context(), engine.Record{Kind: recordKind, Key: key, Value: []byte(bad[i%len(bad)])})
			f.check(err)
		}

		f.send("work", "a", "b", "c")
		for range 2 {
			f.sendDeadLetters("work")
			f.wantTask(f.taskAfter(time.Minute, f.start(redrive(1))), "done, 3 of 3")
		}

		tasks, err := f.Tasks(f.t.Context(), operator, space, nil)
		f.check(err)
		f.wantEqual("len(Tasks())", len(tasks), 2)
	})
}

func FuzzDecodeRecord(f *testing.F) {
	f.Add(storedTask(f))
	f.Add([]byte(`{"kind":"delete"}`))
	f.Fuzz(func(t *testing.T, value []byte) {
		r, err := decodeRecord(engine.Record{Value: value})
		if err != nil {
			return
		}
		r.leaveOut(item{group: 1}, InFlight)
		if n := r.stepSize(); n < 1 || n > engine.MaxEdits {
			t.Errorf("stepSize = %d, want 1 to 100", n)
		}
	})
}

func TestEndedTaskStoresNoFilter(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.send("work", `{"customer":"private"}`, `{"customer":"private"}`)
		f.sendDeadLetters("work")
		request := redrive(1)
		request.Filter.Where = map[string][]string{"customer": {"private"}}
		f.wantTask(f.taskAfter(time.Minute, f.start(request)), "done, 2 of 2")

		stored, err := f.engine.Record(f.t.Context(), recordKind, "0")
		f.check(err)
		if stored.Version == 0 || bytes.Contains(stored.Value, []byte("private")) {
			f.t.Errorf("the record is %q, want a task without its filter", stored.Value)
		}
	})
}
