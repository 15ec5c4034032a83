package sqlite

import (
	"fmt"

	"github.com/google/uuid"

	"queues/engine"
)

// upload stores a body of short pieces, which a store takes for whole ones.
func (f *fixture) upload(q *engine.Queue, pieces int) *engine.LargeBody {
	f.t.Helper()
	body := &engine.LargeBody{ID: engine.BodyID(uuid.New()), Bytes: int64(pieces) * engine.PieceBytes}
	for i := range pieces {
		if err := f.PutPiece(f.t.Context(), engine.PutPieceParams{Queue: q.ID, Body: body.ID, Index: i, Data: fmt.Append(nil, "piece ", i)}); err != nil {
			f.t.Fatalf("PutPiece: %v", err)
		}
	}
	return body
}

// wantPieces checks a body that upload made.
func (f *fixture) wantPieces(body *engine.LargeBody) {
	f.t.Helper()
	for i := range body.Pieces() {
		if got, err := f.Piece(f.t.Context(), body.ID, i); err != nil || string(got) != fmt.Sprint("piece ", i) {
			f.t.Errorf("piece %d: got %q, %v", i, got, err)
		}
	}
}

func (f *fixture) sendAll(q *engine.Queue, all ...engine.Message) []engine.Sent {
	f.t.Helper()
	p := engine.SendParams{Queue: q.ID}
	for _, m := range all {
		p.Messages = append(p.Messages, engine.NewMessage{Message: m})
	}
	sent, err := f.Send(f.t.Context(), p)
	if err != nil {
		f.t.Fatalf("Send: %v", err)
	}
	return sent
}

// without receives up to n messages and cannot read some keys.
func (f *fixture) without(q *engine.Queue, n int, keys ...engine.KeyID) engine.ReceiveResult {
	f.t.Helper()
	r, err := f.Receive(f.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: n, Unreadable: keys})
	if err != nil {
		f.t.Fatalf("Receive: %v", err)
	}
	return r
}
