package sqlite

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// createFIFO makes a FIFO queue.
func (f *fixture) createFIFO(n string, change ...func(*engine.CreateQueueParams)) *engine.Queue {
	f.t.Helper()
	p := engine.CreateQueueParams{
		Name:     name(n),
		Kind:     engine.FIFO,
		Settings: engine.Settings{Retention: 4 * 24 * time.Hour, VisibilityTimeout: 30 * time.Second},
	}
	for _, c := range change {
		c(&p)
	}
	r, err := f.CreateQueue(f.t.Context(), p)
	if err != nil {
		f.t.Fatalf("CreateQueue: %v", err)
	}
	return r.Queue
}

// grouped makes messages from words such as g1-m1, whose group is before the
// dash.
func grouped(words string) []engine.NewMessage {
	var ms []engine.NewMessage
	for _, word := range strings.Fields(words) {
		g, _, _ := strings.Cut(word, "-")
		ms = append(ms, engine.NewMessage{Message: engine.Message{Body: word, Group: g, Dedup: word}})
	}
	return ms
}

func (f *fixture) sendGrouped(q *engine.Queue, words string) []engine.Sent {
	f.t.Helper()
	sent, err := f.Send(f.t.Context(), engine.SendParams{Queue: q.ID, Messages: grouped(words)})
	if err != nil {
		f.t.Fatalf("Send: %v", err)
	}
	return sent
}

// wantReceiveUpTo receives up to n messages with the visibility timeout, and checks that their bodies are want.
func (f *fixture) wantReceiveUpTo(q *engine.Queue, n int, visibility time.Duration, want string) []engine.Delivery {
	f.t.Helper()
	got := f.receiveWith(engine.ReceiveParams{Queue: q.ID, Max: n, Visibility: &visibility})
	if text := strings.Join(bodies(got), " "); text != want {
		f.t.Fatalf("received %q, want %q", text, want)
	}
	return got
}

func (f *fixture) receiveWith(p engine.ReceiveParams) []engine.Delivery {
	f.t.Helper()
	r, err := f.Receive(f.t.Context(), p)
	if err != nil {
		f.t.Fatalf("Receive: %v", err)
	}
	return r.Messages
}

// receiveFor receives up to n messages with the given visibility timeout.
func (f *fixture) receiveFor(q *engine.Queue, n int, visibility time.Duration) []engine.Delivery {
	f.t.Helper()
	return f.receiveWith(engine.ReceiveParams{Queue: q.ID, Max: n, Visibility: &visibility})
}

// touch receives up to n messages and leaves them visible.
func (f *fixture) touch(q *engine.Queue, n int) []engine.Delivery {
	f.t.Helper()
	return f.receiveFor(q, n, 0)
}

// receiveAttempt receives up to n messages for an hour in a receive that can be
// repeated.
func (f *fixture) receiveAttempt(q *engine.Queue, id string, n int) []engine.Delivery {
	f.t.Helper()
	r, err := f.Receive(f.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: n, AttemptID: id, Visibility: new(time.Hour)})
	if err != nil {
		f.t.Fatalf("Receive: %v", err)
	}
	return r.Messages
}

// sendToGroups sends n messages, message i to group(i).
func (f *fixture) sendToGroups(q *engine.Queue, n int, group func(i int) string) {
	f.t.Helper()
	const part = 1000
	for from := 0; from < n; from += part {
		ms := messages(min(part, n-from), "")
		for i := range ms {
			ms[i].Group = group(from + i)
			ms[i].Dedup = uuid.NewString()
		}
		if _, err := f.Send(f.t.Context(), engine.SendParams{Queue: q.ID, Messages: ms}); err != nil {
			f.t.Fatalf("Send: %v", err)
		}
	}
}

// redriveTo sets a redrive policy.
func redriveTo(target string, after int) func(*engine.Settings) {
	return func(s *engine.Settings) {
		s.Redrive = &engine.Redrive{Target: name(target), MaxReceives: after}
	}
}

// settingsOf changes the settings of a new FIFO queue.
func settingsOf(change func(*engine.Settings)) func(*engine.CreateQueueParams) {
	return func(p *engine.CreateQueueParams) { change(&p.Settings) }
}

