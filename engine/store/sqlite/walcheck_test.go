package sqlite

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// killedStoreAs returns the directory of a store killed after some single sends, its
// WAL, and the offsets where the transactions end.
func killedStoreAs(t *testing.T, mode SyncMode, sends int) (dir string, wal []byte, ends []int) {
	t.Helper()
	f := open(t, func(o *Options) { o.Sync = mode })
	q := f.create("q")
	for range sends {
		f.send(q, 1)
	}

	dir, path := copyDir(t, f.o.Dir)
	wal, err := os.ReadFile(path + "-wal")
	if err != nil {
		t.Fatal(err)
	}

	for at := walHeaderSize; at < len(wal); at += frameSize {
		if binary.BigEndian.Uint32(wal[at+4:]) > 0 {
			ends = append(ends, at+frameSize)
		}
	}
	return dir, wal, ends
}

// openWith opens a copy of a directory with another WAL, and counts the messages.
func openWith(t *testing.T, dir string, wal []byte) (visible int64, err error) {
	t.Helper()
	dir, path := copyDir(t, dir)
	remove(t, path+"-wal")
	overwrite(t, path+"-wal", 0, wal)

	if checked := Check(t.Context(), dir); checked != nil {
		err = checked
	}
	s, opened := Open(t.Context(), Options{Dir: dir, Clock: newTestClock()})
	if opened != nil {
		wantBadData(t, "Open", opened)
		if after, _ := os.ReadFile(path + "-wal"); !bytes.Equal(after, wal) {
			t.Error("the refused WAL was changed")
		}
		for _, advice := range []string{"corrupt", "restore a backup", LockName} {
			if !strings.Contains(opened.Error(), advice) {
				t.Errorf("the error does not say %q: %v", advice, opened)
			}
		}
		if err == nil {
			t.Errorf("Check succeeded but Open = %v, want both to fail", opened)
		}
		return 0, opened
	}

	if err != nil {
		t.Errorf("Check = %v but Open succeeded, want them to agree", err)
	}

	q, err := s.FindQueue(t.Context(), name("q"))
	if err != nil {
		t.Fatal(err)
	}
	c, err := s.Counts(t.Context(), q.ID)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Errorf("Close: %v", err)
	}
	return c.Visible, nil
}

// TestWALCorrupt damages a WAL in several places. All but the last transaction
// were synced, so starting without them would lose data.
func TestWALCorrupt(t *testing.T) {
	t.Parallel()
	const sends = 6
	dir, wal, ends := killedStoreAs(t, Full, sends)
	last := ends[len(ends)-2]

	for name, at := range map[string]int{
		"Salts":         16,
		"EarlierChange": ends[2] - pageSize,
		"LastButOne":    last - pageSize,
		"ItsEnd":        last - 1,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			damaged := bytes.Clone(wal)
			damaged[at] ^= 0x40
			if visible, err := openWith(t, dir, damaged); err == nil {
				t.Errorf("Open succeeded with %d messages of %d, want an error", visible, sends)
			}
		})
	}
}

// TestTornLastTransactionIsAccepted builds what a power loss may leave of the last transaction: that
// is no damage.
func TestTornLastTransactionIsAccepted(t *testing.T) {
	t.Parallel()
	const sends = 4
	dir, wal, ends := killedStoreAs(t, Full, sends)
	last := ends[len(ends)-2]
	cut := func(from, to int) []byte { return append(bytes.Clone(wal[:from]), make([]byte, to-from)...) }
	hole := func(at int) []byte {
		b := bytes.Clone(wal)
		copy(b[at:at+512], bytes.Repeat([]byte{0xa5}, 512)) // whatever was there before
		return b
	}

	for name, tc := range map[string]struct {
		wal  []byte
		want int64
	}{
		"Whole":         {wal, sends},
		"Missing":       {wal[:last], sends - 1},
		"FrameCutShort": {wal[:last+frameSize-7], sends - 1},
		"Empty":         {cut(last, len(wal)), sends - 1},
		"HoleAtFirst":   {hole(last), sends - 1},
		"HoleInFirst":   {hole(last + 2048), sends - 1},
		"HoleInLast":    {hole(len(wal) - 600), sends - 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got, err := openWith(t, dir, tc.wal); err != nil || got != tc.want {
				t.Errorf("opened with %d messages, %v, want %d", got, err, tc.want)
			}
		})
	}
}

// TestHoleInUnsyncedWALIsAccepted checks that a hole in an unsynced WAL counts as a power
// cut. A store that syncs must also ignore the frames after the hole when it is
// killed again.
func TestHoleInUnsyncedWALIsAccepted(t *testing.T) {
	t.Parallel()
	for _, mode := range []SyncMode{Normal, Off} {
		t.Run(fmt.Sprint(mode), func(t *testing.T) {
			t.Parallel()
			dir, wal, ends := killedStoreAs(t, mode, 6)
			clear(wal[ends[2] : ends[2]+512])
			path := filepath.Join(dir, DataName)
			overwrite(t, path+"-wal", 0, wal)

			f := open(t, func(o *Options) {
				o.Dir = dir
				o.Sync = Full
			})
			q, err := f.FindQueue(t.Context(), name("q"))
			if err != nil {
				t.Fatal(err)
			}
			before := f.counts(q).Visible
			f.send(q, 1)

			again, _ := copyDir(t, dir)
			g := open(t, func(o *Options) {
				o.Dir = again
				o.Sync = Full
			})
			if got := g.counts(q).Visible; got != before+1 {
				t.Errorf("%d messages, want %d and one more", got, before)
			}
		})
	}
}

// TestWeakerSyncModeIsRecordedBeforeWrites checks that a store with a weaker sync mode records that mode
// before it writes.
func TestWeakerSyncModeIsRecordedBeforeWrites(t *testing.T) {
	t.Parallel()
	dir, _, _ := killedStoreAs(t, Full, 2)
	for _, tc := range []struct {
		mode SyncMode
		want bool
	}{{Full, true}, {Normal, false}, {Full, true}, {Off, false}} {
		f := open(t, func(o *Options) {
			o.Dir = dir
			o.Sync = tc.mode
		})
		next, _ := copyDir(t, dir)
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}

		note, err := os.ReadFile(filepath.Join(next, LockName))
		if err != nil {
			t.Fatal(err)
		}
		if unclean, synced := bytes.HasSuffix(note, []byte("\nopen\n")), bytes.HasSuffix(note, []byte("\nsynced\nopen\n")); !unclean || synced != tc.want {
			t.Errorf("after mode %d: unclean %t, synced %t, want true and %t", tc.mode, unclean, synced, tc.want)
		}
		dir = next
	}
}
