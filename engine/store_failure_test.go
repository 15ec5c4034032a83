package engine_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

var errDown = &engine.Error{Code: engine.Unavailable, Text: "down"}

// failingStore fails one call on request. It is not safe for concurrent use while a failure is pending.
type failingStore struct {
	engine.Store
	// countdown is the number of the next call that fails, or zero.
	countdown int
}

// failCall makes the nth call from now fail. Zero cancels that.
func (s *failingStore) failCall(n int) { s.countdown = n }

func (s *failingStore) fails() bool {
	if s.countdown == 0 {
		return false
	}
	s.countdown--
	return s.countdown == 0
}

func failOr[P, R any](ctx context.Context, s *failingStore, call func(context.Context, P) (R, error), p P) (none R, _ error) {
	if s.fails() {
		return none, errDown
	}
	return call(ctx, p)
}

func (s *failingStore) CreateQueue(ctx context.Context, p engine.CreateQueueParams) (engine.CreateQueueResult, error) {
	return failOr(ctx, s, s.Store.CreateQueue, p)
}

func (s *failingStore) FindQueue(ctx context.Context, p engine.QueueName) (*engine.Queue, error) {
	return failOr(ctx, s, s.Store.FindQueue, p)
}

func (s *failingStore) LookupQueue(ctx context.Context, p engine.QueueKey) (*engine.Queue, error) {
	return failOr(ctx, s, s.Store.LookupQueue, p)
}

func (s *failingStore) ListQueues(ctx context.Context, p engine.ListQueuesParams) (engine.ListQueuesResult, error) {
	return failOr(ctx, s, s.Store.ListQueues, p)
}

func (s *failingStore) ListSources(ctx context.Context, p engine.ListSourcesParams) (engine.ListQueuesResult, error) {
	return failOr(ctx, s, s.Store.ListSources, p)
}

func (s *failingStore) UpdateQueue(ctx context.Context, p engine.UpdateQueueParams) (*engine.Queue, error) {
	return failOr(ctx, s, s.Store.UpdateQueue, p)
}

func (s *failingStore) Counts(ctx context.Context, p engine.QueueID) (engine.Counts, error) {
	return failOr(ctx, s, s.Store.Counts, p)
}

func (s *failingStore) Stats(ctx context.Context, p engine.StatsParams) (engine.StatsResult, error) {
	return failOr(ctx, s, s.Store.Stats, p)
}

func (s *failingStore) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	return failOr(ctx, s, s.Store.Send, p)
}

func (s *failingStore) Publish(ctx context.Context, p engine.PublishParams) ([]engine.Published, error) {
	return failOr(ctx, s, s.Store.Publish, p)
}

func (s *failingStore) Receive(ctx context.Context, p engine.ReceiveParams) (engine.ReceiveResult, error) {
	return failOr(ctx, s, s.Store.Receive, p)
}

func (s *failingStore) Acknowledge(ctx context.Context, p engine.AcknowledgeParams) ([]error, error) {
	return failOr(ctx, s, s.Store.Acknowledge, p)
}

func (s *failingStore) ChangeVisibility(ctx context.Context, p engine.ChangeVisibilityParams) ([]error, error) {
	return failOr(ctx, s, s.Store.ChangeVisibility, p)
}

func (s *failingStore) Peek(ctx context.Context, p engine.PeekParams) (engine.PeekResult, error) {
	return failOr(ctx, s, s.Store.Peek, p)
}

func (s *failingStore) Edit(ctx context.Context, p engine.EditParams) (engine.EditResult, error) {
	return failOr(ctx, s, s.Store.Edit, p)
}

func (s *failingStore) ListMoves(ctx context.Context, p engine.ListMovesParams) ([]engine.MoveTask, error) {
	return failOr(ctx, s, s.Store.ListMoves, p)
}

func (s *failingStore) Records(ctx context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	return failOr(ctx, s, s.Store.Records, p)
}

func (s *failingStore) PutRecord(ctx context.Context, p engine.Record) (engine.Record, error) {
	return failOr(ctx, s, s.Store.PutRecord, p)
}

func (s *failingStore) DeleteQueue(ctx context.Context, p engine.DeleteQueueParams) error {
	if s.fails() {
		return errDown
	}
	return s.Store.DeleteQueue(ctx, p)
}

func (s *failingStore) PurgeQueue(ctx context.Context, p engine.PurgeQueueParams) error {
	if s.fails() {
		return errDown
	}
	return s.Store.PurgeQueue(ctx, p)
}

func (s *failingStore) Release(ctx context.Context, queue engine.QueueID, refs []engine.Ref, delay time.Duration) error {
	if s.fails() {
		return errDown
	}
	return s.Store.Release(ctx, queue, refs, delay)
}

func (s *failingStore) Record(ctx context.Context, kind, key string) (engine.Record, error) {
	if s.fails() {
		return engine.Record{}, errDown
	}
	return s.Store.Record(ctx, kind, key)
}

