//go:build postgres

package postgres

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
	"queues/engine/store/postgres/pgtest"
	"queues/engine/store/storetest"
)

// tryRaise sets the queue's minimum number of partitions and returns the resulting number.
func (p *peer) tryRaise(q *engine.Queue, partitions int) (int, error) {
	updated, err := p.UpdateQueue(p.t.Context(), engine.UpdateQueueParams{
		Queue: q.ID,
		Change: func(q *engine.Queue) error {
			q.Tags = map[string]string{engine.TagPartitions: strconv.Itoa(partitions)}
			return nil
		},
	})
	if err != nil {
		return 0, err
	}
	return updated.Partitions(), nil
}

func (p *peer) raise(q *engine.Queue, partitions int) {
	p.t.Helper()
	if got, err := p.tryRaise(q, partitions); got != partitions {
		p.t.Fatalf("UpdateQueue returned %d partitions and %v, want %d", got, err, partitions)
	}
}

// takeAll receives one message after another until none is left, and returns their bodies.
func (p *peer) takeAll(q *engine.Queue) (bodies []string) {
	p.t.Helper()
	for {
		r, err := p.Receive(p.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})
		p.wantOK(err)
		if len(r.Messages) == 0 {
			return bodies
		}
		bodies = append(bodies, r.Messages[0].Body)
	}
}

func TestPartitionsHideNoMessage(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	sender := startPeer(t, o)
	listener := startPeer(t, o)
	q := sender.create("q")
	deaf := startPeer(t, o)
	deaf.silence() // it has not heard of the raise
	sender.raise(q, engine.MaxPartitions)

	used := map[int]bool{}
	for i := range engine.MaxPartitions {
		sender.wantOK(sender.trySend(q, "m"))
		d := []*peer{deaf, listener, sender}[i%3].takeOnly(q, "m")
		used[rules.PartitionOf(d.Sequence)] = true
		sender.wantOK(deaf.tryDelete(q, d))
	}
	if len(used) != engine.MaxPartitions {
		t.Errorf("the messages went to %d partitions, want %d", len(used), engine.MaxPartitions)
	}

	waiting := listener.poll(q)
	sender.wantOK(sender.trySend(q, "m"))
	sender.wantOK(<-waiting)
}

func TestCorruptPartitionStopsTheSendsToAll(t *testing.T) {
	t.Parallel()
	for name, meetDamage := range map[string]func(*manualNode, *store.Entry){
		"a receive": func(b *manualNode, q *store.Entry) {
			_, _ = b.Receive(b.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})
		},
		"a send": func(b *manualNode, q *store.Entry) {
			for range q.Partitions() {
				_, _ = b.Send(b.t.Context(), oneMessageTo(q))
			}
		},
	} {
		b := newManualNode(t)
		q := b.create("q", func(p *engine.CreateQueueParams) { p.Tags = map[string]string{engine.TagPartitions: "2"} })
		b.sql.do("update states set data = '' where queue = $1", q.Number.Partition(1))

		meetDamage(b, q)
		for range 2 {
			if _, err := b.Send(t.Context(), oneMessageTo(q)); !errors.Is(err, rules.ErrState) {
				t.Errorf("after %s has met the damage, a send gets %v; want ErrState", name, err)
			}
		}
	}
}

func oneMessageTo(q *store.Entry) engine.SendParams {
	return engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: engine.Message{Body: "m"}}}}
}

// A message in flight must not make its partition seem older than the others.
func TestPartitionsTakeTurnsByAge(t *testing.T) {
	t.Parallel()
	p := startPeer(t, peerOptions(t))
	q := p.create("q")
	p.sendAndReceive(q, "held")

	const messages = 30
	const partitions = 3
	p.raise(q, partitions)
	for i := range messages {
		p.wantOK(p.trySend(q, strconv.Itoa(i)))
	}
	if got, err := p.tryRaise(q, 1); got != partitions {
		t.Errorf("a lower tag leaves %d partitions and %v, want %d", got, err, partitions)
	}

	got := p.takeAll(q)
	for i := range messages {
		if place := slices.Index(got, strconv.Itoa(i)); place < 0 || place > i+partitions {
			t.Fatalf("received %v, want message %d at index %d or earlier", got, i, i+partitions)
		}
	}
}

