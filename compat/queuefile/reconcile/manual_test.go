package reconcile

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/compat/eventsource"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/base/configfile"
	"queues/engine/enginetest"
	"queues/engine/topic"
)

const shop = `{owner: shop, queues: {a: {attributes: {MessageRetentionPeriod: 1h, VisibilityTimeout: 10}}, dead: },
  topics: {t: {attributes: {DisplayName: x}, subscriptions: [{queue: a, filter: {k: [v]}}]}}}`

// start applies a file as a starting server does.
func (s server) start(text string) {
	s.t.Helper()
	f := &Watcher{Service: s.Service, SetFunctions: func([]eventsource.Function) error { return nil }, Log: s.node.Log}
	f.Source = Source{
		Path: filepath.Join(s.t.TempDir(), "queues.yaml"),
		Home: home,
		Read: func(func(string)) (*queuefile.File, []configfile.Problem, error) {
			file, err := queuefile.Parse("", []byte(text))
			return file, nil, err
		},
	}
	s.must(f.Start(s.t.Context()))
	s.must(f.Err())
	s.must(f.Close())
}

func (s server) queue(action engine.Action) engine.Grant {
	s.t.Helper()
	g, err := s.Engine.Open(s.t.Context(), s.caller.Who, action, engine.QueueName{Namespace: home, Name: "a"})
	s.must(err)
	return g
}

// rescueByHand makes the changes with which an operator would save the messages of shop.
func (s server) rescueByHand() {
	s.t.Helper()
	ctx := s.t.Context()
	_, err := s.open(engine.ActionSend, "t").Publish(ctx, []topic.Message{{Body: "m", Attributes: []engine.Attribute{{Name: "k", Type: "String", Value: []byte("v")}}}}, nil)
	s.must(err)

	s.must(s.queue(engine.ActionConfigure).Update(ctx, true, func(q *engine.Queue) error {
		q.Retention = 48 * time.Hour
		return nil
	}))
	s.must(s.open(engine.ActionConfigure, "t").Update(ctx, func(d *topic.Definition) error {
		d.Attributes["DisplayName"] = "y"
		return nil
	}))

	t := s.open(engine.ActionInspect, "t")
	g, err := s.Topics.OpenSubscription(ctx, s.caller.Who, engine.ActionConfigureSubscription, t.Name, t.Subscriptions()[0].ID)
	s.must(err)
	s.must(g.Configure(ctx, func(sub *topic.Subscription) error {
		sub.Attributes = map[string]string{"RedrivePolicy": `{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:dead"}`}
		return nil
	}))
}

func TestRestartKeepsManualChangesUntilTheFileChangesThem(t *testing.T) {
	t.Parallel()
	s := newServer(t, nil)
	want := func(want string) {
		t.Helper()
		q := s.queue(engine.ActionInspect)
		g := s.open(engine.ActionInspect, "t")
		sub := g.Subscriptions()[0].Attributes
		got := fmt.Sprintf("%s %s %s filter=%s dead=%t", q.Retention, q.VisibilityTimeout, g.Attributes["DisplayName"], sub["FilterPolicy"], sub["RedrivePolicy"] != "")
		if got != want {
			t.Errorf("the retention, visibility timeout, display name and subscription are %q, want %q", got, want)
		}
	}

	s.start(shop)
	s.rescueByHand()
	s.start(shop)
	want("48h0m0s 10s y filter= dead=true")

	s.start(strings.Replace(shop, "10", "20", 1))
	want("48h0m0s 20s y filter= dead=true")

	s.start(strings.NewReplacer("1h", "2h", "[v]", "[w]", ": x", ": z").Replace(shop))
	want(`2h0m0s 10s z filter={"k":["w"]} dead=true`)
}

func TestUnchangedFileNeedsForceToUndoARescue(t *testing.T) {
	t.Parallel()
	s := newServer(t, nil)
	s.start(shop)
	s.rescueByHand()
	s.want(file(shop), "refused", "the retention was raised by hand", "its dead-letter queue was added by hand")
	s.want(Request{Text: shop, DeleteMessages: true},
		"update a MessageRetentionPeriod, update topic t DisplayName, update subscriber queue a of topic t FilterPolicy RedrivePolicy")
}

func TestRestartDoesNotRestoreTheRevokedAccessOfATopic(t *testing.T) {
	t.Parallel()
	const text = "{owner: shop, queues: {a: }, topics: {t: {subscriptions: [{queue: a}]}, u: {subscriptions: [%s]}}}"
	one, both := fmt.Sprintf(text, ""), fmt.Sprintf(text, "{queue: a}")
	for _, earlier := range []string{one, "{owner: other, queues: {a: {attributes: {DelaySeconds: 1}}}}"} {
		s := newServer(t, auth.New(enginetest.New(t, enginetest.Options{}).Log))
		apply := func(text string) {
			t.Helper()
			_, err := s.Apply(t.Context(), s.caller, file(text))
			s.must(err)
		}
		want := func(want string) {
			t.Helper()
			got := ""
			for _, name := range []string{"t", "u"} {
				if s.Topics.QueueAllows(t.Context(), topic.Name{Namespace: home, Name: name}, s.queue(engine.ActionInspect).Queue) {
					got += name
				}
			}
			if got != want {
				t.Errorf("after %s: the queue allows the topics %q, want %q", earlier, got, want)
			}
		}

		apply(earlier)
		s.start(one)
		apply(earlier)
		want("t")

		s.must(s.queue(engine.ActionConfigure).Update(t.Context(), true, func(q *engine.Queue) error {
			q.Extra = nil
			return nil
		}))
		s.start(one)
		want("")

		s.start(both)
		want("u")
		apply(both)
		want("tu")
	}
}
