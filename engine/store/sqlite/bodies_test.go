package sqlite

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/store/transfer"
)

// upload stores a body of short pieces, which a store takes for whole ones.
func (f *fixture) upload(q *engine.Queue, pieces int) *engine.LargeBody {
	f.t.Helper()
	body := &engine.LargeBody{ID: engine.BodyID(uuid.New()), Bytes: int64(pieces) * engine.ChunkBytes}
	for i := range pieces {
		if err := f.PutChunk(f.t.Context(), engine.PutChunkParams{Queue: q.ID, Body: body.ID, Index: i, Data: fmt.Append(nil, "piece ", i)}); err != nil {
			f.t.Fatalf("PutChunk: %v", err)
		}
	}
	return body
}

// wantPieces checks a body that upload made.
func (f *fixture) wantPieces(body *engine.LargeBody) {
	f.t.Helper()
	for i := range body.Chunks() {
		if got, err := f.Chunk(f.t.Context(), body.ID, i); err != nil || string(got) != fmt.Sprint("piece ", i) {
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

func TestBodyPlans(t *testing.T) {
	t.Parallel()
	const ofDedup = "dedup USING PRIMARY KEY (generation=? AND queue=? AND grp=? AND id=?)"
	checkPlans(t, map[string]plan{
		"Uploaded":        {uploadedSQL, "bodies_due (due>?)"},
		"ReadPiece":       {readPieceSQL, "sqlite_autoindex_pieces_1 (body=? AND number=?)"},
		"Received":        {receivedSQL, "m USING INTEGER PRIMARY KEY (rowid=?)"},
		"MoveBody":        {moveBodySQL, "bodies_message (message=?)"},
		"FreeBody":        {freeBodySQL, "bodies_message (message=?)"},
		"FreeFresh":       {freeFreshSQL, "bodies_message (message=?)"},
		"FreeHeld":        {freeHeldSQL, "messages_held (queue=? AND rowid<?)"},
		"FirstBody":       {firstBodySQL, "bodies_due (due>?)"},
		"RemovePieces":    {removePiecesSQL, "sqlite_autoindex_pieces_1 (body=?)"},
		"NextKey":         {nextKeySQL, "deliveries_tries (queue=? AND state<?)"},
		"BringBack":       {bringBackSQL, "deliveries_tries (queue=? AND state=? AND receives>?)"},
		"WalkAside":       {walkAsideSQL, "deliveries_aside (queue=? AND rowid>?)"},
		"NextGroupKey":    {nextGroupKeySQL, "groups_aside (queue=? AND data_key>?)"},
		"BringGroupsBack": {bringGroupsBackSQL, "groups_aside (queue=? AND data_key=? AND receives>?)"},
		"RememberAny":     {rememberSQL + rememberAnyParams + rememberAnyTail, ofDedup},
		"LastGeneration":  {lastGenerationSQL, "USING PRIMARY KEY (generation=? AND queue=?)"},
	})
}

// statements returns the names of the statements that the writer runs for a call.
func (f *faults) statements(call func()) (names []string) {
	f.arm("", nil)
	call()
	for _, point := range f.since("begin") {
		if name, ok := strings.CutPrefix(point, "statement:"); ok {
			names = append(names, name)
		}
	}
	return names
}

// Ordinary and encrypted messages pay for none of the features that they do not use.
func TestStatementsOfACycle(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	plain := f.create("q")
	line := f.createFIFO("q.fifo")
	f.sendAll(line, engine.Message{Group: "g", Dedup: "first"})
	f.ack(line, f.receive(line, 1)...)
	f.sendAll(f.create("other"), engine.Message{Large: f.upload(f.create("other"), 1)})
	for _, key := range []engine.KeyID{0, 7} {
		got := fs.statements(func() {
			f.sendAll(plain, engine.Message{Body: "m", Key: key})
			f.ack(plain, f.receive(plain, 1)...)
			f.sendAll(line, engine.Message{Body: "m", Key: key, Group: "g", Dedup: fmt.Sprint(key)})
			f.ack(line, f.receive(line, 1)...)
		})
		want := strings.Fields(`send.messages state.put
			receive.claim_fresh state.put
			acknowledge.find delivery.remove acknowledge.messages state.put
			dedup.remember group.find group.add send.messages state.put
			receive.line receive.run receive.claim_members receive.lock_groups state.put
			acknowledge.find delivery.remove group.read acknowledge.messages group.head group.remove state.put`)
		if !slices.Equal(got, want) {
			t.Errorf("with key %d: got %v, want %v", key, got, want)
		}
	}
}

func TestPiecesLeaveSoonAndInSteps(t *testing.T) {
	t.Parallel()
	var due time.Time
	f := open(t, func(o *Options) {
		o.Report = func(reports []engine.Report) {
			if r := reports[len(reports)-1]; r.Queue == (engine.QueueID{}) {
				due = r.Due
			}
		}
	})
	q := f.create("q")
	f.sendAll(q, engine.Message{Large: f.upload(q, 23)})
	if want := f.clock.Now().Add(engine.UploadTimeout); !due.Equal(want) {
		t.Errorf("an upload asks for a sweep at %v, want %v", due, want)
	}
	f.ack(q, f.receive(q, 1)...)
	if !due.Equal(f.clock.Now()) {
		t.Errorf("a deletion asks for a sweep at %v, want now", due)
	}
	for _, want := range []int64{18, 13, 8, 3, 0} {
		r, err := f.Sweep(t.Context())
		if got := f.rows("pieces"); got != want || !r.More || err != nil {
			t.Fatalf("a step left %d pieces, with %+v, %v; want %d and more to do", got, r, err, want)
		}
		f.checkRows()
	}
	f.sweep()
	if f.rows("bodies") != 0 {
		t.Error("the body is still there")
	}
}

func TestMovesCopyNoPieces(t *testing.T) {
	t.Parallel()
	f := open(t)
	letters := f.create("letters")
	q := f.create("q", redriveTo("letters", 1))
	body := f.upload(q, 3)
	f.sendAll(q, engine.Message{Large: body})
	before := f.number("SELECT sum(rowid) FROM pieces")
	f.touch(q, 1)
	f.touch(q, 1)
	f.startMove(letters, "q", 0)
	f.move()
	f.sweep()
	f.wantPieces(body)
	if f.stats(q).Totals.Sent != 2 || f.number("SELECT sum(rowid) FROM pieces") != before {
		t.Error("the message has not come back with the same pieces")
	}
}

// A restart, a backup, a snapshot and an export keep bodies, and no uploads.
func TestCopiesKeepBodies(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	purged := f.create("purged")
	body := f.upload(q, 2)
	f.sendAll(q, engine.Message{Body: "\x00\xff\xc3\x00", Key: 7, Large: body})
	f.without(q, 1, 7)
	f.sendAll(purged, engine.Message{Large: f.upload(purged, 1)})
	if err := f.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: purged.ID}); err != nil {
		t.Fatal(err)
	}
	f.upload(q, 1)
	snap, err := DecodeSnapshot(t.Context(), bytes.NewReader(f.snapshotFile()), anyQueue)
	if err != nil {
		t.Fatal(err)
	}
	loaded := open(t)
	backup := restored(t, f.backup(), f.clock)
	loaded.replace(snap)

	f.finish()
	var exported []string
	err = Export(t.Context(), f.o.Dir, func(from transfer.Source) error {
		return from.Queues(func(q transfer.Queue) error {
			return from.Messages(q, func(m transfer.Message) error {
				exported = append(exported, fmt.Sprintf("%x %v", m.Body, m.State == engine.StateVisible))
				return from.Chunks(body.ID, func(i int, data []byte) error {
					exported = append(exported, fmt.Sprint(i, " ", string(data)))
					return nil
				})
			})
		})
	})
	want := []string{"00ffc300 true", "0 piece 0", "1 piece 1"}
	if err != nil || !slices.Equal(exported, want) {
		t.Errorf("the export has %q, %v; want %q", exported, err, want)
	}
	f.open()

	for name, f := range map[string]*fixture{"restart": f, "backup": backup, "snapshot": loaded} {
		f.sweep()
		if f.rows("pieces") != 2 {
			t.Errorf("%s: %d pieces are left, want 2", name, f.rows("pieces"))
		}
		if got := bodies(f.receive(q, 1)); !slices.Equal(got, []string{"\x00\xff\xc3\x00"}) {
			t.Errorf("%s: received %q", name, got)
		}
		f.wantPieces(body)
	}
}