// The backlog is older than all that the new partitions have.
func TestNoisyBacklogBlocksNoOtherPartition(t *testing.T) {
	t.Parallel()
	p := startPeer(t, peerOptions(t))
	q := p.create("q")
	send := func(group string, count int) {
		m := engine.NewMessage{Message: engine.Message{Body: group, Group: group}}
		_, err := p.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: slices.Repeat([]engine.NewMessage{m}, count)})
		p.wantOK(err)
	}

	const inFlight = 30
	const backlog = 10
	const partitions = 3
	send("noisy", inFlight+backlog)
	_, err := p.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: inFlight})
	p.wantOK(err)
	p.raise(q, partitions)
	for range partitions {
		send("quiet", 1)
	}

	got := p.takeAll(q)
	if len(got) != backlog+partitions || slices.Contains(got[partitions:], "quiet") {
		t.Errorf("received %v, want the quiet ones first", got)
	}
}

// Under a clock that stands still, only the barrier tells the second node of the first one's IDs.
func TestPartitionsAssignNoLowerIDAfterABarrier(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	o.Clock = storetest.NewManualClock(time.Time{})
	a := startPeer(t, o)
	q := a.create("q")
	a.raise(q, 2)
	b := startPeer(t, o)

	for range 4 { // the last goes to the first partition, and b begins with the second
		a.wantOK(a.trySend(q, "before"))
	}
	page, err := a.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Newest: true, Limit: 1, Barrier: true})
	a.wantOK(err)

	b.wantOK(b.trySend(q, "after"))
	page, err = a.Peek(t.Context(), engine.PeekParams{Queue: q.ID, After: page.Messages[0].Sequence, Limit: 10})
	if len(page.Messages) != 1 {
		t.Errorf("Peek returned %d later messages and %v, want one", len(page.Messages), err)
	}
}

func TestLockedPartitionBlocksNoClaimedMessage(t *testing.T) {
	t.Parallel()
	p := startPeer(t, peerOptions(t))
	q := p.create("q")
	p.raise(q, 2)
	p.wantOK(errors.Join(p.trySend(q, "free"), p.trySend(q, "locked"))) // the second goes to the first partition
	p.session(p.o.URL, fmt.Sprintf("select pg_advisory_lock(%d)", p.driver.lockKey(p.driver.store.Registry().ByID(q.ID).Number)))
	start := time.Now()
	p.takeOnly(q, "free")
	if took := time.Since(start); took >= store.LockTimeout {
		t.Errorf("the receive took %v, want less than %v", took, store.LockTimeout)
	}
}

// Other receives may have left the partition's messages to the one that has failed, and wait now.
func TestFailedReceiveFromAPartitionWakesAnother(t *testing.T) {
	t.Parallel()
	var woken atomic.Int64
	o := peerOptions(t)
	o.MinPartitions = 2
	o.Report = func(reports []engine.Report) {
		for _, r := range reports {
			woken.Add(int64(r.Ready))
		}
	}
	b := openManualNode(t, o)
	q := b.create("q")
	b.wantOK(errors.Join(sendOne(t, b, q), sendOne(t, b, q))) // the second goes to the first partition
	b.sql.do("select pg_advisory_lock($1)", b.driver.lockKey(q.Number))

	before := woken.Load()
	r, err := b.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 10})
	b.wantOK(err)
	if len(r.Messages) != 1 || !r.More {
		t.Errorf("Receive returned %d messages and More %t, want the one of the free partition, and more", len(r.Messages), r.More)
	}
	if woken.Load() == before {
		t.Error("no receive was woken")
	}
}