// busyNode has a queue "q" with a dead-letter queue, an archive and a former archive, and one message in flight.
type busyNode struct {
	*node
	received []engine.Delivery
}

func newBusyNode(t *testing.T) *busyNode {
	n := &busyNode{node: newNode(t, engine.Options{
		Authorizer: &denials{"send other"},
		Nodes:      twoNodes,
		Disk:       func() engine.StoreStatus { return engine.StoreStatus{FreeBytes: 1 << 40} },
	})}
	n.create("dead")
	n.create("other")
	n.create("former", archiveOfSize("1MiB"))
	n.create("archive", archiveOfSize("2MiB"))
	n.create("q", redriveTo("dead", 5), withTag(engine.TagArchive, "former"))
	n.check(n.update("q", withTag(engine.TagArchive, "archive")))
	n.send("q", "a", "b")
	n.received = n.receive("q", 1)
	return n
}

// on returns a call that opens a queue and uses the grant.
func on(queue string, action engine.Action, use func(*busyNode, engine.Grant) error) func(*busyNode) error {
	return func(n *busyNode) error {
		g, err := n.Open(n.ctx, who, action, named(queue))
		if err != nil {
			return err
		}
		return use(n, g)
	}
}

func updating(queue string, change func(*engine.Queue)) func(*busyNode) error {
	return on(queue, engine.ActionTag, func(n *busyNode, g engine.Grant) error { return n.updateBy(g, change) })
}

// creating returns a call that creates a queue.
func creating(queue string, changes ...func(*engine.Queue)) func(*busyNode) error {
	return func(n *busyNode) error { return errorOf(n.CreateQueue(n.ctx, who, params(queue, changes...))) }
}

var operations = map[string]func(*busyNode) error{
	"CreateExisting":    creating("q"),
	"CreateWithRedrive": creating("new", redriveTo("dead", 1)),
	"CreateWithArchive": creating("new", withTag(engine.TagArchive, "archive")),
	"CreateArchive":     creating("new", archiveOfSize("1MiB")),
	"SetRedrive":        updating("other", redriveTo("dead", 1)),
	"BecomeArchive":     updating("other", archiveOfSize("1MiB")),
	"ShrinkArchive":     updating("archive", archiveOfSize("1MiB")),
	"ReadArchive":       on("former", engine.ActionPeek, func(*busyNode, engine.Grant) error { return nil }),
	"ArchivedQueues":    on("former", engine.ActionListSources, func(n *busyNode, g engine.Grant) error { return errorOf(g.ArchivedQueues(n.ctx)) }),
	"DeleteUnused":      on("other", engine.ActionDelete, func(n *busyNode, g engine.Grant) error { return errorOf(g.DeleteUnused(n.ctx)) }),
	"Purge":             on("q", engine.ActionPurge, func(n *busyNode, g engine.Grant) error { return g.Purge(n.ctx) }),
	"CheckPurge":        on("q", engine.ActionPurge, func(n *busyNode, g engine.Grant) error { return g.CheckPurge(n.ctx) }),
	"PurgeExported":     on("q", engine.ActionPurge, func(n *busyNode, g engine.Grant) error { return g.PurgeExported(n.ctx, 2) }),
	"Redrive":           on("dead", engine.ActionStartMove, func(n *busyNode, g engine.Grant) error { return errorOf(g.StartMove(n.ctx, who, nil, 0)) }),
	"Stats":             on("q", engine.ActionInspect, func(n *busyNode, g engine.Grant) error { return errorOf(g.Stats(n.ctx)) }),
	"TotalCounts":       on("q", engine.ActionInspect, func(n *busyNode, g engine.Grant) error { return errorOf(g.TotalCounts(n.ctx)) }),
	"Release":           on("q", engine.ActionReceive, func(n *busyNode, g engine.Grant) error { return g.Release(n.ctx, n.received) }),
	"EndArchive": on("archive", engine.ActionTag, func(n *busyNode, g engine.Grant) error {
		return n.updateBy(g.ArchivingStored(), archiveOfSize(""))
	}),
	"Send": on("q", engine.ActionSend, func(n *busyNode, g engine.Grant) error {
		return errorOf(g.Send(n.ctx, messagesFor("q", "c")))
	}),
	"SendStream": on("q", engine.ActionSend, func(n *busyNode, g engine.Grant) error {
		return errorOf(g.SendStream(n.ctx, engine.NewMessage{}, engine.Stream{Reader: strings.NewReader("c"), Length: 1}))
	}),
	"Receive": on("q", engine.ActionReceive, func(n *busyNode, g engine.Grant) error {
		return errorOf(g.Receive(n.ctx, engine.ReceiveParams{Max: 1}))
	}),
	"Claim": on("q", engine.ActionReceive, func(n *busyNode, g engine.Grant) error {
		return errorOf(g.Claim(n.ctx, engine.ReceiveParams{Max: 1}))
	}),
	"Acknowledge": on("q", engine.ActionAcknowledge, func(n *busyNode, g engine.Grant) error {
		return errorOf(g.Acknowledge(n.ctx, engine.AcknowledgeHandlesParams{Handles: []string{n.received[0].Handle}}))
	}),
	"ChangeVisibility": on("q", engine.ActionChangeVisibility, func(n *busyNode, g engine.Grant) error {
		return errorOf(g.ChangeVisibility(n.ctx, engine.ChangeHandlesParams{Changes: []engine.HandleChange{{Handle: n.received[0].Handle}}}))
	}),
	"Edit": on("q", engine.ActionEdit, func(n *busyNode, g engine.Grant) error {
		return errorOf(g.EditAndUnblock(n.ctx, engine.EditParams{Edits: []engine.Edit{{Sequence: 2, Op: engine.EditRemove}}}))
	}),
	"MayHaveDelayBeyond": on("q", engine.ActionInspect, func(n *busyNode, g engine.Grant) error {
		return errorOf(g.MayHaveDelayBeyond(n.ctx, engine.Counts{Delayed: 1}, time.Hour))
	}),
	"Lookup":        func(n *busyNode) error { return errorOf(n.Lookup(n.ctx, engine.QueueKey{ID: n.queue("q").ID})) },
	"OperatorStats": func(n *busyNode) error { return errorOf(n.OperatorStats(n.ctx, engine.StatsParams{})) },
	"WithArchives":  func(n *busyNode) error { return errorOf(n.WithArchives(n.ctx, home, nil)) },
	"ArchiveSizer":  func(n *busyNode) error { return errorOf(n.NewArchiveSizer(n.ctx)) },
	"RunningMoves":  func(n *busyNode) error { return errorOf(n.Local(n.queue("q")).RunningMoves(n.ctx)) },
	"StoreLocally":  func(n *busyNode) error { return errorOf(n.Local(n.queue("q")).Store(n.ctx, messagesFor("q", "c"))) },
	"ImportNew":     func(n *busyNode) error { return errorOf(n.ImportQueue(n.ctx, nil, &engine.Queue{Name: named("new")})) },
	"ImportChange":  func(n *busyNode) error { return errorOf(n.ImportQueue(n.ctx, n.queue("other"), n.queue("q"))) },
	"GetRecord":     func(n *busyNode) error { return errorOf(counters.Get(n.ctx, n, "key")) },
	"ListRecords":   func(n *busyNode) error { return errorOf(counters.List(n.ctx, n)) },
	"UpdateRecord":  func(n *busyNode) error { return errorOf(counters.Update(n.ctx, n, "key", increment)) },
	"Configure": func(n *busyNode) error {
		return errorOf(n.Local(n.queue("q")).Configure(n.ctx, withTag("key", "value")))
	},
	"ReceiveLocally": func(n *busyNode) error {
		return errorOf(n.Local(n.queue("q")).Receive(n.ctx, engine.ReceiveParams{Queue: n.queue("q").ID, Max: 1}))
	},
	"Publish": func(n *busyNode) error {
		return errorOf(n.Hidden().Publish(n.ctx, engine.PublishParams{Topic: n.queue("other").ID}))
	},
}

