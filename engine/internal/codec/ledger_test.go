package codec

import (
	"encoding/hex"
	"reflect"
	"testing"

	"queues/engine"
)

// storedLedger is in data folders: it must stay readable.
const storedLedger = "0b0c0d" + "010203040506070809" + "ac02" + "0e0f1011" + "010203040506070809"

func TestLedgerForm(t *testing.T) {
	t.Parallel()
	var numbered, totals engine.Totals
	for i, v := 0, reflect.ValueOf(&numbered).Elem(); i < v.NumField(); i++ {
		v.Field(i).SetInt(int64(i + 1))
	}
	totals.Add(numbered)
	want := Ledger{Totals: totals, LastSendMS: 11, LastReceiveMS: 12, Closed: 13, Open: Minute{
		Number: 300, Totals: numbered, Level: engine.Level{Visible: 14, InFlight: 15}, Before: engine.Level{Visible: 16, InFlight: 17},
	}}
	stored := want.Append(nil)
	if got, err := DecodeLedger(stored); err != nil || got != want || hex.EncodeToString(stored) != storedLedger {
		t.Errorf("stored as %x and read as %+v, %v; want %s and %+v", stored, got, err, storedLedger, want)
	}
	for n := 1; n < len(stored); n++ {
		if _, err := DecodeLedger(stored[:n]); err == nil {
			t.Errorf("the first %d bytes were read as a ledger", n)
		}
	}
	if _, err := DecodeLedger(append(stored, 0)); err == nil {
		t.Error("a byte too many was ignored")
	}
}

// TestLedgerAllocatesNothing guards what every commit does for each of its queues.
func TestLedgerAllocatesNothing(t *testing.T) {
	stored := make([]byte, 0, 128)
	n := testing.AllocsPerRun(10, func() {
		l, _ := DecodeLedger(stored)
		l.Record(&Change{NowMS: MinuteMS, Totals: engine.Totals{Sent: 1}})
		stored = l.Append(stored[:0])
	})
	if n > 0 {
		t.Errorf("%v allocations, want none", n)
	}
}

func FuzzLedger(f *testing.F) {
	stored, _ := hex.DecodeString(storedLedger)
	f.Add(stored)
	f.Fuzz(func(t *testing.T, b []byte) {
		l, _ := DecodeLedger(b)
		if again, err := DecodeLedger(l.Append(nil)); err != nil || again != l {
			t.Errorf("%+v came back as %+v, %v", l, again, err)
		}
	})
}