// More makes the engine wake the next receive that waits.
func TestReceiveReportsMoreAfterUnannouncedPartitionIncrease(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	o.NoListen = true // or the raise would wait for the deaf node
	sender := startPeer(t, o)
	q := sender.create("q")
	deaf := startPeer(t, o)
	deaf.silence()
	sender.raise(q, 2)
	sender.wantOK(errors.Join(sender.trySend(q, "m"), sender.trySend(q, "m"))) // one to each partition

	r, err := deaf.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 10})
	deaf.wantOK(err)
	if len(r.Messages) != 1 || !r.More {
		t.Errorf("Receive returned %d messages and More %t, want the one of the first partition, and more", len(r.Messages), r.More)
	}
	deaf.takeOnly(q, "m")
}

// In each case one node raises and sends, while another does something else to the queue.
func TestPartitionIncreaseDuringOtherCalls(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	a := startPeer(t, o)
	b := startPeer(t, o)
	ctx := t.Context()

	race := func(name string, other func(*engine.Queue) error) (*engine.Queue, error) {
		q := a.create(name)
		a.raise(q, 2)
		for range 4 {
			a.wantOK(a.trySend(q, "before"))
		}

		var raising sync.WaitGroup
		var err error
		raising.Go(func() {
			for partitions := 3; partitions <= 6 && err == nil; partitions++ {
				_, err = a.tryRaise(q, partitions)
				err = errors.Join(err, a.trySend(q, "during"))
			}
		})

		otherErr := other(q)
		raising.Wait()
		b.wantOK(otherErr)
		return q, err
	}

	for round := range 10 {
		q, err := race(fmt.Sprint("purged", round), func(q *engine.Queue) error { return b.PurgeQueue(ctx, engine.PurgeQueueParams{Queue: q.ID}) })
		a.wantOK(errors.Join(err, a.trySend(q, "after")))
		if got := b.takeAll(q); slices.Contains(got, "before") || !slices.Contains(got, "after") {
			t.Errorf("a purge has left %v, want the message sent after the purge and none from before it", got)
		}

		_, err = race(fmt.Sprint("deleted", round), func(q *engine.Queue) error { return b.DeleteQueue(ctx, engine.DeleteQueueParams{Queue: q.ID}) })
		if err != nil {
			wantError(t, err, engine.QueueNotFound, "")
		}

		target := a.create(fmt.Sprint("target", round))
		q, err = race(fmt.Sprint("moved", round), func(q *engine.Queue) error {
			_, err := b.StartMove(ctx, engine.StartMoveParams{Source: q.ID, Target: &target.Name})
			return err
		})
		a.wantOK(err)
		polltest.Until(a.t, "the task has ended", func() bool {
			tasks, err := a.ListMoves(ctx, engine.ListMovesParams{Source: q.ID, Limit: 1})
			return err == nil && tasks[0].Status == engine.MoveCompleted
		})
		if left, moved := b.takeAll(q), b.takeAll(target); slices.Contains(left, "before") || len(left)+len(moved) != 8 {
			t.Errorf("a task has moved %v and left %v, want 8 messages in all, and none left from before the task", moved, left)
		}
	}
	a.wantOK(Check(ctx, o)) // it finds the rows of a partition without a queue
}

func TestFailoverLosesPartitionIncrease(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	network := networkTo(t, server)
	p := startPeer(t, Options{URL: pgtest.URLOf(network.Addr())})
	q := p.create("q")
	failOver := laggingStandby(t, server, network)
	p.awaitReady()

	p.raise(q, 4)
	var lost []engine.Delivery
	for range 4 {
		lost = append(lost, p.sendAndReceive(q, "lost"))
	}
	p.wantOK(p.driver.withConn(t.Context(), p.driver.verifyDatabase)) // as the next heartbeat would

	failOver()
	polltest.Until(p.t, "the node has noticed", func() bool { return p.driver.timeline.renewed.Load() != 0 })
	p.awaitReady()

	for _, partitions := range []int{1, 4} {
		p.raise(q, partitions)
		var held []engine.Delivery
		for range 4 {
			held = append(held, p.sendAndReceive(q, "new"))
		}
		for _, d := range lost {
			wantError(t, p.tryDelete(q, d), engine.MessageGone, "")
		}
		for _, d := range held {
			p.wantOK(p.tryDelete(q, d))
		}
	}
}
