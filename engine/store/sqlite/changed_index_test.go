package sqlite

import (
	"encoding/binary"
	"testing"
	"time"

	"queues/engine"
)

// The layout of an index's leaf page: https://www.sqlite.org/fileformat.html#b_tree_pages
const (
	cellCountOffset    = 3
	cellPointersOffset = 8
)

// changeIndex restarts the store, and then changes the only page of an index, so that the check at startup misses the damage.
func (f *fixture) changeIndex(name string, change func(page []byte)) {
	f.t.Helper()
	f.stop()
	start := (f.rootPage(name) - 1) * pageSize
	page := readFile(f.t, f.dataFile())[start:][:pageSize]
	change(page)

	f.open()
	overwrite(f.t.(*testing.T), f.dataFile(), int64(start), page)
}

// pointThirdEntryAtSecondRow changes a row ID in an index. An entry begins with its length, and ends with the row ID.
func pointThirdEntryAtSecondRow(page []byte) {
	cell := int(binary.BigEndian.Uint16(page[cellPointersOffset+2*2:]))
	page[cell+int(page[cell])] = 2
}

func hideLastEntry(page []byte) { page[cellCountOffset+1]-- }

// wantCorruptionFound checks that a call has failed, and that the store reports corruption.
func (f *fixture) wantCorruptionFound(call string, err error) {
	f.t.Helper()
	if err == nil {
		f.t.Errorf("%s succeeded, want an error", call)
	}
	if !f.Status().Corrupt {
		f.t.Errorf("Status does not report corruption after %s", call)
	}
}

func TestChangedIndexNeverDeletesAnotherQueuesMessage(t *testing.T) {
	t.Parallel()
	for name, call := range map[string]func(*fixture, *engine.Queue) error{
		"Acknowledge": func(f *fixture, q *engine.Queue) error {
			received := f.wantReceiveUpTo(q, 1, time.Minute, "a-1") // through the intact index of groups
			return errorOf(f.Acknowledge(f.t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: refs(received)}))
		},
		"GarbageCollection": func(f *fixture, q *engine.Queue) error {
			if err := f.PurgeQueue(f.t.Context(), engine.PurgeQueueParams{Queue: q.ID}); err != nil {
				f.t.Fatalf("PurgeQueue: %v", err)
			}
			return f.collectDeleted(f.t.Context())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := openDamageable(t)
			other := f.create("other")
			f.sendAll(other, engine.Message{Body: "first"}, engine.Message{Body: "secret"})
			q := f.createFIFO("q.fifo")
			f.sendGrouped(q, "a-1")
			f.changeIndex("messages_all", pointThirdEntryAtSecondRow)

			f.wantCorruptionFound(name, call(f, q))
			f.wantReceiveUpTo(other, 10, time.Minute, "first secret")
		})
	}
}

func TestChangedIndexNeverDeliversAnotherQueuesMessage(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	f.sendAll(f.create("other"), engine.Message{Body: "first"}, engine.Message{Body: "secret"})
	q := f.create("q")
	f.send(q, 1)
	f.changeIndex("messages_all", pointThirdEntryAtSecondRow)

	_, err := f.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})
	f.wantCorruptionFound("Receive", err)
}

func TestIndexThatHidesRowsIsReportedAndSalvaged(t *testing.T) {
	t.Parallel()
	for _, index := range []string{"messages_group", "groups_key", "groups_ready"} {
		t.Run(index, func(t *testing.T) {
			t.Parallel()
			f := openDamageable(t)
			q := f.createFIFO("q.fifo")
			f.sendGrouped(q, "a-1 a-2 b-1 b-2")
			f.changeIndex(index, hideLastEntry)

			_, err := f.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 10})
			f.wantCorruptionFound("Receive", err)

			f.stop()
			f.salvage()
			f.wantReceiveUpTo(q, 10, time.Minute, "a-1 a-2 b-1 b-2")
		})
	}
}
