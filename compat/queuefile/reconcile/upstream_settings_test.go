package reconcile

import (
	"fmt"
	"testing"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

// startedInOutage applies a file that gives the queue "a" an upstream whose settings cannot be read. It returns a function
// that makes the same file with the given attributes.
func startedInOutage(t *testing.T, attributes string) (server, *upstreamtest.Server, func(attributes string) Request) {
	s, aws := withUpstreams(t)
	address := aws.Create("a", func(s *engine.Settings) {
		s.Delay = 900 * time.Second
		s.VisibilityTimeout = 600 * time.Second
		s.ReceiveWait = 10 * time.Second
		s.Retention = time.Hour
		s.MaxMessageBytes = 2048
	})
	aws.SetHook(func(action upstream.Action, _ bool) error {
		if action == upstream.ActionDescribe {
			return &engine.Error{Code: engine.UpstreamFailed, Text: "it is denied", Err: upstream.ErrDenied}
		}
		return nil
	})

	file := func(attributes string) Request {
		return Request{Text: fmt.Sprintf("{owner: shop, queues: {a: {attributes: {%s}, upstream: {url: %q}}}}", attributes, address.URL)}
	}
	s.want(file(attributes), "create a")
	return s, aws, file
}

// wantAttributesOfA checks attributes of the queue "a", given as names and values.
func (s server) wantAttributesOfA(want ...string) {
	s.t.Helper()
	q, err := s.Engine.LookupName(s.t.Context(), queueA)
	s.must(err)
	for i := 0; i < len(want); i += 2 {
		if got := compat.AttributesOf(q)[want[i]]; got != want[i+1] {
			s.t.Errorf("%s = %s, want %s", want[i], got, want[i+1])
		}
	}
}

func (s server) receiveFromA() (engine.ReceiveResult, error) {
	g, err := s.Engine.Open(s.t.Context(), s.caller.Who, engine.ActionReceive, queueA)
	s.must(err)
	return g.Receive(s.t.Context(), engine.ReceiveParams{Max: 10})
}

func (s server) storeInA() {
	s.t.Helper()
	q, err := s.Engine.LookupName(s.t.Context(), queueA)
	s.must(err)
	_, err = s.Engine.Local(q).Store(s.t.Context(), []engine.NewMessage{{Message: engine.Message{ID: engine.MessageID{1}, Body: "local"}}})
	s.must(err)
}

func TestFirstSendAfterAnOutageHasTheUpstreamsDelay(t *testing.T) {
	t.Parallel()
	s, aws, _ := startedInOutage(t, "")
	aws.SetHook(nil)

	s.sendToA()

	remote, err := aws.LookupName(t.Context(), engine.QueueName{Namespace: upstreamtest.Home, Name: "a"})
	s.must(err)
	counts, err := aws.Local(remote).Counts(t.Context())
	s.must(err)
	if counts.Delayed != 1 || counts.Visible != 0 {
		t.Errorf("the upstream has the counts %+v, want one delayed message", counts)
	}
}

func TestEveryReadOfTheUpstreamTakesItsSettings(t *testing.T) {
	t.Parallel()
	for name, read := range map[string]func(server){
		"Receive": func(s server) {
			_, err := s.receiveFromA()
			s.must(err)
		},
		"Check": func(s server) {
			_, err := s.Upstreams.CheckQueue(s.t.Context(), s.caller.Who, queueA)
			s.must(err)
		},
		"Switch": func(s server) { s.switchTo(upstream.Local) },
		"Counts": func(s server) { s.Upstreams.RefreshCounts(s.t.Context(), 0, func(engine.QueueID) bool { return true }) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, aws, file := startedInOutage(t, "")
			aws.SetHook(nil)

			read(s)

			s.want(file(""), "none")
			s.wantAttributesOfA("DelaySeconds", "900", "VisibilityTimeout", "600", "ReceiveMessageWaitTimeSeconds", "10",
				"MessageRetentionPeriod", "3600", "MaximumMessageSize", "2048")
		})
	}
}

