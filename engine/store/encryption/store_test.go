package encryption

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
)

func TestContentIsEncryptedAndDecrypted(t *testing.T) {
	t.Parallel()
	n := start(t)
	ctx := t.Context()
	q := n.queue("q.fifo", "")
	m := fullMessage()
	wantOK(t, n.PutChunk(ctx, engine.PutChunkParams{Queue: q.ID, Body: m.Large.ID, Data: []byte("piece")}))
	given := []engine.NewMessage{{Message: m}}
	must(n.Send(ctx, engine.SendParams{Queue: q.ID, Messages: given}))
	stored := n.stored(q)[0].Message
	wantHidden(t, append(codec.EncodeMessage(&stored), stored.Body...), "private")

	peeked := must(n.Peek(ctx, engine.PeekParams{Queue: q.ID, Limit: 1, BodyBytes: 100})).Messages[0]
	d := must(n.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 1})).Messages[0]
	for call, got := range map[string]engine.Message{
		"Send":     given[0].Message,
		"Peek":     peeked.Message,
		"Receive":  d.Message,
		"Received": must(n.Received(ctx, q.ID, d.Ref)),
	} {
		wantMessage(t, call, got, fullMessage())
	}
	wantEqual(t, "Bytes from Peek", peeked.Bytes, m.Size())
	maxBodyBytes := must(n.Peek(ctx, engine.PeekParams{Queue: q.ID, Limit: 1, BodyBytes: 4})).Messages[0]
	wantEqual(t, "Body from a peek at 4 bytes", maxBodyBytes.Body, "priv")
	wantEqual(t, "BodyBytes from a peek at 4 bytes", maxBodyBytes.BodyBytes, m.BodySize())

	n.reloadAfter(SetEnabled(n.path, ServerName, false))
	_, err := n.Received(ctx, q.ID, d.Ref)
	wantCode(t, err, engine.KeyDisabled)
	peeked = must(n.Peek(ctx, engine.PeekParams{Queue: q.ID, Limit: 1, BodyBytes: 100})).Messages[0]
	wantCode(t, peeked.ReadError, engine.KeyDisabled)
	wantEqual(t, "the content that Peek shows with a disabled key", peeked.Body+peeked.Dedup+peeked.Large.Secret, "")
}

func TestQueueKeySelection(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.reloadAfter(AddKey(n.path, NewKey{Name: "theirs", Account: "111111111111"}))
	n.reloadAfter(AddKey(n.path, NewKey{Name: "ours", Account: "000000000000"}))

	const arn = "arn:aws:kms:us-east-1:000000000000:"
	for id, want := range map[string]string{
		"":                    "server",
		"alias/aws/sqs":       "server",
		arn + "alias/aws/sqs": "server",
		"none":                "",
		"ours":                "ours",
		"own":                 "own",
		"alias/mine":          "own",
		arn + "key/own":       "own",
		arn + "alias/mine":    "own",
	} {
		q := n.queue("q"+id, id)
		got := ""
		n.send(q, "m")
		if key := n.stored(q)[0].Key; key != 0 {
			got = n.ring.Load().keys[key].Key
		}
		wantEqual(t, "the key chosen for "+id, got, want)
		wantEqual(t, "Encrypts with the key "+id, must(n.Encrypts(q)), want != "")
	}

	for _, id := range []string{"nobody", "alias/own", arn + "key/", arn + "own", "arn:aws:sqs:us-east-1:000000000000:key/own"} {
		n.wantSendsRejected(n.queue("q"+id, id), engine.KeyNotFound)
	}
	n.wantSendsRejected(n.queue("denied", "theirs"), engine.KeyDenied)
}

func TestDisabledKeyLosesNothing(t *testing.T) {
	t.Parallel()
	for name, readable := range map[string]string{"q": "a2 b1", "q.fifo": "b1"} {
		n := start(t)
		q := n.queue(name, "own")
		n.send(q, "a1")
		n.reloadAfter(SetEnabled(n.path, "own", false))
		n.wantSendsRejected(q, engine.KeyDisabled)
		n.setKey(q, "")
		n.send(q, "a2 b1")
		wantOK(t, n.want(q, readable).KeyError)
		wantCode(t, n.want(q, "").KeyError, engine.KeyDisabled)
		_, skipped := n.KeyErrors(q)
		wantCode(t, skipped, engine.KeyDisabled)

		n.reloadAfter(SetEnabled(n.path, "own", true))
		_, skipped = n.KeyErrors(q)
		wantOK(t, skipped)
		n.want(q, map[string]string{"q": "a1", "q.fifo": "a1 a2"}[name])
	}
}

