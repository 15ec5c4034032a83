package encryption

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/store/storetest"
)

// node is a test server: an engine and the encryption layer with its key file, on top of the model.
type node struct {
	*Store
	t      *testing.T
	path   string
	clock  *storetest.ManualClock
	model  *storetest.Model
	below  *flaky
	engine *engine.Engine
}

// flaky is a store whose records can fail, and whose messages can be corrupt.
type flaky struct {
	engine.Store
	full   atomic.Bool
	away   atomic.Bool
	damage atomic.Bool
}

var errAway = &engine.Error{Code: engine.Unavailable, Text: "away"}

func (f *flaky) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	if f.full.Load() {
		return r, errAway
	}
	return f.Store.PutRecord(ctx, r)
}

func (f *flaky) Records(ctx context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	if f.away.Load() {
		return nil, errAway
	}
	return f.Store.Records(ctx, p)
}

func (f *flaky) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	if f.damage.Swap(false) {
		p.Messages[0].Body += "!"
	}
	return f.Store.Send(ctx, p)
}

// keyFile creates a key file with the server key and the given keys.
func keyFile(t testing.TB, keys ...NewKey) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "keys.yaml")
	for _, k := range append([]NewKey{{}}, keys...) {
		wantOK(t, AddKey(path, k))
	}
	return path
}

func copyOf(t *testing.T, path string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "keys.yaml")
	wantOK(t, os.WriteFile(to, must(os.ReadFile(path)), 0o600))
	return to
}

// start begins with an empty store, and the keys "server" and "own".
func start(t *testing.T) *node {
	t.Helper()
	return blankNode(t).startPeer(keyFile(t, NewKey{Name: "own", Aliases: []string{"alias/mine"}}))
}

func blankNode(t *testing.T) *node {
	clock := storetest.NewManualClock(time.Time{})
	return &node{t: t, clock: clock, model: storetest.NewModel(clock, nil)}
}

// startPeer starts another node, which gets no notifications from this one. An empty path is no key file.
func (n *node) startPeer(path string, prepare ...func(*flaky)) *node {
	n.t.Helper()
	log := slog.New(slog.DiscardHandler)
	wakeups := engine.NewWakeups(n.clock)
	other := &node{t: n.t, path: path, clock: n.clock, model: n.model, below: &flaky{Store: n.model.Node(n.clock, wakeups.Report)}}
	for _, f := range prepare {
		f(other.below)
	}

	o := Options{Wakeups: wakeups, Log: log}
	if path != "" {
		// No watcher: the test decides when a node reads its file.
		o.Keys = &Keys{file: other.read()}
	}
	other.Store = must(Wrap(n.t.Context(), other.below, o))
	n.t.Cleanup(other.Stop)

	other.engine = enginetest.New(n.t, enginetest.Options{
		Engine: engine.Options{Clock: n.clock, Wakeups: wakeups, Encrypts: other.Encrypts, NoKeyFile: path == ""},
		Store:  other.Store,
	}).Engine
	return other
}

func (n *node) read() *File {
	n.t.Helper()
	f, _, err := ReadFile(n.path)
	wantOK(n.t, err)
	return f
}

// reloadAfter checks that an edit of the key file succeeded, and reloads the file.
func (n *node) reloadAfter(err error) {
	n.t.Helper()
	wantOK(n.t, err)
	n.reload(n.read())
}

// dropFirstVersions removes version 1 of every key.
func dropFirstVersions(path string) error {
	first := regexp.MustCompile(` +- version: 1\n.*\n.*\n`)
	return os.WriteFile(path, first.ReplaceAll(must(os.ReadFile(path)), nil), 0o600)
}

// queue makes a queue with a key: "" for the server's, "none" for none.
func (n *node) queue(name, key string) *engine.Queue {
	n.t.Helper()
	p := engine.CreateQueueParams{Name: engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "r"}, Name: name}}
	p.Settings = engine.Settings{Retention: time.Hour, VisibilityTimeout: time.Second, Extra: extra(key)}
	if strings.HasSuffix(name, ".fifo") {
		p.Kind = engine.FIFO
	}
	return must(n.CreateQueue(n.t.Context(), p)).Queue
}

func extra(key string) map[string]string {
	if key == "none" {
		return map[string]string{engine.ExtraManagedKey: "false"}
	}
	return map[string]string{engine.ExtraKey: key}
}

func (n *node) update(q *engine.Queue, change func(*engine.Queue)) {
	must(n.UpdateQueue(n.t.Context(), engine.UpdateQueueParams{
		Queue: q.ID,
		Change: func(q *engine.Queue) error {
			change(q)
			return nil
		},
	}))
}

func (n *node) setKey(q *engine.Queue, key string) {
	n.update(q, func(q *engine.Queue) { q.Extra = extra(key) })
}

// trySend sends a body. On a FIFO queue its first letter is its group.
func (n *node) trySend(q *engine.Queue, body string) (engine.Sent, error) {
	m := engine.Message{ID: engine.MessageID(uuid.New()), Body: body}
	if q.Kind == engine.FIFO {
		m.Group = body[:1]
		m.Dedup = body
	}
	sent, err := n.Send(n.t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: m}}})
	if err != nil {
		return engine.Sent{}, err
	}
	return sent[0], nil
}

func (n *node) send(q *engine.Queue, bodies string) {
	n.t.Helper()
	for body := range strings.FieldsSeq(bodies) {
		_, err := n.trySend(q, body)
		wantOK(n.t, err)
	}
}

func (n *node) wantSendsRejected(q *engine.Queue, code engine.Code) {
	n.t.Helper()
	before := len(n.stored(q))
	_, err := n.trySend(q, "refused")
	wantCode(n.t, err, code)
	wantEqual(n.t, "the number of stored messages after a rejected send", len(n.stored(q)), before)
}

// want receives and deletes exactly these bodies, each for the first time.
func (n *node) want(q *engine.Queue, bodies string) engine.ReceiveResult {
	n.t.Helper()
	res, err := n.Receive(n.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 10})
	wantOK(n.t, err)
	var got []string
	for _, d := range res.Messages {
		got = append(got, d.Body)
		wantEqual(n.t, "Receives of "+d.Body, d.Receives, 1)
		must(n.Acknowledge(n.t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{d.Ref}}))
	}
	wantEqual(n.t, "the received bodies", strings.Join(got, " "), bodies)
	return res
}

// stored returns the messages as the store has them.
func (n *node) stored(q *engine.Queue) []engine.Peeked {
	return must(n.model.Peek(n.t.Context(), engine.PeekParams{Queue: q.ID, Limit: 100, BodyBytes: engine.WholeBody})).Messages
}

func (n *node) records(kind string) []engine.Record {
	return must(n.model.Records(n.t.Context(), engine.ListRecordsParams{Kind: kind, Limit: 100}))
}

func (n *node) loseDataKeys() error {
	for _, r := range n.records(recordKind) {
		r.Value = nil
		must(n.model.PutRecord(n.t.Context(), r))
	}
	return nil
}

func wantOK(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantEqual[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func wantMessage(t testing.TB, call string, got, want engine.Message) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("the message after %s (-want +got):\n%s", call, diff)
	}
}

func wantCode(t testing.TB, err error, code engine.Code) {
	t.Helper()
	if !engine.HasCode(err, code) {
		t.Fatalf("got %v, want an error with the code %d", err, code)
	}
}

func wantHidden(t testing.TB, data []byte, secret string) {
	t.Helper()
	if bytes.Contains(data, []byte(secret)) {
		t.Errorf("the stored data %q contains %q, want it encrypted", data, secret)
	}
}
