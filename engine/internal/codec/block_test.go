package codec

import (
	"encoding/hex"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

// storedBlock is in data directories: it must stay readable.
const storedBlock = "01000004" + "0203" + "040000000000000005" + "06070801" + "090a0b0c" + "3b00" + "000000000000000000" + "00000000" + "00000000"

func TestStoredBlockFormat(t *testing.T) {
	t.Parallel()
	hour := time.Date(2026, 3, 4, 5, 0, 0, 0, time.UTC)
	last := engine.Counts{Visible: 6, InFlight: 7, Delayed: 8, Oldest: hour.Add(121 * time.Second)}
	want := []engine.Point{{
		Start:  hour.Add(2 * time.Minute),
		Marks:  engine.Purged | engine.Configured,
		Totals: engine.Totals{Sent: 4, SentBytes: 5},
		Before: engine.Counts{Visible: 1, Oldest: hour.Add(-time.Second)},
		Last:   last,
		Peak:   engine.Peak{Visible: 9, InFlight: 10, Delayed: 11, Age: 12 * time.Second},
	}, {Start: hour.Add(59 * time.Minute), Before: last}, {Start: hour.Add(time.Hour)}}

	blocks := Pack(engine.ByMinute, want)
	if len(blocks) != 2 || hex.EncodeToString(blocks[0].Data) != storedBlock {
		t.Fatalf("Pack = %x, want two blocks, the first %s", blocks, storedBlock)
	}

	got, err := blocks[0].Unpack(nil)
	if d := cmp.Diff(want[:2], got); d != "" || err != nil {
		t.Errorf("Unpack returned the error %v (-want +got):\n%s", err, d)
	}

	blocks[0].Data = blocks[0].Data[:len(blocks[0].Data)-1]
	if kept, err := blocks[0].Unpack(got[:1]); err == nil || len(kept) != 1 {
		t.Errorf("a cut block gave %d points and %v, want only the earlier one and an error", len(kept), err)
	}
}

func FuzzBlock(f *testing.F) {
	stored, _ := hex.DecodeString(storedBlock)
	f.Add(stored)
	f.Fuzz(func(t *testing.T, data []byte) {
		points, err := Block{BlockKey: BlockKey{Step: 1, Start: 60}, Data: data}.Unpack(nil)
		blocks := Pack(engine.ByMinute, points)
		if err == nil && len(blocks) != 1 {
			t.Errorf("Pack of one block's points = %d blocks, want 1", len(blocks))
		}
	})
}