func TestLongPollWaitsForTheKey(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		q := n.queue("q", "own")
		n.send(q, "m")
		n.reloadAfter(SetEnabled(n.path, "own", false))

		g := must(n.engine.Reopen(t.Context(), engine.ActionReceive, q.Name, q.ID))
		ended := make(chan error, 1)
		poll := func() {
			go func() {
				_, err := g.Receive(t.Context(), engine.ReceiveParams{Max: 1, Wait: time.Second})
				ended <- err
			}()
			synctest.Wait()
			wantEqual(t, "the number of polls that have ended", len(ended), 0)
		}

		poll()
		n.clock.Advance(time.Second)
		wantCode(t, <-ended, engine.KeyDisabled)
		wantEqual(t, "the number of messages from Claim", len(must(g.Claim(t.Context(), engine.ReceiveParams{Max: 1})).Messages), 0)

		poll()
		n.reloadAfter(SetEnabled(n.path, "own", true))
		wantOK(t, <-ended)
		wantEqual(t, "Receives of the stored message", n.stored(q)[0].Receives, 1)
	})
}

func TestMissingOrWrongKeyFile(t *testing.T) {
	t.Parallel()
	n := start(t)
	q := n.queue("q", "")
	fifo := n.queue("q.fifo", "")
	n.send(q, "sealed")

	bare := n.startPeer("")
	wantCode(t, bare.want(q, "").KeyError, engine.KeyNotFound)
	wantCode(t, must(bare.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 1, BodyBytes: 9})).Messages[0].ReadError, engine.KeyNotFound)
	bare.wantSendsRejected(q, engine.KeyNotFound)

	wrong := n.startPeer(keyFile(t))
	wantCode(t, wrong.want(q, "").KeyError, engine.KeyInvalid)
	wrong.wantSendsRejected(q, engine.KeyInvalid)
	wrong.wantSendsRejected(fifo, engine.KeyInvalid)
	wantCode(t, wrong.Health(t.Context()), engine.KeyInvalid)

	// A rotation and a rewrap are the way out if the right file is lost for good.
	wrong.watch()
	wantOK(t, Rotate(wrong.path, ServerName))
	must(wrong.Rewrap(t.Context()))
	wantOK(t, wrong.Health(t.Context()))
	wrong.send(fifo, "new")
	wrong.want(fifo, "new")
	n.want(q, "sealed")
}

func TestNodeWithoutAFileStoresNoPlainTextOnceAnotherHasOne(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		bare := blankNode(t).startPeer("")
		own := bare.queue("own", "own")
		open := bare.queue("open", "none")
		bare.send(own, "before")
		wantOK(t, bare.Health(ctx))

		bare.startPeer(keyFile(t))
		bare.options.Wakeups.Notify(engine.RecordsOf(recordKind))
		synctest.Wait()
		wantCode(t, bare.Health(ctx), engine.KeyNotFound)
		bare.wantSendsRejected(own, engine.KeyNotFound)
		bare.send(open, "plain")

		g := must(bare.engine.Reopen(ctx, engine.ActionSend, own.Name, own.ID))
		body := hookReader(func() { t.Errorf("the body was read, want the upload rejected first") })
		_, err := g.SendStream(ctx, engine.NewMessage{}, engine.Stream{Reader: body, Length: -1})
		wantCode(t, err, engine.KeyNotFound)

		edit := engine.Edit{Sequence: bare.stored(own)[0].Sequence, Target: own.ID, Content: &engine.NewMessage{}}
		_, err = bare.Edit(ctx, engine.EditParams{Queue: own.ID, Edits: []engine.Edit{edit}})
		wantCode(t, err, engine.KeyNotFound)

		must(bare.PutRecord(ctx, engine.Record{Kind: "consumer", Key: "k", Value: []byte(`{"last_error":"private"}`)}))
		wantHidden(t, bare.records("consumer")[0].Value, "private")
	})
}

