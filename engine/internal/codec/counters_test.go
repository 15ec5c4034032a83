package codec

import (
	"encoding/hex"
	"reflect"
	"testing"
	"time"

	"queues/engine"
)

// These values are in data directories, so they must stay readable.
const (
	format3Totals   = "010203040506070809"
	format3Counters = "0b0c0d0a" + format3Totals + "ac02" + format3Totals + "10110000" + "0e0f0000" + "0000000000"
	storedTotals    = "8000" + "0a0b" + format3Totals
	storedCounters  = "0b0c0d0a" + storedTotals + "ac02" + storedTotals + "10110000" + "0e0f0000" + "0000000000"
)

func TestCountersOfFormat3AreRead(t *testing.T) {
	t.Parallel()
	stored, _ := hex.DecodeString(format3Counters)
	want := engine.Totals{Sent: 1, Received: 2, Undone: 3, Deleted: 4, Returned: 5, DeadLettered: 6, DeadArrived: 7, Expired: 8, SentBytes: 9}

	got, err := DecodeCounters(stored)
	if err != nil || got.Totals != want || got.Open.Totals != want {
		t.Errorf("DecodeCounters(%x) = %+v, %v; want the totals %+v for the queue and its open minute", stored, got, err, want)
	}
}

func TestStoredCountersFormat(t *testing.T) {
	t.Parallel()
	var numbered, totals engine.Totals
	for i, v := 0, reflect.ValueOf(&numbered).Elem(); i < v.NumField(); i++ {
		v.Field(i).SetInt(int64(i + 1))
	}
	totals.Add(numbered)
	want := Counters{
		Totals:        totals,
		LastSendMS:    11,
		LastReceiveMS: 12,
		Closed:        13,
		FirstRow:      10,
		Open: Minute{
			Number: 300,
			Totals: numbered,
			Last:   engine.Counts{Visible: 14, InFlight: 15},
			Before: engine.Counts{Visible: 16, InFlight: 17},
		},
	}

	stored := want.Append(nil)
	if got := hex.EncodeToString(stored); got != storedCounters {
		t.Errorf("the encoded counters = %s, want %s", got, storedCounters)
	}
	if got, err := DecodeCounters(stored); err != nil || got != want {
		t.Errorf("DecodeCounters(%x) = %+v, %v; want %+v", stored, got, err, want)
	}

	for n := range len(stored) {
		if _, err := DecodeCounters(stored[:n]); err == nil {
			t.Errorf("DecodeCounters of the first %d bytes succeeded, want an error", n)
		}
	}
	if _, err := DecodeCounters(append(stored, 0)); err == nil {
		t.Error("DecodeCounters with an extra byte succeeded, want an error")
	}
}

// storedMinute has the number, the totals, the counts before and after, the peak and the marks.
const storedMinute = "01" + "060000000000000007" + "04050939" + "0203083a" + "0c0d0e0f" + "05"

func TestStoredMinute(t *testing.T) {
	t.Parallel()
	want := engine.Point{
		Start:  time.Unix(60, 0).UTC(),
		Totals: engine.Totals{Sent: 6, SentBytes: 7},
		Last:   engine.Counts{Visible: 2, InFlight: 3, Delayed: 8, Oldest: time.Unix(58, 0).UTC()},
		Before: engine.Counts{Visible: 4, InFlight: 5, Delayed: 9, Oldest: time.Unix(57, 0).UTC()},
		Peak:   engine.Peak{Visible: 12, InFlight: 13, Delayed: 14, Age: 15 * time.Second},
		Marks:  engine.Purged | engine.Redriven,
	}
	stored, _ := hex.DecodeString(storedMinute)

	m, err := DecodeMinute(stored)
	if got := m.Point(); got != want || err != nil {
		t.Errorf("DecodeMinute = %+v, %v; want %+v", got, err, want)
	}
	if got := hex.EncodeToString(m.Append(nil)); got != storedMinute {
		t.Errorf("encoded as %s, want %s", got, storedMinute)
	}
}

// TestCountersDoNotAllocate guards what every commit does for each of its queues.
func TestCountersDoNotAllocate(t *testing.T) {
	stored := make([]byte, 0, 128)
	n := testing.AllocsPerRun(10, func() {
		l, _ := DecodeCounters(stored)
		l.Record(&Change{NowMS: MinuteMS, Totals: engine.Totals{Sent: 1}})
		stored = l.Append(stored[:0])
	})
	if n > 0 {
		t.Errorf("decoding, recording and encoding made %v allocations, want none", n)
	}
}

func FuzzCounters(f *testing.F) {
	stored, _ := hex.DecodeString(storedCounters)
	f.Add(stored)
	f.Fuzz(func(t *testing.T, b []byte) {
		l, _ := DecodeCounters(b)
		if again, err := DecodeCounters(l.Append(nil)); err != nil || again != l {
			t.Errorf("DecodeCounters after Append = %+v, %v; want %+v", again, err, l)
		}
	})
}
