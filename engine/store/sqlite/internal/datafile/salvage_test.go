package datafile

import (
	"bytes"
	"io"
	"syscall"
	"testing"
)

// badSector is a file in which every read that includes one byte fails.
type badSector struct {
	data []byte
	at   int64
}

func (f badSector) ReadAt(p []byte, offset int64) (int, error) {
	if offset <= f.at && f.at < offset+int64(len(p)) {
		return 0, syscall.EIO
	}
	return copy(p, f.data[offset:]), nil
}

func TestOnlyTheUnreadablePageBecomesZeros(t *testing.T) {
	data := bytes.Repeat([]byte{1}, 20*PageSize+10)
	got, err := io.ReadAll(&skippingReader{file: badSector{data: data, at: 11*PageSize + 700}, size: int64(len(data))})
	if err != nil {
		t.Fatalf("reading: %v", err)
	}

	// A read can begin in the middle of a page, so the start of the bad page may survive.
	zeros := bytes.Count(got, []byte{0})
	if len(got) != len(data) || zeros == 0 || zeros != bytes.Count(got[11*PageSize:12*PageSize], []byte{0}) {
		t.Errorf("read %d bytes with %d zeros, want %d bytes with zeros only in page 12", len(got), zeros, len(data))
	}
}
