package sqlite

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store"
)

// changeFirstRow returns a change for [fixture.changeIndex] that sets a byte in the header of a table's first row. The
// header begins with its own size, which has the offset 0, and continues with the type of each column.
//
// https://www.sqlite.org/fileformat.html#record_format
func changeFirstRow(offset int, value byte) func(page []byte) {
	return func(page []byte) {
		const shortRowPrefix = 2 // the row's size and its row ID
		cell := int(binary.BigEndian.Uint16(page[cellPointersOffset:]))
		page[cell+shortRowPrefix+offset] = value
	}
}

// These types of a column take no space in the row.
const (
	typeZero      = 8
	typeNull      = 10 // reserved, and read as NULL
	typeEmptyText = 13
)

// consume receives and deletes the messages of a queue until a call fails or none is left. It sends a-9 first, unless
// that fails too.
func (f *fixture) consume(q *engine.Queue) (received []string, _ error) {
	ctx := f.t.Context()
	if _, err := f.Send(ctx, engine.SendParams{Queue: q.ID, Messages: grouped("a-9")}); err != nil {
		return nil, err
	}

	for {
		got, err := f.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 2})
		if err != nil || len(got.Messages) == 0 {
			return received, err
		}
		if _, err := f.Acknowledge(ctx, engine.AcknowledgeParams{Queue: q.ID, Refs: refs(got.Messages)}); err != nil {
			return received, err
		}
		received = append(received, bodies(got.Messages)...)
	}
}

func TestChangedRowIsReportedBeforeItsGroupIsReordered(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// Either statement changes the data, or change changes the only page of table.
		statement string
		table     string
		change    func(page []byte)
	}{
		"GroupKey":         {statement: "UPDATE messages SET group_key = randomblob(16) WHERE id = 1"},
		"GroupCount":       {statement: "UPDATE groups SET members = 1"},
		"HiddenCount":      {statement: "UPDATE groups SET hidden = 8"},
		"SmallHiddenCount": {statement: "UPDATE groups SET hidden = 1"},
		"EmptyGroup":       {statement: "UPDATE groups SET members = 0, position = NULL"},
		"Epoch":            {table: "messages", change: changeFirstRow(1, typeZero)},
		"RowWithoutBody":   {table: "messages", change: changeFirstRow(9, typeNull)},
		"ColumnType":       {table: "groups", change: changeFirstRow(2, typeEmptyText)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := openDamageable(t)
			q := f.createFIFO("q.fifo")
			f.sendAll(q, engine.Message{Group: "a", Dedup: "1"}) // an empty body, so that its type can change
			f.sendGrouped(q, "a-2 a-3 a-4")

			if c.statement != "" {
				f.stop()
				execOn(t, f.o.Dir, c.statement)
				f.open()
			} else {
				f.changeIndex(c.table, c.change)
			}

			received, err := f.consume(q)
			f.wantCorruptionFound("Consuming", err)
			if !engine.HasCode(err, engine.Unavailable) || !errors.Is(err, store.ErrCorrupt) {
				t.Errorf("the error is %v, want Unavailable because of corrupt data", err)
			}
			if all := []string{"", "a-2", "a-3", "a-4", "a-9"}; !slices.Equal(received, all[:len(received)]) {
				t.Errorf("received %q, want the group's first messages in order", received)
			}
		})
	}
}

func TestChangedCountOfAFairGroupIsReported(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.create("q")
	f.sendGrouped(q, "a-1 a-2 a-3")
	f.stop()
	execOn(t, f.o.Dir, "UPDATE groups SET members = 1")
	f.open()

	_, err := f.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})
	f.wantCorruptionFound("Receive", err)
}

func TestDeliveryRowWithoutItsPlaceIsReported(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.createFIFO("q.fifo")
	f.sendGrouped(q, "a-1")
	f.wantReceiveUpTo(q, 1, 0, "a-1")

	// The row looks absent, so the receive inserts another. This table has no row IDs, and its third column is the place.
	f.changeIndex("deliveries", changeFirstRow(2, 0))

	_, err := f.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})
	f.wantCorruptionFound("Receive", err)
}

func TestChangedFloorOfAGroupHidesNoMessage(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.createFIFO("q.fifo")
	f.sendGrouped(q, "a-1 a-2 a-3")
	f.stop()
	execOn(t, f.o.Dir, "UPDATE groups SET floor = 3")
	f.open()

	f.wantReceiveUpTo(q, 1, time.Minute, "a-1")
}
