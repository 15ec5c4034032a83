//go:build linux

package main

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"iter"
	"maps"
	"os"
	"slices"
	"strings"
)

// keyColumns names, by position, the columns that decide where a row belongs. Times and receive counts are left out,
// because no checksum or rule protects them.
var keyColumns = map[string]map[int]string{
	"messages":   {0: "epoch", 1: "id", 4: "group_key", 5: "group_number"},
	"deliveries": {0: "epoch", 1: "id", 2: "place", 10: "group_key", 11: "list", 12: "group_number"},
	"groups":     {1: "epoch", 2: "group_key", 3: "floor", 4: "members", 5: "hidden", 6: "position"},
}

// target lists the file offsets of one part of a table's rows, such as their headers or one column.
type target struct {
	name    string
	offsets []int
}

// findTargets locates the headers and key columns of the rows in a database without a WAL. FIFO messages are targets of
// their own, because most messages are in standard queues.
func findTargets(ctx context.Context, path string) (all []target, _ error) {
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	offsets := map[string][]int{}
	for table, names := range keyColumns {
		root, err := rootPage(ctx, path, table)
		if err != nil {
			return nil, err
		}

		for row := range rowsBelow(file, root) {
			prefix := table + "."
			if isFIFO := table == "messages" && len(row.columns[4]) > 0; isFIFO {
				prefix = "FIFO " + prefix
			}

			offsets[prefix+"header"] = append(offsets[prefix+"header"], row.header...)
			for column, name := range names {
				if len(row.columns[column]) > 0 {
					offsets[prefix+name] = append(offsets[prefix+name], row.columns[column]...)
				}
			}
		}
	}

	// A header describes every column, so it gets several trials for each trial of a column.
	const headerWeight = 4
	for _, name := range slices.Sorted(maps.Keys(offsets)) {
		weight := 1
		if strings.HasSuffix(name, ".header") {
			weight = headerWeight
		}
		all = append(all, slices.Repeat([]target{{name: name, offsets: offsets[name]}}, weight)...)
	}
	return all, nil
}

func rootPage(ctx context.Context, path, table string) (page int, _ error) {
	db, err := sql.Open("sqlite3", "file:"+path+"?immutable=1")
	if err != nil {
		return 0, err
	}

	err = db.QueryRowContext(ctx, `SELECT rootpage FROM sqlite_schema WHERE name = ?`, table).Scan(&page)
	return page, errors.Join(err, db.Close())
}

// storedRow has the file offsets of a row's bytes. The header includes the row's size and row ID.
type storedRow struct {
	header  []int
	columns [][]int
}

// The first byte of a B-tree's page has these flags.
const (
	hasRowIDs = 1
	isLeaf    = 8
)

// rowsBelow yields the rows in the leaves of a B-tree.
//
// https://www.sqlite.org/fileformat.html#b_tree_pages
func rowsBelow(file []byte, root int) iter.Seq[storedRow] {
	return func(yield func(storedRow) bool) {
		for pages := []int{root}; len(pages) > 0; pages = pages[1:] {
			start := (pages[0] - 1) * damagedPageBytes
			page := file[start:]
			cells := int(binary.BigEndian.Uint16(page[3:]))

			if page[0]&isLeaf == 0 {
				pages = append(pages, int(binary.BigEndian.Uint32(page[8:])))
				for i := range cells {
					cell := binary.BigEndian.Uint16(page[12+2*i:])
					pages = append(pages, int(binary.BigEndian.Uint32(page[cell:])))
				}
				continue
			}

			for i := range cells {
				cell := int(binary.BigEndian.Uint16(page[8+2*i:]))
				if !yield(rowAt(file, start+cell, page[0]&hasRowIDs != 0)) {
					return
				}
			}
		}
	}
}

// rowAt parses the row in a leaf's cell. It has only the first bytes of long values, which may continue on other pages.
//
// https://www.sqlite.org/fileformat.html#record_format
func rowAt(file []byte, cell int, hasRowID bool) (row storedRow) {
	const longestKey = 16
	at := cell
	varint := func() (n int) {
		for more := true; more; at++ {
			n = n<<7 | int(file[at]&0x7f)
			more = file[at] >= 0x80
		}
		return n
	}

	varint() // the row's size
	if hasRowID {
		varint()
	}

	headerStart := at
	headerEnd := headerStart + varint()
	row.header = offsetRange(cell, headerEnd-cell)

	for value := headerEnd; at < headerEnd; {
		size := valueBytes(varint())
		row.columns = append(row.columns, offsetRange(value, min(size, longestKey)))
		value += size
	}
	return row
}

// valueBytes returns the size of a value with the given serial type.
func valueBytes(serialType int) int {
	numbers := []int{0, 1, 2, 3, 4, 6, 8, 8, 0, 0, 0, 0}
	if serialType < len(numbers) {
		return numbers[serialType]
	}
	return (serialType - len(numbers)) / 2
}

func offsetRange(start, n int) (offsets []int) {
	for i := range n {
		offsets = append(offsets, start+i)
	}
	return offsets
}
