package sqlite

import (
	"slices"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	markLargeSQL = `UPDATE messages SET large = ?2 WHERE id = ?1`
	takeBodySQL  = `UPDATE bodies SET message = ?2, queue = NULL, due = NULL WHERE id = ?1`
	moveBodySQL  = `UPDATE bodies SET message = ?2 WHERE message = ?1`

	freeBodiesSQL = `UPDATE bodies SET message = NULL, due = 0 WHERE message IN (`
	freeBodySQL   = freeBodiesSQL + `?) RETURNING 1`
	freeFreshSQL  = freeBodiesSQL + `SELECT id` + freshUpTo + `) RETURNING 1`
	freeHeldSQL   = freeBodiesSQL + `SELECT id` + heldUpTo + `) RETURNING 1`
	endUploadsSQL = `UPDATE bodies SET queue = NULL, due = 0 WHERE due > 0`

	firstBodySQL    = `SELECT due, id FROM bodies INDEXED BY bodies_due WHERE due >= 0 ORDER BY due LIMIT 1`
	removePiecesSQL = `DELETE FROM pieces WHERE rowid IN (SELECT rowid FROM pieces WHERE body = ? LIMIT ?) RETURNING 1`
	removeBodySQL   = `DELETE FROM bodies WHERE id = ?`
)

// pieceCost is what removing a piece costs a sweep, in rows.
const pieceCost = 25

// checkUploads returns BodyGone unless each large body of a send is a whole upload of its own.
func (q *queue) checkUploads(t *tx, messages []packedMessage) error {
	for i, m := range messages {
		if m.large == nil {
			continue
		}
		pieces, err := q.nextPiece(t, m.large.ID)
		if err != nil {
			return err
		}
		same := func(o packedMessage) bool { return o.large != nil && o.large.ID == m.large.ID }
		if pieces < 1 || pieces != m.large.Chunks() || slices.ContainsFunc(messages[:i], same) {
			return errBodyGone()
		}
	}
	return nil
}

// takeBody gives a large body, or nil, to a message that was just sent. It is a step of
// its own so that other sends do not pay for it.
func (t *tx) takeBody(body *engine.LargeBody, sent engine.Sent) error {
	switch {
	case body == nil:
		return nil
	case sent.Duplicate:
		return t.freeBodies(t.w.dropUpload, body.ID[:])
	}
	if err := t.run(t.w.markLarge, nil, idOf(sent.Sequence), body.Bytes); err != nil {
		return err
	}
	return t.runNow(t.w.takeBody, nil, body.ID[:], idOf(sent.Sequence))
}

// freeBodies runs a statement that leaves bodies to the sweeper, and returns a row for each.
func (t *tx) freeBodies(free *sqlitedb.Stmt, args ...any) error {
	return t.runNow(free, func(sqlitedb.Row) error {
		t.sweepBodies(t.now)
		return nil
	}, args...)
}

// sweepBodies notes that the sweeper may find a body to remove at a time. The commit
// reports it: the next sweep could be half a minute away, and the space matters.
func (t *tx) sweepBodies(at int64) {
	t.w.nextBody = min(t.w.nextBody, at)
	t.bodiesDue = max(t.w.nextBody, t.now)
}

// removeBodies removes pieces of the bodies that are due, with up to half of the step.
func (s *sweep) removeBodies() error {
	t := s.t
	for pieces := s.left / 2 / pieceCost; ; {
		var id []byte
		t.w.nextBody = never
		err := t.runNow(t.w.firstBody, func(r sqlitedb.Row) error {
			t.w.nextBody = r.Int(0)
			id = r.Blob(1)
			return nil
		})
		if err != nil || t.w.nextBody > t.now || pieces == 0 {
			return err
		}
		err = t.runNow(t.w.removePieces, func(sqlitedb.Row) error {
			pieces--
			s.left -= pieceCost
			return nil
		}, id, pieces)
		if err != nil || pieces == 0 {
			return err
		}
		s.freed = true
		if err := t.runNow(t.w.removeBody, nil, id); err != nil {
			return err
		}
	}
}

// endUploads ends the uploads of the process before: nobody can continue them.
func (w *writer) endUploads() error {
	due, err := w.conn.Int(`SELECT count(*) FROM bodies WHERE due >= 0`)
	if err != nil || due == 0 {
		w.nextBody = never
		return err
	}
	if err := w.conn.Exec(endUploadsSQL); !sqlitedb.FullDisk(err) {
		return err
	}
	return nil // they time out instead
}

// bodyStatements are the statements of uploads and large bodies.
type bodyStatements struct {
	readUpload, putUpload, putPiece, uploaded, dropUpload *sqlitedb.Stmt
	markLarge, takeBody, moveBody                         *sqlitedb.Stmt
	freeBody, freeFresh, freeHeld                         *sqlitedb.Stmt
	firstBody, removePieces, removeBody                   *sqlitedb.Stmt
}

func (w *statements) prepareBodies(c *sqlitedb.Conn) {
	prepareAll(c, []preparation{
		{to: &w.readUpload, name: "upload.read", text: readUploadSQL},
		{to: &w.putUpload, name: "upload.put", text: putUploadSQL},
		{to: &w.putPiece, name: "upload.piece", text: putPieceSQL},
		{to: &w.uploaded, name: "upload.bytes", text: uploadedSQL},
		{to: &w.dropUpload, name: "upload.drop", text: dropUploadSQL},
		{to: &w.markLarge, name: "body.mark", text: markLargeSQL},
		{to: &w.takeBody, name: "body.take", text: takeBodySQL},
		{to: &w.moveBody, name: "body.move", text: moveBodySQL},
		{to: &w.freeBody, name: "body.free", text: freeBodySQL},
		{to: &w.freeFresh, name: "body.free_fresh", text: freeFreshSQL},
		{to: &w.freeHeld, name: "body.free_held", text: freeHeldSQL},
		{to: &w.firstBody, name: "sweep.first_body", text: firstBodySQL},
		{to: &w.removePieces, name: "sweep.pieces", text: removePiecesSQL},
		{to: &w.removeBody, name: "sweep.body", text: removeBodySQL},
	})
}
