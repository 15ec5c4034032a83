package reconcile

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"queues/compat"
	"queues/engine"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

// withUpstreams returns a server that does not pull, and a fake upstream.
func withUpstreams(t *testing.T) (server, *upstreamtest.Server) {
	return withUpstreamOptions(t, upstream.Options{})
}

func withUpstreamOptions(t *testing.T, o upstream.Options) (server, *upstreamtest.Server) {
	s := newServer(t, nil)
	aws := upstreamtest.NewServer(t, s.node.Clock)

	o.Connect = aws.Connect
	o.Log = s.node.Log
	o.IsOperator = func(context.Context, engine.Principal) bool { return true }
	s.Upstreams = upstream.New(s.Engine, o)
	t.Cleanup(s.Upstreams.Close)
	return s, aws
}

// replacing returns a file that gives the queue "a" an upstream, with the additional keys in more.
func replacing(a upstream.Address, more ...string) Request {
	keys := append([]string{fmt.Sprintf("url: %q", a.URL)}, more...)
	return Request{Text: "{owner: shop, queues: {a: {upstream: {" + strings.Join(keys, ", ") + "}}}}"}
}

const withoutUpstream = "{owner: shop, queues: {a: }}"

var queueA = engine.QueueName{Namespace: home, Name: "a"}

// wantStages checks the queues that have an upstream, given as "NAME STAGE".
func (s server) wantStages(want ...string) {
	s.t.Helper()
	var got []string
	for _, u := range s.Upstreams.All() {
		got = append(got, u.Queue.Name+" "+string(u.Stage))
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		s.t.Errorf("got the upstreams %q, want %q", got, want)
	}
}

func (s server) switchTo(stage upstream.Stage) {
	s.t.Helper()
	_, err := s.Upstreams.Switch(s.t.Context(), s.caller.Who, queueA, upstream.SwitchParams{To: stage})
	s.must(err)
}

func (s server) sendToA() {
	s.t.Helper()
	g, err := s.Engine.Open(s.t.Context(), s.caller.Who, engine.ActionSend, queueA)
	s.must(err)
	_, err = g.Send(s.t.Context(), []engine.NewMessage{{Message: engine.Message{Body: "m"}}})
	s.must(err)
}

func TestFileSetsOnlyTheInitialStage(t *testing.T) {
	t.Parallel()
	s, aws := withUpstreams(t)
	address := aws.Create("a", nil)
	file := replacing(address, "stage: local")
	s.previewing().want(Request{Text: file.Text}, "create a", "stage:a", "consumers that still poll the upstream")
	s.wantStages()
	s.want(file, "create a")
	s.wantStages("a local")

	s.switchTo(upstream.Proxy)
	s.want(file, "none", "stays in the stage proxy")
	s.want(replacing(address, "stage: local", "profile: prod"), "update a upstream", "prod")
	s.wantStages("a proxy")
}

func TestExportNamesUpstreamsOnlyInComments(t *testing.T) {
	t.Parallel()
	s, aws := withUpstreams(t)
	address := aws.Create("a", nil)
	s.want(replacing(address, `profile: "two\nlines"`, "stage: pull"), "create a")

	file := s.export()
	comment := fmt.Sprintf(`#   %s: {url: %q, profile: "two\nlines", stage: pull}`, compat.QueueARN(queueA), address.URL)
	if !strings.Contains(file.Text, comment) {
		t.Errorf("Export() =\n%s\nwant the comment %s", file.Text, comment)
	}
	if len(file.Notes) != 1 || !strings.Contains(file.Notes[0], "upstreams") {
		t.Errorf("Export() has the notes %q, want one about upstreams", file.Notes)
	}

	laptop, _ := withUpstreams(t)
	laptop.want(Request{Text: file.Text}, "create a")
	laptop.wantStages()
}

