package engine_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/policy"
	"queues/engine/enginetest"
	"queues/engine/store/sqlite"
	"queues/engine/store/sqlite/sqlitetest"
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
	return openProtectedArchive(t, readerDeny, nil, nil)
}

// openProtectedArchive is like newProtectedArchive, with another clock and store.
func openProtectedArchive(t *testing.T, readerDeny string, clock engine.Clock, open func(engine.Clock, *engine.Wakeups) engine.Store) *protectedArchive {
	t.Helper()
	a := &protectedArchive{t: t, broken: &brokenUpdates{}}
	a.Node = enginetest.New(t, enginetest.Options{
		Engine: engine.Options{Clock: clock, Authorizer: auth.New(slog.New(slog.DiscardHandler))},
		Open:   open,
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

func TestDenyOutlastsACorrectedClock(t *testing.T) {
	t.Parallel()
	dir := sqlitetest.Dir(t)
	var elapsed atomic.Int64
	start := func(wall time.Time) *protectedArchive {
		clock := engine.NewSystemClockOf(func() (time.Time, time.Duration) {
			passed := time.Duration(elapsed.Load())
			return wall.Add(passed), passed
		})
		return openProtectedArchive(t, denyOfOtherQueue, clock, func(clock engine.Clock, wakeups *engine.Wakeups) engine.Store {
			s, err := sqlite.Open(t.Context(), sqlite.Options{
				Dir:         dir,
				Clock:       clock,
				Report:      wakeups.Report,
				Log:         slog.New(slog.DiscardHandler),
				Sync:        sqlite.Off,
				ExpiryGrace: 10 * time.Minute,
			})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { s.Close() })
			return s
		})
	}

	right := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	a := start(right)
	a.createSource("payments", denyReceive)
	a.must(a.delete("payments"))
	a.must(a.Store.Close())

	a = start(right.AddDate(1, 0, 0))
	a.create("other", "", nil)
	a.must(a.Store.Close())

	a = start(right)
	a.wantDenied("after the correction", true)

	elapsed.Add(int64(time.Hour))
	a.createSource("orders", "")
	a.must(a.delete("orders"))
	a.wantDenied("after another source was deleted", true)

	payments := a.create("payments", "", nil)
	if all, err := a.Engine.WithArchives(t.Context(), payments.Name.Namespace, []*engine.Queue{payments}); len(all) != 2 {
		t.Errorf("WithArchives(payments) = %d queues, %v; want the queue and its former archive", len(all), err)
	}

	elapsed.Add(int64(95*time.Hour + 30*time.Minute))
	a.wantDenied("when only the message of orders is left", false)
}

func setPolicy(document string) func(*engine.Queue) {
	return func(q *engine.Queue) { q.Extra = map[string]string{engine.ExtraPolicy: document} }
}

func TestOnlyAnotherPolicyLiftsDenyOfDeletedSource(t *testing.T) {
	t.Parallel()
	a := newProtectedArchive(t, denyOfOtherQueue)
	a.createSource("payments", "")
	a.must(a.update("payments", stopArchiving))
	a.must(a.update("payments", setPolicy(denyReceive)))
	a.must(a.delete("payments"))
	a.wantDenied("after a former source has got a Deny and was deleted", true)

	a.Clock.Advance(time.Hour)
	a.create("payments", "", nil)
	a.wantDenied("while a queue without a policy has the name", true)
	a.must(a.delete("payments"))
	a.wantDenied("after that queue was deleted", true)

	a.Clock.Advance(time.Hour)
	a.create("payments", strings.Replace(denyReceive, "Deny", "Allow", 1), nil)
	a.wantDenied("while a queue with another policy has the name", false)
	a.must(a.delete("payments"))
	a.wantDenied("after the queue with another policy was deleted", false)
}

func TestNewQueueKeepsDenyByTagOfDeletedSource(t *testing.T) {
	t.Parallel()
	a := newProtectedArchive(t, `"Resource":"*","Condition":{"StringEquals":{"aws:ResourceTag/class":"payments"}}`)
	a.createSource("payments", "")
	a.must(a.delete("payments"))

	a.Clock.Advance(time.Hour)
	a.create("payments", "", nil)
	a.wantDenied("while a queue without tags has the name", true)
	a.must(a.delete("payments"))
	a.wantDenied("after that queue was deleted", true)
}

func TestRemovedPolicyProtectsTheMessagesArchivedBefore(t *testing.T) {
	for name, isDeleted := range map[string]bool{"ExistingSource": false, "DeletedSource": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newProtectedArchive(t, denyOfOtherQueue)
			a.createSource("payments", denyReceive)
			a.must(a.update("payments", setPolicy("")))
			a.wantDenied("after the removal", true)

			a.Clock.Advance(95 * time.Hour)
			a.createSource("orders", "")
			if isDeleted {
				a.must(a.delete("payments"))
			}
			a.wantDenied("shortly before the message expires", true)

			a.Clock.Advance(2 * time.Hour)
			if !isDeleted {
				a.wantDenied("when only the message of orders is left", false)
				a.must(a.delete("payments"))
				a.wantDenied("after a later deletion", false)
			}
		})
	}
}

func TestDenyIsRecordedByAServerWithoutKeys(t *testing.T) {
	t.Parallel()
	a := newProtectedArchive(t, denyOfOtherQueue)
	a.createSource("payments", "")
	a.must(a.update("payments", stopArchiving))
	a.must(a.update("payments", setPolicy(denyReceive)))

	withoutKeys := enginetest.New(t, enginetest.Options{Store: a.Store, Engine: engine.Options{Clock: a.Clock, Wakeups: a.Wakeups}})
	g, err := withoutKeys.Engine.Open(t.Context(), theServer, engine.ActionDelete, a.name("payments"))
	a.must(err)
	a.must(g.Delete(t.Context()))
	a.wantDenied("on a server with keys", true)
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
