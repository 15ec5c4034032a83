package sqlite

import (
	"cmp"
	"context"
	"math"
	"slices"

	"queues/engine"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// Each of these statements takes the first and the last key (?1 and ?2), and returns the key in its first column.
var (
	scanMessageIndex = newRangeStatements("salvage.index", `SELECT id, rowid FROM messages INDEXED BY messages_all
		WHERE id BETWEEN ?1 AND ?2 AND epoch = ?3 ORDER BY id`)
	scanMessageTable = newRangeStatements("salvage.messages", `SELECT rowid, epoch, id FROM messages NOT INDEXED
		WHERE rowid BETWEEN ?1 AND ?2 ORDER BY rowid`)
	scanChunkTable = newRangeStatements("salvage.chunks", `SELECT rowid, body, number FROM chunks NOT INDEXED
		WHERE rowid BETWEEN ?1 AND ?2 ORDER BY rowid`)
)

// rangeStatements read a range of keys in both directions.
type rangeStatements struct {
	forward  *statement
	backward *statement
}

func newRangeStatements(name, text string) rangeStatements {
	return rangeStatements{
		forward:  newStatement(name, text),
		backward: newStatement(name+"_backward", text+" DESC"),
	}
}

// maxSplits limits how often a range is halved without finding a row. A damaged page can cover any number of unused keys.
const maxSplits = 12

// lastKey is higher than every row ID and message ID, and can still be incremented.
const lastKey = math.MaxInt64 - 1

// rangeScan reads the rows of a table or an index that its damaged pages do not hide.
type rangeScan struct {
	session *session
	sql     rangeStatements
	// args are the parameters that follow the range.
	args []any
	// each receives the rows, in no particular order.
	each func(sqlitedb.Row)
}

// run reads the keys from first to last. It reads from both ends up to a damaged page, and then looks for intact pages
// in both halves of the rest, as long as splits is positive.
func (s rangeScan) run(ctx context.Context, first, last int64, splits int) error {
	for _, sql := range []*statement{s.sql.forward, s.sql.backward} {
		if first > last {
			return nil
		}

		err := s.session.query(sql, func(row sqlitedb.Row) error {
			s.each(row)

			// A damaged page can yield any key.
			if key := row.Int(0); key >= first && key <= last {
				splits = maxSplits
				if sql == s.sql.forward {
					first = key + 1
				} else {
					last = key - 1
				}
			}
			return ctx.Err()
		}, append([]any{first, last}, s.args...)...)
		if !isDamage(err) {
			return err
		}
	}

	if first >= last || splits == 0 {
		return ctx.Err()
	}

	// If the end of the range is unknown, the next rows are far closer to its start than to its middle.
	middle := first + min((last-first)/2, first+1024)
	if err := s.run(ctx, first, middle, splits-1); err != nil {
		return err
	}
	return s.run(ctx, middle+1, last, splits-1)
}

// rowLocation says which row of the table holds a message.
type rowLocation struct {
	id    rules.ID
	rowID int64
}

func (r rowLocation) compare(other rowLocation) int {
	return cmp.Or(cmp.Compare(r.id, other.id), cmp.Compare(r.rowID, other.rowID))
}

// locateMessages returns the locations of a queue's messages, ordered by ID.
//
// The index is preferred, because it also lists the messages of a damaged page, and omits the deleted messages that
// an outdated page of the table would hold. The table counts only if the queue's count or [isTableNewer] shows
// that the index is wrong.
func (s *salvage) locateMessages(ctx context.Context, q *salvagedQueue) ([]rowLocation, error) {
	state := &q.old
	var found []rowLocation
	index := rangeScan{
		session: s.from,
		sql:     scanMessageIndex,
		args:    []any{int64(state.Epoch)},
		each: func(row sqlitedb.Row) {
			found = append(found, rowLocation{id: rules.ID(row.Int(0)), rowID: row.Int(1)})
		},
	}

	// An empty queue's floor is undefined.
	lastID := int64(state.LastID)
	floor := lastID + 1
	if state.Messages() > 0 {
		floor = state.Lists[rules.AllList].Floor
	}
	if err := index.run(ctx, floor, lastID, maxSplits); err != nil {
		return nil, err
	}

	// There are no later messages, unless the state is outdated.
	if err := index.run(ctx, lastID+1, lastKey, 0); err != nil {
		return nil, err
	}

	if err := s.scanMessageTable(ctx); err != nil {
		return nil, err
	}
	inTable := plausibleRows(s.tableRows[state.Epoch], rules.ID(floor))
	slices.SortFunc(inTable, rowLocation.compare)
	slices.SortFunc(found, rowLocation.compare)

	switch {
	case int64(len(found)) != state.Messages():
		q.isIndexWrong = true
		found = append(found, inTable...)
		slices.SortFunc(found, rowLocation.compare)
	case isTableNewer(inTable, found, state.LastID):
		q.isIndexWrong = true
		found = inTable
	}
	return slices.Compact(found), nil
}

// isTableNewer reports whether the table has as many rows of a queue as the index, and differs from it in a way that an
// outdated page of the table does not explain. Such a page has deleted messages in place of later ones. Both
// lists must be sorted, and lastID is the last ID that the queue has assigned.
func isTableNewer(table, index []rowLocation, lastID rules.ID) bool {
	if len(table) != len(index) || slices.Equal(table, index) || table[len(table)-1].id > lastID {
		return false
	}

	firstUnlisted := slices.IndexFunc(table, func(row rowLocation) bool { return !containsID(index, row.id) })
	if firstUnlisted < 0 {
		return true // only row IDs differ
	}

	lacksLaterMessage := slices.ContainsFunc(index, func(entry rowLocation) bool {
		return entry.id > table[firstUnlisted].id && entry.id <= lastID && !containsID(table, entry.id)
	})
	return !lacksLaterMessage
}

func containsID(sorted []rowLocation, id rules.ID) bool {
	_, found := slices.BinarySearchFunc(sorted, id, func(r rowLocation, id rules.ID) int { return cmp.Compare(r.id, id) })
	return found
}

// plausibleRows returns the rows of one queue that can be trusted without the index. The messages below floor were
// deleted. A queue's IDs rise with its row IDs, so an ID that does not fit between its neighbors has changed, and would
// put its message out of order.
func plausibleRows(rows []rowLocation, floor rules.ID) (kept []rowLocation) {
	rows = slices.DeleteFunc(rows, func(r rowLocation) bool { return r.id < floor })
	slices.SortFunc(rows, func(a, b rowLocation) int { return cmp.Compare(a.rowID, b.rowID) })

	for i, row := range rows {
		previous := floor - 1
		if i > 0 {
			previous = rows[i-1].id
		}
		next := rules.ID(lastKey)
		if i+1 < len(rows) {
			next = rows[i+1].id
		}

		neighborsAgree := previous < next
		fits := previous < row.id && row.id < next
		if fits || !neighborsAgree {
			kept = append(kept, row)
		}
	}
	return kept
}

// wasDeleted reports whether a row is left over from a deleted message, which a freed or outdated page can hold. It needs
// no index of messages: a stored message belongs to its FIFO group, has a delivery state, or is in the list of fresh messages.
// It returns false if a damaged page hides the answer.
func (s *salvage) wasDeleted(q *salvagedQueue, m *rules.Message, hasLostDelivery bool) (bool, error) {
	if m.ID > q.old.LastID {
		return false, nil // the state is outdated, and knows nothing of the message
	}

	list := q.old.Lists[rules.FreshList]
	if q.Kind == engine.FIFO {
		group := rules.Query{Kind: rules.OneGroup, Epoch: q.old.Epoch, Key: m.Group}
		err := reader{session: s.from}.runQuery(&group)
		if isDamage(err) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		if len(group.Groups) == 0 {
			return true, nil
		}
		list = group.Groups[0].Members
	} else if hasLostDelivery || m.Place != rules.Fresh {
		return false, nil
	}

	return list.Size == 0 || int64(m.ID) < list.Floor, nil
}

// scanMessageTable fills s.tableRows, unless it is filled.
func (s *salvage) scanMessageTable(ctx context.Context) error {
	if s.tableRows != nil {
		return nil
	}

	s.tableRows = map[rules.Epoch][]rowLocation{}
	table := rangeScan{
		session: s.from,
		sql:     scanMessageTable,
		each: func(row sqlitedb.Row) {
			epoch := rules.Epoch(row.Int(1))
			s.tableRows[epoch] = append(s.tableRows[epoch], rowLocation{id: rules.ID(row.Int(2)), rowID: row.Int(0)})
		},
	}
	return table.run(ctx, 0, lastKey, maxSplits)
}

// chunkKey identifies a chunk of a large body.
type chunkKey struct {
	body  engine.BodyID
	index int
}

// scanChunkTable fills s.chunkRows, unless it is filled. It needs no index, so a damaged index costs no body.
func (s *salvage) scanChunkTable(ctx context.Context) error {
	if s.chunkRows != nil {
		return nil
	}

	s.chunkRows = map[chunkKey]int64{}
	table := rangeScan{
		session: s.from,
		sql:     scanChunkTable,
		each: func(row sqlitedb.Row) {
			s.chunkRows[chunkKey{body: engine.BodyID(keyOf(row.Blob(1))), index: int(row.Int(2))}] = row.Int(0)
		},
	}
	return table.run(ctx, 0, lastKey, maxSplits)
}
