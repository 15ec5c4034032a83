package sqlite

import (
	"context"
	"testing"
	"time"

	"queues/engine"
)

// sealedStage is a store with uploads, large bodies and messages that are set aside.
type sealedStage struct {
	*fixture
	q, line *engine.Queue
	pending *engine.LargeBody
	held    []engine.Delivery
}

func newSealedStage(t *testing.T, fs *faults) *sealedStage {
	t.Helper()
	s := &sealedStage{fixture: open(t, withFaults(fs))}
	short := s.create("short", func(q *engine.Settings) { q.Retention = time.Minute })
	s.sendAll(short, engine.Message{Large: s.upload(short, 1)})
	s.q = s.create("q")
	s.sendAll(s.q, engine.Message{Large: s.upload(s.q, 1)})
	s.held = s.receive(s.q, 1)
	s.change(s.q, time.Hour, s.held...)
	fillSealed(s.fixture, s.q)
	s.line = s.registry.find(name("sealed.fifo"))
	s.sendAll(s.q, engine.Message{Key: 8})
	s.sendAll(s.line, engine.Message{Key: 8, Group: "b"})
	if err := s.DropUpload(t.Context(), s.upload(s.q, 1).ID); err != nil {
		t.Fatal(err)
	}
	s.pending = s.upload(s.q, 1)
	s.clock.advance(2 * time.Minute)
	return s
}

// readState adds a digest of the bodies and pieces.
func (s *sealedStage) readState() map[string]memory {
	all := s.fixture.readState()
	all["bodies"] = memory{Bytes: s.number("SELECT sum(message * bytes) FROM bodies"), Moved: s.rows("pieces")}
	return all
}

func TestFailingBodies(t *testing.T) {
	t.Parallel()
	send := func(s *sealedStage, ctx context.Context, q *engine.Queue, m engine.NewMessage) error {
		_, err := s.Send(ctx, engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{m}})
		return err
	}
	receive := func(s *sealedStage, ctx context.Context, q *engine.Queue) error {
		_, err := s.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 10, Unreadable: []engine.KeyID{8}})
		return err
	}
	failEverywhere(t, newSealedStage, map[string]func(*sealedStage, context.Context) error{
		"PutChunk": func(s *sealedStage, ctx context.Context) error {
			return s.PutChunk(ctx, engine.PutChunkParams{Queue: s.q.ID, Body: s.pending.ID, Index: 1, Limits: engine.ByteLimits{Queue: 1 << 30}})
		},
		"DropUpload": func(s *sealedStage, ctx context.Context) error { return s.DropUpload(ctx, s.pending.ID) },
		"Send": func(s *sealedStage, ctx context.Context) error {
			return send(s, ctx, s.q, engine.NewMessage{Message: engine.Message{Large: s.pending}})
		},
		"OtherDedup": func(s *sealedStage, ctx context.Context) error {
			return send(s, ctx, s.line, engine.NewMessage{Message: engine.Message{Group: "a", Dedup: "3"}, OtherDedup: "4"})
		},
		"Receive":     func(s *sealedStage, ctx context.Context) error { return receive(s, ctx, s.q) },
		"ReceiveFIFO": func(s *sealedStage, ctx context.Context) error { return receive(s, ctx, s.line) },
		"Acknowledge": func(s *sealedStage, ctx context.Context) error {
			_, err := s.Acknowledge(ctx, engine.AcknowledgeParams{Queue: s.q.ID, Refs: refs(s.held)})
			return err
		},
		"Move": func(s *sealedStage, ctx context.Context) error {
			edits := []engine.Edit{{Sequence: s.held[0].Sequence, Op: engine.EditMove, Target: s.q.ID}}
			_, err := s.Edit(ctx, engine.EditParams{Queue: s.q.ID, Edits: edits, InFlight: true})
			return err
		},
		"Sweep": func(s *sealedStage, ctx context.Context) error {
			_, err := s.Sweep(ctx)
			return err
		},
	})
}