func (f *fixture) startMove(from *engine.Queue, to string, rate int) engine.MoveTask {
	f.t.Helper()
	task, err := f.StartMove(f.t.Context(), moveParams(from, to, rate))
	if err != nil {
		f.t.Fatalf("StartMove: %v", err)
	}
	return task
}

// moveParams describes a move task. An empty target returns each message to its source queue.
func moveParams(from *engine.Queue, to string, rate int) engine.StartMoveParams {
	p := engine.StartMoveParams{Source: from.ID, Rate: rate}
	if to != "" {
		p.Target = new(name(to))
	}
	return p
}

func (f *fixture) step() engine.SweepResult {
	f.t.Helper()
	r, err := f.Move(f.t.Context())
	if err != nil {
		f.t.Fatalf("Move: %v", err)
	}
	return r
}

// move runs move task steps until none is due.
func (f *fixture) move() engine.SweepResult {
	f.t.Helper()
	for range 10_000 {
		if r := f.step(); !r.More {
			return r
		}
	}
	f.t.Fatal("every Move returned More, want the task to end")
	return engine.SweepResult{}
}

// upload stores a large body with the given number of chunks. The chunks are short, which the store does
// not check.
func (f *fixture) upload(q *engine.Queue, chunks int) *engine.LargeBody {
	f.t.Helper()
	body := &engine.LargeBody{ID: engine.BodyID(uuid.New()), Bytes: int64(chunks) * engine.ChunkBytes}
	for i := range chunks {
		if err := f.PutChunk(f.t.Context(), engine.PutChunkParams{Queue: q.ID, Body: body.ID, Index: i, Data: fmt.Append(nil, "chunk ", i)}); err != nil {
			f.t.Fatalf("PutChunk: %v", err)
		}
	}
	return body
}

// wantChunks checks a body that upload made.
func (f *fixture) wantChunks(body *engine.LargeBody) {
	f.t.Helper()
	for i := range body.Chunks() {
		if got, err := f.Chunk(f.t.Context(), body.ID, i); err != nil || string(got) != fmt.Sprint("chunk ", i) {
			f.t.Errorf("Chunk(%d) = %q, %v; want %q", i, got, err, fmt.Sprint("chunk ", i))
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

// receiveWithoutKeys receives up to n messages as a node that lacks the given encryption keys.
func (f *fixture) receiveWithoutKeys(q *engine.Queue, n int, keys ...engine.KeyID) engine.ReceiveResult {
	f.t.Helper()
	r, err := f.Receive(f.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: n, Unreadable: keys})
	if err != nil {
		f.t.Fatalf("Receive: %v", err)
	}
	return r
}

func (f *fixture) peek(p engine.PeekParams) engine.PeekResult {
	f.t.Helper()
	res, err := f.Peek(f.t.Context(), p)
	if err != nil {
		f.t.Fatalf("Peek: %v", err)
	}
	return res
}

func (f *fixture) rows(table string) int64 {
	f.t.Helper()
	return f.number("SELECT count(*) FROM " + table)
}

// counts holds the number of messages in each state.
type counts struct {
	Visible  int64
	InFlight int64
	Delayed  int64
}

func (f *fixture) wantCounts(q *engine.Queue, want counts) {
	f.t.Helper()
	f.sweep()
	c := f.counts(q)
	got := counts{Visible: c.Visible, InFlight: c.InFlight, Delayed: c.Delayed}
	if got != want {
		f.t.Errorf("Counts(%s) = %+v, want %+v", q.Name.Name, got, want)
	}
}

// wantConsistent checks the data of the open store.
func (f *fixture) wantConsistent() {
	f.t.Helper()
	c, err := sqlitedb.Open(f.path(), "query_only = ON")
	if err != nil {
		f.t.Fatal(err)
	}
	if err := errors.Join(c.Exec("BEGIN"), rowRules(nil).All(context.Background(), c), c.Exec("COMMIT"), c.Close()); err != nil {
		f.t.Errorf("the consistency check failed: %v", err)
	}
}

// peekAll returns all messages of a queue.
func (f *fixture) peekAll(q *engine.Queue) (all []engine.Peeked) {
	f.t.Helper()
	p := engine.PeekParams{Queue: q.ID, Limit: 100, BodyBytes: 100}
	for {
		page := f.peek(p)
		all = append(all, page.Messages...)
		if page.Next == 0 {
			return all
		}
		p.After = page.Next
	}
}