func TestQueueForwardsNothingUntilItHasReadItsUpstream(t *testing.T) {
	t.Parallel()
	s, _, _ := startedInOutage(t, "")

	if _, err := s.Engine.Open(t.Context(), s.caller.Who, engine.ActionSend, queueA); !engine.HasCode(err, engine.UpstreamFailed) {
		t.Errorf("opening the queue to send = %v, want UpstreamFailed", err)
	}
	if _, err := s.receiveFromA(); !engine.HasCode(err, engine.UpstreamFailed) {
		t.Errorf("Receive() = %v, want UpstreamFailed", err)
	}
	if _, err := s.Upstreams.Switch(t.Context(), s.caller.Who, queueA, upstream.SwitchParams{To: upstream.Local, Force: true}); err == nil {
		t.Error("a forced switch succeeded, want an error")
	}

	s.storeInA()
	if got, err := s.receiveFromA(); err != nil || len(got.Messages) != 1 {
		t.Errorf("Receive() = %d messages, %v; want the local message", len(got.Messages), err)
	}
}

func TestDeclaredAndEditedSettingsOutlastTheFirstRead(t *testing.T) {
	t.Parallel()
	s, aws, file := startedInOutage(t, "MessageRetentionPeriod: 345600")

	// Each of these values is the default, so only the choice tells it from a setting that nobody has set.
	s.want(file("MessageRetentionPeriod: 345600, DelaySeconds: 0"), "none")
	caller := compat.Caller{Account: home.Account, Region: home.Region, Identity: s.caller.Who.Identity}
	_, _, err := compat.New(s.Engine).Update(t.Context(), caller, queueA, compat.Update{
		Attributes: map[string]string{"VisibilityTimeout": "30"},
		Values:     compat.Values{ReceiveWaitSeconds: new(0)},
	})
	s.must(err)
	aws.SetHook(nil)
	s.sendToA()

	s.wantAttributesOfA("MessageRetentionPeriod", "345600", "DelaySeconds", "0", "VisibilityTimeout", "30", "ReceiveMessageWaitTimeSeconds", "0",
		"MaximumMessageSize", "2048")
}

func TestUpstreamsSettingsAreTakenOnlyOnce(t *testing.T) {
	t.Parallel()
	s, aws, file := startedInOutage(t, "")
	aws.SetHook(nil)
	s.sendToA()

	remote, err := aws.LookupName(t.Context(), engine.QueueName{Namespace: upstreamtest.Home, Name: "a"})
	s.must(err)
	g, err := aws.Open(t.Context(), engine.Principal{}, engine.ActionConfigure, remote.Name)
	s.must(err)
	s.must(g.Update(t.Context(), engine.SetModified, func(q *engine.Queue) error {
		q.VisibilityTimeout = time.Second
		return nil
	}))
	s.want(file(""), "none")
	s.switchTo(upstream.Pull)

	s.wantAttributesOfA("VisibilityTimeout", "600")
}

func TestStoredMessagesKeepTheirRetentionAtTheFirstRead(t *testing.T) {
	t.Parallel()
	s, aws, _ := startedInOutage(t, "")
	s.storeInA()
	s.node.Clock.Advance(2 * time.Hour)
	aws.SetHook(nil)

	got, err := s.receiveFromA()

	s.wantAttributesOfA("MessageRetentionPeriod", "3600")
	if err != nil || len(got.Messages) != 1 {
		t.Errorf("Receive() = %d messages, %v; want the message that is older than the new retention period", len(got.Messages), err)
	}
}

func TestFileAddsTheUpstreamsDeadLetterQueueInProxy(t *testing.T) {
	t.Parallel()
	s, aws := withUpstreams(t)
	dead := aws.Create("dead", nil)
	source := aws.Create("a", func(s *engine.Settings) {
		s.Redrive = &engine.Redrive{Target: engine.QueueName{Namespace: upstreamtest.Home, Name: "dead"}, MaxReceives: 3}
	})
	s.want(replacing(source), "create a")
	const file = "{owner: shop, queues: {a: {upstream: {url: %q}, redrive: {deadLetterQueue: dead, maxReceiveCount: %d}}, dead: {upstream: {url: %q}}}}"

	s.want(Request{Text: fmt.Sprintf(file, source.URL, 4, dead.URL)}, "refused", "maxReceiveCount of 3")
	s.want(Request{Text: fmt.Sprintf(file, source.URL, 3, dead.URL)}, "update a RedrivePolicy, create dead")

	s.switchTo(upstream.Local)
}
