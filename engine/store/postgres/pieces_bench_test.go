//go:build postgres

package postgres

import (
	"testing"

	"queues/engine"
)

func BenchmarkPieces(t *testing.B) {
	b := newBackstage(t)
	q, data := b.create("q"), make([]byte, engine.PieceBytes)
	p := engine.PutPieceParams{Queue: q.ID, Body: engine.BodyID{1}, Data: data}
	t.Run("Put", func(t *testing.B) {
		for t.SetBytes(engine.PieceBytes); t.Loop(); p.Index++ {
			succeed(t, b.PutPiece(t.Context(), p))
		}
	})
	b.ok(b.sendLarge(q, &engine.LargeBody{ID: p.Body, Bytes: int64(p.Index) * engine.PieceBytes}))
	t.Run("Read", func(t *testing.B) {
		t.SetBytes(engine.PieceBytes)
		for i := 0; t.Loop(); i++ {
			_, err := b.Piece(t.Context(), p.Body, i%p.Index)
			succeed(t, err)
		}
	})
}
