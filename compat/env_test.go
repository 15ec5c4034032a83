package compat_test

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/compat"
	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/store/sqlite"
	"queues/engine/store/sqlite/sqlitetest"
	"queues/engine/store/storetest"
	"queues/protocol"
	"queues/protocol/sqs"
)

// env is a service with an in-memory store and a manually advanced clock.
type env struct {
	t       *testing.T
	clock   *storetest.ManualClock
	store   engine.Store
	service *compat.Service
	caller  compat.Caller
}

// defaultCaller is the default caller.
var defaultCaller = compat.Caller{
	Account:   "000000000000",
	Region:    "us-east-1",
	Principal: "AIDATESTUSER",
	BaseURL:   "http://localhost:9324",
}

func newEnv(t *testing.T, o engine.Options) *env {
	t.Helper()
	return newEnvWith(t, enginetest.Options{Engine: o})
}

// newStoredEnv is newEnv over a SQLite store.
func newStoredEnv(t *testing.T, o engine.Options) *env {
	t.Helper()
	open := func(clock engine.Clock, wakeups *engine.Wakeups) engine.Store {
		store, err := sqlite.Open(t.Context(), sqlite.Options{Dir: sqlitetest.Dir(t), Clock: clock, Report: wakeups.Report, Wakeups: wakeups, Sync: sqlite.Off})
		if err != nil {
			t.Fatalf("Open: %v", err)
		}
		t.Cleanup(func() { _ = store.Close() })
		return store
	}
	return newEnvWith(t, enginetest.Options{Engine: o, Open: open})
}

// newEnvWith creates an env for the given store. It does not start the sweeper, because stores process due
// timeouts on access.
func newEnvWith(t *testing.T, o enginetest.Options) *env {
	t.Helper()
	node := enginetest.New(t, o)
	return &env{t: t, clock: node.Clock, store: node.Store, service: compat.New(node.Engine), caller: defaultCaller}
}

// separateAccountOptions returns the options of an engine that may deny a principal the queues of
// other accounts.
func separateAccountOptions(separate bool) engine.Options {
	if separate {
		return engine.Options{Authorizer: separateAccounts{}}
	}
	return engine.Options{}
}

type separateAccounts struct{}

func (separateAccounts) Authorize(_ context.Context, a engine.Access) error {
	if a.Name.Account != a.Who.Account {
		return &engine.Error{Code: engine.AccessDenied, Text: "the queue belongs to another account"}
	}
	return nil
}

// run performs a call that must succeed.
func (e *env) run(op protocol.Operation, input any) compat.Result {
	e.t.Helper()
	res, err := e.service.Do(e.t.Context(), e.caller, protocol.Call{Operation: op, Input: input})
	if err != nil {
		e.t.Fatalf("%s: %v", op, err)
	}
	return res
}

// do performs a call that must succeed and returns its output.
func do[O any](e *env, op protocol.Operation, input any) O {
	e.t.Helper()
	output := e.run(op, input).Output
	out, ok := output.(O)
	if !ok {
		e.t.Fatalf("%s returned a %T, want a %T", op, output, out)
	}
	return out
}

// wantError performs a call that must fail with the given Query error code and text. An empty text is not
// compared.
func (e *env) wantError(op protocol.Operation, input any, code, text string) {
	e.t.Helper()
	res, err := e.service.Do(e.t.Context(), e.caller, protocol.Call{Operation: op, Input: input})
	if err == nil {
		e.t.Fatalf("%s succeeded with %+v, want %s %q", op, res.Output, code, text)
	}
	if diff := cmp.Diff(comparableError{code, text}, comparableErrorOf(err, text)); diff != "" {
		e.t.Errorf("the error of %s (-want +got):\n%s", op, diff)
	}
	if !reflect.ValueOf(res).IsZero() {
		e.t.Errorf("%s returned %+v with its error, want no result", op, res)
	}
}

// comparableError is the comparable form of a wire error.
type comparableError struct {
	Code string
	Text string
}

func comparableErrorOf(err *protocol.Error, wanted string) comparableError {
	f := comparableError{err.Kind.QueryCode, err.Message}
	if f.Text == "" {
		f.Text = err.Kind.Message
	}
	if wanted == "" {
		f.Text = ""
	}
	return f
}

// create makes a queue with attributes, given as name-value pairs, and returns its URL.
func (e *env) create(name string, attributes ...string) *string {
	e.t.Helper()
	return do[*sqs.CreateQueueOutput](e, sqs.CreateQueue, &sqs.CreateQueueInput{QueueName: &name, Attributes: pairs(attributes...)}).QueueURL
}

// pairs returns a map from name-value pairs, or nil if there is none.
func pairs(list ...string) map[string]string {
	var m map[string]string
	for i := 0; i+1 < len(list); i += 2 {
		if m == nil {
			m = make(map[string]string)
		}
		m[list[i]] = list[i+1]
	}
	return m
}

// send sends a message with a body.
func (e *env) send(url *string, body string) *sqs.SendMessageOutput {
	e.t.Helper()
	return do[*sqs.SendMessageOutput](e, sqs.SendMessage, &sqs.SendMessageInput{QueueURL: url, MessageBody: &body})
}

// receive makes one receive of up to 10 messages.
func (e *env) receive(url *string) []sqs.Message {
	e.t.Helper()
	return e.receiveAs(&sqs.ReceiveMessageInput{QueueURL: url, MaxNumberOfMessages: new(int32(10))})
}

func (e *env) receiveAs(in *sqs.ReceiveMessageInput) []sqs.Message {
	e.t.Helper()
	return do[*sqs.ReceiveMessageOutput](e, sqs.ReceiveMessage, in).Messages
}

// receiveOne receives exactly one message.
func (e *env) receiveOne(url *string) sqs.Message {
	e.t.Helper()
	got := e.receive(url)
	if len(got) != 1 {
		e.t.Fatalf("received %d messages, want 1", len(got))
	}
	return got[0]
}

// attributes returns the named attributes of a queue.
func (e *env) attributes(url *string, names ...string) map[string]string {
	e.t.Helper()
	return do[*sqs.GetQueueAttributesOutput](e, sqs.GetQueueAttributes, &sqs.GetQueueAttributesInput{QueueURL: url, AttributeNames: names}).Attributes
}

// counts holds the number of messages of a queue in each state.
type counts struct {
	Visible  int64
	InFlight int64
	Delayed  int64
}

// wantCounts checks the counts that GetQueueAttributes reports.
func (e *env) wantCounts(url *string, want counts) {
	e.t.Helper()
	a := e.attributes(url, "ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible", "ApproximateNumberOfMessagesDelayed")
	got := a["ApproximateNumberOfMessages"] + " " + a["ApproximateNumberOfMessagesNotVisible"] + " " + a["ApproximateNumberOfMessagesDelayed"]
	if got != fmt.Sprintf("%d %d %d", want.Visible, want.InFlight, want.Delayed) {
		e.t.Errorf("GetQueueAttributes = %s (visible, in flight, delayed), want %+v", got, want)
	}
}

// bodies returns the bodies of messages, separated by spaces.
func bodies(messages []sqs.Message) string {
	var list []string
	for _, m := range messages {
		list = append(list, *m.Body)
	}
	return strings.Join(list, " ")
}

const (
	noQueue     = "AWS.SimpleQueueService.NonExistentQueue"
	noQueueText = "The specified queue does not exist."
)