// A check that cannot read the store must not pass, and a write that has failed must not look like a success.
func TestOperationFailsIfAnyOfItsStoreCallsFails(t *testing.T) {
	t.Parallel()
	for name, operation := range operations {
		t.Run(name, func(t *testing.T) {
			for call := 1; ; call++ {
				n := newBusyNode(t)
				n.store.failCall(call)

				err := operation(n)

				if n.store.countdown > 0 { // the operation has made fewer calls
					n.check(err)
					return
				}
				if !errors.Is(err, errDown) {
					t.Errorf("after a failure of store call %d, the operation returned %v, want that failure", call, err)
				}
			}
		})
	}
}

func TestSourceIsDeletedOnlyOnceAllItsArchivesKnow(t *testing.T) {
	t.Parallel()
	for call := 1; ; call++ {
		n := newBusyNode(t)
		n.check(n.update("q", withExtra(engine.ExtraPolicy, denyReceive)))
		g := n.open("q", engine.ActionDelete)
		n.store.failCall(call)

		err := g.Delete(n.ctx)

		hasFailed := n.store.countdown == 0
		n.store.failCall(0)
		if _, missing := n.LookupName(n.ctx, g.Name); (missing != nil) != (err == nil) {
			t.Errorf("after a failure of store call %d, Delete returned %v, and the lookup %v", call, err, missing)
		}
		for _, archive := range []string{"archive", "former"} {
			if formers := n.queue(archive).FormerSources; err == nil && (len(formers) != 1 || formers[0].Policy != denyReceive) {
				t.Errorf("after a failure of store call %d, %s has the former sources %+v, want q with its policy", call, archive, formers)
			}
		}
		if !hasFailed {
			return
		}
	}
}
