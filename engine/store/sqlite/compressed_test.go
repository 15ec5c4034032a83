package sqlite

import (
	"errors"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/transfer"
)

// compressibleBody has no spaces, so helpers that split their argument treat it as one body.
var compressibleBody = strings.Repeat("compressible-", 2000)

func TestBodiesStayCompressedWhenTheyMove(t *testing.T) {
	t.Parallel()
	f := open(t)
	wantCompressed := func(after string) {
		t.Helper()
		if n := f.number("SELECT count(*) FROM messages WHERE octet_length(body) < 100"); n != 2 {
			t.Errorf("after %s, %d bodies are compressed, want 2", after, n)
		}
	}

	letters := f.create("letters")
	q := f.create("q", redriveTo("letters", 1))
	sent := messages(1, compressibleBody)
	_, sendErr := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: sent})
	copies := []engine.Copy{{Queue: q, NewMessage: sent[0]}}
	_, err := f.Publish(t.Context(), engine.PublishParams{Topic: f.create("topic").ID, Messages: []engine.Publication{{Copies: copies}}})
	if sendErr != nil || err != nil {
		t.Fatalf("Send = %v and Publish = %v, want no errors", sendErr, err)
	}
	if sent[0].Compressed != "" || copies[0].Compressed != "" {
		t.Error("the store changed its caller's messages")
	}
	wantCompressed("a send and a publish")

	f.wantReceiveUpTo(q, 10, 0, compressibleBody+" "+compressibleBody)
	f.wantReceiveUpTo(q, 10, 0, "")
	f.wantCounts(letters, counts{Visible: 2})
	wantCompressed("dead-lettering")

	f.startMove(letters, "q", 0)
	f.move()
	f.wantCounts(q, counts{Visible: 2})
	wantCompressed("a redrive")
}

func TestExportDecompressesBodies(t *testing.T) {
	t.Parallel()
	f := open(t)
	f.sendAll(f.create("q"), engine.Message{Body: compressibleBody})
	f.finish()

	var got transfer.Message
	err := Export(t.Context(), f.o.Dir, func(from transfer.Source) error {
		return from.Rows(func(row transfer.Row) error {
			if m, ok := row.(transfer.Message); ok {
				got = m
			}
			return nil
		})
	})
	if err != nil {
		t.Fatal(err)
	}

	if got.Body != compressibleBody || got.SavedBytes != 0 || got.Size != int64(len(got.Meta)+len(got.Body)) {
		t.Errorf("Export returned a body of %d bytes, SavedBytes %d and Size %d; want the original %d bytes, 0 and %d",
			len(got.Body), got.SavedBytes, got.Size, len(compressibleBody), len(got.Meta)+len(got.Body))
	}
}

func TestCorruptCompressedBodyIsReportedAndSkipped(t *testing.T) {
	t.Parallel()
	f := open(t)
	letters := f.create("letters")
	q := f.create("q", redriveTo("letters", 1))
	f.sendAll(q, engine.Message{Body: compressibleBody}, engine.Message{Body: compressibleBody})

	f.finish()
	execOn(t, f.o.Dir, "UPDATE messages SET body = printf('%.*c', octet_length(body), 'x') WHERE id = 1")
	if err := Check(t.Context(), f.o.Dir); !errors.As(err, new(*engine.CorruptMessagesError)) {
		t.Errorf("Check gave %v, want it to report the message", err)
	}

	f.open()
	if n := len(f.peekAll(q)); n != 2 {
		t.Errorf("a peek shows %d messages, want 2, so that an operator can remove the corrupt one", n)
	}
	page, err := f.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 2, BodyBytes: engine.WholeBody})
	if err != nil || page.Messages[0].ReadError == nil || page.Messages[1].ReadError != nil {
		t.Errorf("Peek gave %v, want it to mark only the first message as unreadable, so that no export omits its body silently", err)
	}

	f.ack(q, f.wantReceiveUpTo(q, 10, time.Minute, compressibleBody)...)

	f.clock.advance(time.Minute)
	f.wantReceiveUpTo(q, 10, 0, "")
	f.wantCounts(letters, counts{Visible: 1})

	f.startMove(letters, "q", 0)
	f.move()
	f.wantReceiveUpTo(q, 10, 0, "")
	f.wantCounts(q, counts{InFlight: 1})
	if err := f.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: q.ID}); err != nil {
		t.Fatal(err)
	}
}
