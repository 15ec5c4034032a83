package engine_test

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/policy"
	"queues/engine/enginetest"
)

// protectedArchive has the archive kept, and a reader who may do everything except what a Deny forbids.
type protectedArchive struct {
	*enginetest.Node
	t      *testing.T
	reader engine.Principal
	broken *brokenUpdates
}

const denyReceive = `{"Statement":[{"Effect":"Deny","Principal":"*","Action":"sqs:ReceiveMessage","Resource":"arn:aws:sqs:*:*:payments"}]}`

var theServer = engine.Principal{Identity: auth.Server{}}

// brokenUpdates fails the updates of one queue.
type brokenUpdates struct {
	engine.Store
	queue atomic.Value
}

func (s *brokenUpdates) UpdateQueue(ctx context.Context, p engine.UpdateQueueParams) (*engine.Queue, error) {
	if s.queue.Load() == p.Queue {
		return nil, &engine.Error{Code: engine.Unavailable, Text: "the queue is locked"}
	}
	return s.Store.UpdateQueue(ctx, p)
}

// newProtectedArchive gives the reader a Deny of sqs:ReceiveMessage with these further elements.
func newProtectedArchive(t *testing.T, readerDeny string) *protectedArchive {
	t.Helper()
	a := &protectedArchive{t: t, broken: &brokenUpdates{}}
	a.Node = enginetest.New(t, enginetest.Options{
		Engine: engine.Options{Authorizer: auth.New(slog.New(slog.DiscardHandler))},
		Wrap: func(s engine.Store) engine.Store {
			a.broken.Store = s
			return a.broken
		},
	})

	own, err := policy.CompileIdentity(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"},` +
		`{"Effect":"Deny","Action":"sqs:ReceiveMessage",` + readerDeny + `}]}`)
	a.must(err)
	a.reader.Identity = &auth.Identity{
		Who:      policy.Principal{Kind: policy.User, Account: "000000000000", ARN: "arn:aws:iam::000000000000:user/reader"},
		Policies: []*policy.Policy{own},
	}

	a.create("kept", "", map[string]string{engine.TagArchiveSize: "1MiB"})
	return a
}

func (a *protectedArchive) must(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

func (*protectedArchive) name(queue string) engine.QueueName {
	return engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Name: queue}
}

func (a *protectedArchive) open(queue string, action engine.Action) engine.Grant {
	a.t.Helper()
	g, err := a.Engine.Open(a.t.Context(), theServer, action, a.name(queue))
	a.must(err)
	return g
}

func (a *protectedArchive) create(queue, document string, tags map[string]string) *engine.Queue {
	a.t.Helper()
	made, err := a.Engine.CreateQueue(a.t.Context(), theServer, engine.CreateQueueParams{
		Name:     a.name(queue),
		Settings: engine.Settings{Retention: 96 * time.Hour, Extra: map[string]string{engine.ExtraPolicy: document}},
		Tags:     tags,
	})
	a.must(err)
	return made.Queue
}

// createSource creates a queue with the tag class, whose value is its name, and archives one message of it.
func (a *protectedArchive) createSource(queue, document string) {
	a.t.Helper()
	ctx := a.t.Context()
	q := a.create(queue, document, map[string]string{engine.TagArchive: "kept", "class": queue})
	_, err := a.Store.Send(ctx, engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: engine.Message{Body: "secret"}}}})
	a.must(err)
	got, err := a.Store.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 1, Visibility: new(time.Minute)})
	a.must(err)
	_, err = a.Store.Acknowledge(ctx, engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{got.Messages[0].Ref}})
	a.must(err)
}

func (a *protectedArchive) update(queue string, change func(*engine.Queue)) error {
	return a.open(queue, engine.ActionConfigure).Update(a.t.Context(), engine.SetModified, func(q *engine.Queue) error {
		change(q)
		return nil
	})
}

func stopArchiving(q *engine.Queue) { delete(q.Tags, engine.TagArchive) }

func (a *protectedArchive) delete(queue string) error {
	return a.open(queue, engine.ActionDelete).Delete(a.t.Context())
}

func (a *protectedArchive) wantDenied(when string, want bool) {
	a.t.Helper()
	for _, action := range []engine.Action{engine.ActionReceive, engine.ActionPeek} {
		_, err := a.Engine.Open(a.t.Context(), a.reader, action, a.name("kept"))
		if got := engine.HasCode(err, engine.AccessDenied); got != want || !got && err != nil {
			a.t.Errorf("%s, Open(%s, kept) = %v; want a denial: %t", when, action, err, want)
		}
	}
}

