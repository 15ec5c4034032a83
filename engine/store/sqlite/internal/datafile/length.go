package datafile

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/mattn/go-sqlite3"
)

// SQLite's file header, and the offset of the lock page, which it never writes.
const (
	fileMagic      = "SQLite format 3\x00"
	fileHeaderSize = 100
	lockOffset     = 1 << 30
)

// checkLength rejects a truncated data file. SQLite pads a short page with
// zeros and does not notice if they end up in a text value.
//
// An interrupted checkpoint can leave any length. The missing pages are then in
// the WAL, which resets only after the file has its full length.
func checkLength(path string, size, walSize int64) error {
	page, count, err := readLength(path)
	if err != nil {
		return err
	}
	if page == 0 {
		return nil // other checks catch a file that is not a database
	}

	if walSize > 0 {
		pages, inWAL, err := readWALPages(path+"-wal", page, size/page)
		if err != nil {
			return err
		}
		for n := size/page + 1; n <= pages; n++ {
			if !inWAL[n] && n != lockOffset/page+1 {
				return errLength("the file has %d bytes, and page %d of %d is neither there nor in its WAL", size, n, pages)
			}
		}
		if pages > 0 {
			return nil
		}
	}

	switch {
	case size%page != 0:
		return errLength("the file has %d bytes, which is not a multiple of the page size %d: it was truncated or appended to", size, page)
	case size < count*page:
		return errLength("the file has %d bytes of %d: it was truncated", size, count*page)
	}
	return nil
}

func errLength(format string, args ...any) error {
	return fmt.Errorf(format+": %w", append(args, sqlite3.Error{Code: sqlite3.ErrCorrupt})...)
}

// readLength returns the page size and page count from a file's header. The
// size is zero if it is not a database; the count is zero if unknown.
func readLength(path string) (page, count int64, err error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()

	head := make([]byte, fileHeaderSize)
	if _, err := io.ReadFull(file, head); err != nil {
		return 0, 0, ignoreEOF(err)
	}

	page = int64(binary.BigEndian.Uint16(head[16:]))
	if page == 1 {
		page = 1 << 16
	}
	if string(head[:len(fileMagic)]) != fileMagic || page < 512 || page&(page-1) != 0 {
		return 0, 0, nil
	}

	// The count is valid only if the last change also set it.
	if binary.BigEndian.Uint32(head[24:]) == binary.BigEndian.Uint32(head[92:]) {
		count = int64(binary.BigEndian.Uint32(head[28:]))
	}
	return page, count, nil
}

// readWALPages returns the database's page count after the WAL's last commit,
// or zero without one. inWAL holds the committed page numbers above from.
func readWALPages(path string, page, from int64) (pages int64, inWAL map[int64]bool, err error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()

	r := bufio.NewReaderSize(file, 1<<20)
	head, err := readWALHeader(r)
	if err != nil {
		return 0, nil, ignoreEOF(err)
	}
	if !head.valid || head.pageSize != page {
		return 0, nil, nil
	}

	sum := head.sum
	inWAL = make(map[int64]bool)
	var begun []int64
	for frame := make([]byte, frameHeaderSize+page); ; {
		if _, err := io.ReadFull(r, frame); err != nil {
			return pages, inWAL, ignoreEOF(err)
		}

		sum = head.frameSum(sum, frame)
		if binary.BigEndian.Uint64(frame[8:]) != head.salt || binary.BigEndian.Uint64(frame[16:]) != sum {
			return pages, inWAL, nil
		}

		if n := int64(binary.BigEndian.Uint32(frame)); n > from {
			begun = append(begun, n)
		}
		if after := int64(binary.BigEndian.Uint32(frame[4:])); after > 0 {
			pages = after
			for _, n := range begun {
				inWAL[n] = true
			}
			begun = begun[:0]
		}
	}
}