func TestApplyingAnExportNeitherAttachesNorDetaches(t *testing.T) {
	t.Parallel()
	s, aws := withUpstreams(t)
	s.want(Request{Text: withoutUpstream}, "create a")
	address := aws.Create("a", nil)
	attach := func() {
		_, err := s.Upstreams.Add(t.Context(), s.caller.Who, queueA, address, upstream.Local)
		s.must(err)
	}

	attach()
	exported := Request{Text: "owner: shop\n" + s.export().Text, Prune: true}
	s.must(s.Upstreams.Remove(t.Context(), s.caller.Who, queueA, true))
	s.want(exported, "none")
	s.wantStages()

	attach()
	s.want(exported, "none")
	s.wantStages("a local")
}

func TestFileNeverDetachesAnUpstream(t *testing.T) {
	t.Parallel()
	s, aws := withUpstreams(t)
	s.want(replacing(aws.Create("a", nil), "stage: local"), "create a")
	aws.Delete("a")

	pruneKey := Request{Text: withoutUpstream, Prune: true}
	pruneQueue := Request{Text: "{owner: shop, queues: {b: }}", Prune: true}
	s.want(Request{Text: withoutUpstream}, "none", "upstream")
	s.want(pruneKey, "refused", "queues migrate detach a")
	s.want(pruneQueue, "refused", "queues migrate detach a")
	s.wantStages("a local")

	s.must(s.Upstreams.Remove(t.Context(), s.caller.Who, queueA, false))
	s.want(pruneKey, "none")
	s.want(pruneQueue, "create b, delete a")
}

func TestFileDetachesAnUpstreamInDevelopment(t *testing.T) {
	t.Parallel()
	s, aws := withUpstreamOptions(t, upstream.Options{OnlyProxy: "it is for development"})
	s.want(replacing(aws.Create("a", nil)), "create a")

	s.want(Request{Text: withoutUpstream, Prune: true}, "update a upstream")
	s.wantStages()
}

func TestUpstreamThatWasRemovedByHandStaysRemoved(t *testing.T) {
	t.Parallel()
	s, aws := withUpstreams(t)
	file := replacing(aws.Create("a", nil))
	s.want(file, "create a")
	s.must(s.Upstreams.Remove(t.Context(), s.caller.Who, queueA, true))
	for range 2 { // the first apply must not forget it
		s.want(file, "none", "will not be added again")
	}
	s.wantStages()
}

func TestInvalidUpstreamsAreRejected(t *testing.T) {
	t.Parallel()
	s, aws := withUpstreams(t)
	address := aws.Create("a", nil)
	s.as("sqs:*").want(replacing(address), "refused", "queue:Operate")
	s.want(replacing(upstream.Address{URL: "http://example.com/1/a"}), "refused", "use https")
	s.previewing().want(Request{Text: fmt.Sprintf("queues: {a: {upstream: {url: %q}}, b: {upstream: {url: %[1]q}}}", address.URL)}, "refused", "that upstream")
	s.want(Request{Text: withoutUpstream}, "create a")
	s.sendToA()
	s.want(replacing(address), "refused", "must be empty")
	s.wantStages()
}

// The check of a source looks for the upstream of its dead-letter queue.
func TestDeadLetterQueueGetsItsUpstreamFirst(t *testing.T) {
	t.Parallel()
	s, aws := withUpstreams(t)
	redriveTo := func(target string) func(*engine.Settings) {
		return func(settings *engine.Settings) {
			settings.Redrive = &engine.Redrive{Target: engine.QueueName{Namespace: upstreamtest.Home, Name: target}, MaxReceives: 3}
		}
	}
	dead := aws.Create("dead", nil)
	retries := aws.Create("b", redriveTo("dead"))
	source := aws.Create("a", redriveTo("b"))
	const file = `queues:
  a: {upstream: {url: %q, stage: pull}, redrive: {deadLetterQueue: b, maxReceiveCount: 3}}
  b: {upstream: {url: %q, stage: pull}, redrive: {deadLetterQueue: dead, maxReceiveCount: 3}}
  dead: {upstream: {url: %q, stage: pull}}`

	s.want(Request{Text: fmt.Sprintf(file, source.URL, retries.URL, dead.URL)}, "create a, create b, create dead")
	s.wantStages("a pull", "b pull", "dead pull")
}