const denyOfOtherQueue = `"Resource":"arn:aws:sqs:*:*:other"`

func TestDenyOutlastsDeletedSourceUntilItsMessagesHaveGone(t *testing.T) {
	for _, c := range []struct {
		name        string
		readerDeny  string
		queuePolicy string
	}{
		{name: "ByName", readerDeny: `"Resource":"arn:aws:sqs:*:*:payments"`},
		{name: "ByTag", readerDeny: `"Resource":"*","Condition":{"StringEquals":{"aws:ResourceTag/class":"payments"}}`},
		{name: "ByQueuePolicy", readerDeny: denyOfOtherQueue, queuePolicy: denyReceive},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			a := newProtectedArchive(t, c.readerDeny)
			a.createSource("payments", c.queuePolicy)
			a.must(a.delete("payments"))
			a.wantDenied("after the deletion", true)

			a.Clock.Advance(95 * time.Hour)
			a.createSource("orders", "")
			a.must(a.delete("orders"))
			a.wantDenied("shortly before the message expires", true)

			a.Clock.Advance(2 * time.Hour)
			a.wantDenied("when only the message of orders is left", false)
		})
	}
}

func TestPurgeOfArchiveEndsDenyOfDeletedSource(t *testing.T) {
	t.Parallel()
	a := newProtectedArchive(t, denyOfOtherQueue)
	a.createSource("payments", denyReceive)
	a.must(a.delete("payments"))

	a.must(a.Store.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: a.open("kept", engine.ActionInspect).ID}))
	a.wantDenied("after the purge", false)
}

func TestLastQueueWithSourcesNameDecidesItsDeny(t *testing.T) {
	t.Parallel()
	a := newProtectedArchive(t, denyOfOtherQueue)
	a.createSource("payments", "")
	a.must(a.update("payments", stopArchiving))
	a.must(a.update("payments", func(q *engine.Queue) { q.Extra[engine.ExtraPolicy] = denyReceive }))
	a.must(a.delete("payments"))
	a.wantDenied("after a former source has got a Deny and was deleted", true)

	a.Clock.Advance(time.Hour)
	a.create("payments", "", nil)
	a.wantDenied("while a queue without a Deny has the name", false)

	a.must(a.delete("payments"))
	a.wantDenied("after that queue was deleted", false)
}

func TestDenyIsKeptIfPolicyIsRemovedJustBeforeItsQueue(t *testing.T) {
	for pause, isKept := range map[time.Duration]bool{time.Minute: true, 2 * time.Hour: false} {
		t.Run(pause.String(), func(t *testing.T) {
			t.Parallel()
			a := newProtectedArchive(t, denyOfOtherQueue)
			a.createSource("payments", denyReceive)
			a.must(a.update("payments", func(q *engine.Queue) { delete(q.Extra, engine.ExtraPolicy) }))
			a.wantDenied("while the queue has no policy", false)

			a.Clock.Advance(pause)
			a.must(a.delete("payments"))
			a.wantDenied("after the deletion", isKept)
		})
	}
}

func TestManyFormerSourcesDoNotDisplaceADeny(t *testing.T) {
	t.Parallel()
	a := newProtectedArchive(t, denyOfOtherQueue)
	a.createSource("payments", denyReceive)
	a.must(a.delete("payments"))

	for i := range 1001 {
		name := fmt.Sprint("temporary-", i)
		a.create(name, "", map[string]string{engine.TagArchive: "kept"})
		a.must(a.delete(name))
	}
	a.wantDenied("after many other sources were deleted", true)
}

func TestSourceStaysIfItsArchiveCannotKeepItsDeny(t *testing.T) {
	t.Parallel()
	a := newProtectedArchive(t, denyOfOtherQueue)
	a.createSource("payments", denyReceive)
	a.broken.queue.Store(a.open("kept", engine.ActionInspect).ID)

	if err := a.update("payments", stopArchiving); !engine.HasCode(err, engine.Unavailable) {
		t.Errorf("removing the archive returned %v, want Unavailable", err)
	}
	if err := a.delete("payments"); !engine.HasCode(err, engine.Unavailable) {
		t.Errorf("Delete returned %v, want Unavailable", err)
	}
	a.wantDenied("after both changes have failed", true)
}