func TestWrongKeyFileWritesNothing(t *testing.T) {
	t.Parallel()
	n := start(t)
	q := n.queue("q", "")
	own := n.queue("own", "own")
	fifo := n.queue("q.fifo", "")
	n.send(fifo, "a")
	path := keyFile(t, NewKey{Name: "own"})
	wantOK(t, Rotate(path, ServerName))
	wrong := n.startPeer(path)
	for _, q := range []*engine.Queue{q, own, fifo} {
		wrong.wantSendsRejected(q, engine.KeyInvalid)
	}

	right := n.startPeer(n.path)
	wantEqual(t, "Duplicate of a send with the right key file", must(right.trySend(fifo, "a")).Duplicate, true)
	right.reloadAfter(Rotate(n.path, ServerName))
	right.send(q, "m")
	right.send(own, "m")
}

// hookReader is an empty reader that runs a function.
type hookReader func()

func (r hookReader) Read([]byte) (int, error) {
	r()
	return 0, io.EOF
}

func TestEncryptionBeginsDuringAnUpload(t *testing.T) {
	t.Parallel()
	n := start(t)
	ctx := t.Context()
	q := n.queue("q", "none")
	g := must(n.engine.Reopen(ctx, engine.ActionSend, q.Name, q.ID))

	body := io.MultiReader(hookReader(func() { n.setKey(q, "own") }), strings.NewReader("private\x00"))
	must(g.SendStream(ctx, engine.NewMessage{}, engine.Stream{Reader: body, Length: -1}))
	stored := n.stored(q)[0]
	if stored.Key == 0 {
		t.Fatal("Key of the stored message = 0, want a key")
	}
	wantEqual(t, "Large.Secret of the stored message", stored.Large.Secret, "")
	wantHidden(t, must(n.model.Chunk(ctx, stored.Large.ID, 0)), "private")
}

func TestDeduplicationSurvivesKeyChanges(t *testing.T) {
	t.Parallel()
	first := blankNode(t).startPeer("")
	q := first.queue("q.fifo", "")
	first.send(q, "before")
	n := first.startPeer(keyFile(t, NewKey{Name: "own"}))

	sent := []string{"before"}
	for i, change := range []func(){
		func() {},
		func() { n.reloadAfter(Rotate(n.path, ServerName)) },
		func() { n.setKey(q, "own") },
		func() { n.reloadAfter(SetEnabled(n.path, ServerName, false)) },
		func() { n.setKey(q, "none") },
		func() { n.setKey(q, "own") },
		func() { n = n.startPeer(n.path) },
	} {
		change()
		for _, body := range sent {
			wantEqual(t, fmt.Sprintf("after change %d, Duplicate of %q", i, body), must(n.trySend(q, body)).Duplicate, true)
		}
		sent = append(sent, strings.Repeat("x", i+1))
		wantEqual(t, fmt.Sprintf("after change %d, Duplicate of a new message", i), must(n.trySend(q, sent[i+1])).Duplicate, false)
	}

	other := n.queue("other.fifo", "own")
	n.send(other, "x")
	if n.stored(other)[0].Dedup == n.stored(q)[1].Dedup {
		t.Error("two queues store the same hash for a deduplication ID, want different hashes")
	}
}

func TestMovesAndEdits(t *testing.T) {
	t.Parallel()
	n := start(t)
	ctx := t.Context()
	from := n.queue("from.fifo", "")
	to := n.queue("to.fifo", "own")
	n.send(from, "moved edited")

	content := &engine.NewMessage{Message: engine.Message{Body: "private", Group: "e", Dedup: "private"}}
	stored := n.stored(from)
	p := engine.EditParams{
		Queue: from.ID,
		Edits: []engine.Edit{
			{Sequence: stored[0].Sequence, Op: engine.EditMove, Target: to.ID},
			{Sequence: stored[1].Sequence, Op: engine.EditMove, Target: to.ID, Content: content},
		},
	}

	n.reloadAfter(SetEnabled(n.path, "own", false))
	_, err := n.Edit(ctx, p)
	wantCode(t, err, engine.KeyDisabled)

	n.reloadAfter(SetEnabled(n.path, "own", true))
	gone := engine.Edit{Sequence: stored[0].Sequence, Op: engine.EditMove, Content: content}
	wantCode(t, must(n.Edit(ctx, engine.EditParams{Queue: from.ID, Edits: []engine.Edit{gone}})).Edits[0].Err, engine.NoTarget)
	gone.Content = &engine.NewMessage{Message: stored[0].Message}
	_, err = n.Edit(ctx, engine.EditParams{Queue: from.ID, Edits: []engine.Edit{gone}})
	wantCode(t, err, engine.KeyInvalid)

	must(n.Edit(ctx, p))
	wantEqual(t, "the data key of the moved message", n.stored(to)[0].Key, stored[0].Key)
	wantEqual(t, "the key of the edited message", n.ring.Load().keys[n.stored(to)[1].Key].Key, "own")
	got := n.want(to, "moved private").Messages
	wantEqual(t, "Dedup of the moved message", got[0].Dedup, stored[0].ID.String())
	wantEqual(t, "Dedup of the edited message", got[1].Dedup, got[1].ID.String())
}

func TestCorruptMessageBlocksOnlyItsGroup(t *testing.T) {
	t.Parallel()
	n := start(t)
	q := n.queue("q.fifo", "")
	dead := n.queue("dead.fifo", "")
	n.update(q, func(q *engine.Queue) {
		q.Redrive = &engine.Redrive{Target: dead.Name, MaxReceives: 1}
		q.VisibilityTimeout = 0
	})

	n.below.damage.Store(true)
	n.send(q, "a1 a2 b1")
	n.want(q, "b1")
	n.want(q, "")

	n.clock.Advance(time.Minute)
	n.want(q, "a2")
	wantEqual(t, "ReadError of the dead letter", must(n.Peek(t.Context(), engine.PeekParams{Queue: dead.ID, Limit: 1})).Messages[0].ReadError, error(errCorrupt))

	many := n.queue("many", "")
	for range maxReceiveAttempts + 1 {
		n.below.damage.Store(true)
		n.send(many, "damaged")
	}
	n.send(many, "whole")
	one := engine.ReceiveParams{Queue: many.ID, Max: 1}
	res := must(n.Receive(t.Context(), one))
	wantEqual(t, "More of the first receive", res.More, true)
	wantEqual(t, "the corrupt messages of the first receive", len(res.Corrupt), maxReceiveAttempts)
	wantEqual(t, "the number of messages of the first receive", len(res.Messages), 0)

	res = must(n.Receive(t.Context(), one))
	wantEqual(t, "the body of the second receive", res.Messages[0].Body, "whole")
	wantEqual(t, "the corrupt messages of the second receive", len(res.Corrupt), 1)
}

func TestTheURLOfAChannelIsSealed(t *testing.T) {
	t.Parallel()
	n := start(t)
	const value = `{"id":"a","signingSecret":"private","url":"https://example.com/private"}`
	must(n.PutRecord(t.Context(), engine.Record{Kind: "alarm-channel", Key: "k", Value: []byte(value)}))
	wantHidden(t, n.records("alarm-channel")[0].Value, "private")
	wantEqual(t, "the value from Record", string(must(n.Record(t.Context(), "alarm-channel", "k")).Value), value)
}

func TestRecordsThatQuoteMessagesAreEncrypted(t *testing.T) {
	t.Parallel()
	n := start(t)
	ctx := t.Context()
	const value = `{"last_error":"private","state":"failing"}`
	for kind, without := range map[string]string{"consumer": "failing", "triage-task": `{"sealed":`} {
		r := must(n.PutRecord(ctx, engine.Record{Kind: kind, Key: "k", Value: []byte(value)}))
		wantHidden(t, n.records(kind)[0].Value, "private")

		edit := engine.EditParams{Queue: n.queue("q", "").ID, Record: &r, RecordValue: func([]engine.Edited) []byte { return []byte(value) }}
		r = must(n.Edit(ctx, edit)).Record
		wantHidden(t, n.records(kind)[0].Value, "private")

		list := engine.ListRecordsParams{Kind: kind, Limit: 1}
		wantEqual(t, "the values from PutRecord and Records of "+kind, string(r.Value)+string(must(n.Records(ctx, list))[0].Value), value+value)
		if got := string(must(n.startPeer("").Records(ctx, list))[0].Value); !strings.Contains(got, without) {
			t.Fatalf("Records without a key file = %q, want it to contain %q", got, without)
		}

		r.Value = nil
		must(n.PutRecord(ctx, r))
		wantEqual(t, "the number of records after the removal of "+kind, len(n.records(kind)), 0)
	}
}

func TestSentBytesAreThePlainSize(t *testing.T) {
	t.Parallel()
	n := start(t)
	q := n.queue("q", "")
	n.send(q, "secret")
	stats := must(n.Stats(t.Context(), engine.StatsParams{Queue: q.ID}))
	wantEqual(t, "SentBytes", stats.Queues[0].Totals.SentBytes, int64(len("secret")))
}
