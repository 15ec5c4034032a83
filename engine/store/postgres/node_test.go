//go:build postgres

package postgres

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/store/postgres/pgtest"
)

// wakeTimes returns the sorted delays between the response to a send and that
// of the waiting receive.
func wakeTimes(from, to *peer, q *engine.Queue, n int) (times []time.Duration) {
	for range n {
		done := to.poll(q)
		from.put(q, 0)
		sent := time.Now()
		to.wantOK(<-done)
		times = append(times, time.Since(sent))
	}
	slices.Sort(times)
	return times
}

// Woken by the heartbeat, all but the first would take a second. So a few quick ones are proof
// enough, and a busy machine may delay the rest.
func TestNodeWakesWithin50ms(t *testing.T) {
	o := peerOptions(t)
	a := startPeer(t, o)
	q := a.create("q")
	b := startPeer(t, o)
	if times := wakeTimes(a, b, q, 30); times[5] > 50*time.Millisecond {
		t.Errorf("polls woke after %v, want the sixth fastest within 50ms", times)
	}
	pgtest.Exec(t, o.URL, "select pg_terminate_backend(pid) from pg_stat_activity where query = 'listen "+a.driver.node.channel()+"'")
	if times := wakeTimes(a, b, q, 30); times[5] > 50*time.Millisecond {
		t.Errorf("after the loss of the listening connections, polls woke after %v; want the sixth fastest within 50ms", times)
	}
}

func TestNodeWakesWithoutNotifications(t *testing.T) {
	t.Parallel()
	for name, noListen := range map[string]bool{"NoListen": true, "SenderDies": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := peerOptions(t)
			o.NoListen = noListen
			a := startPeer(t, o)
			b := startPeer(t, o)
			if !noListen {
				a.silence()
			}

			now := a.create("now")
			later := a.create("later")
			gone := a.create("gone")
			sent := b.poll(now)
			due := b.poll(later)
			deleted := b.poll(gone)

			a.put(now, 0)
			a.put(later, 2*time.Second)
			a.wantOK(a.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: gone.ID}))

			b.wantOK(errors.Join(<-sent, <-due))
			if err := <-deleted; engine.ErrorCode(err) != engine.QueueNotFound {
				t.Errorf("a receive on a deleted queue got %v, want QueueNotFound", err)
			}
		})
	}
}

func TestNodeSeesChangesWithoutListening(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	o.NoListen = true
	a := startPeer(t, o)
	q := a.create("q")
	b := startPeer(t, o)
	res, err := b.Stats(t.Context(), engine.StatsParams{})
	b.wantOK(err)
	changed := b.Changed(res.Revision)

	_, err = a.UpdateQueue(t.Context(), engine.UpdateQueueParams{
		Queue: q.ID,
		Change: func(q *engine.Queue) error {
			q.Paused = true
			return nil
		},
	})
	a.wantOK(err)

	polltest.Until(b.t, "the settings are known", func() bool { return b.driver.store.Registry().ByID(q.ID).Paused })
	select {
	case <-changed:
	case <-time.After(30 * time.Second):
		t.Error("Changed did not signal within 30s")
	}
}

func TestNodeNoticesThatNothingIsDelivered(t *testing.T) {
	t.Parallel()
	p := startPeer(t, peerOptions(t))
	p.silence()
	l := &listener{node: p.driver.node}
	l.open(t.Context())
	defer l.close()
	p.wantOK(l.exec(t.Context(), "unlisten *"))
	if err := l.listen(t.Context()); !errors.Is(err, errNoDelivery) {
		t.Errorf("listen() = %v, want errNoDelivery", err)
	}
}

func TestNodeNotifiesSparingly(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	a := startPeer(t, o)
	q := a.create("q")
	spy := a.session(o.URL, "listen "+a.driver.node.channel())

	load := func() (notifications, most int) {
		began := time.Now()
		for range 200 {
			a.put(q, 0)
		}
		pgtest.Exec(t, o.URL, "notify "+a.driver.node.channel()+", 'the end'")
		for most = int(time.Since(began)/(10*time.Millisecond)) + 2; ; {
			n, err := spy.WaitForNotification(t.Context())
			a.wantOK(err)
			if b, ok := decodeNotification(a.Secret(), n.Payload); !ok {
				return notifications, most
			} else if b.from == a.driver.node.id && len(b.reports) > 0 {
				notifications++
			}
		}
	}

	if n, _ := load(); n > 0 {
		t.Errorf("a lone node sent %d notifications, want none", n)
	}

	startPeer(t, o)
	polltest.Until(a.t, "the second node is known", func() bool { return a.Nodes() == 2 })
	if n, most := load(); n == 0 || n > most {
		t.Errorf("one of two sent %d notifications, want 1 to %d", n, most)
	}
}

func TestNodesComeAndGo(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	o.Version = "old"
	a := startPeer(t, o)
	leaves := startPeer(t, o)
	o.Version = "new"
	dies := startPeer(t, o)
	polltest.Until(a.t, "all are known", func() bool { return maps.Equal(a.Status().Nodes, map[string]int{"old": 2, "new": 1}) })

	wantTakeOver := func(nodes int) {
		polltest.Until(a.t, "one has gone", func() bool { return a.Nodes() == nodes && len(a.engine.Orphans()) > 0 })
		<-a.engine.Orphans()
	}

	a.wantOK(leaves.Close())
	wantTakeOver(2)

	dies.silence()
	pgtest.Exec(t, o.URL, "update "+o.Schema+".nodes set expires = expires - interval '15s' where version = 'new'")
	wantTakeOver(1)
}

func TestNodeKeepsItsReceivesWhileTheDatabaseIsAway(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	proxy, err := pgtest.NewProxy(server.Addr())
	a := startPeer(t, Options{URL: server.URL()})
	a.wantOK(err)
	t.Cleanup(func() { proxy.Close() })
	b := startPeer(t, Options{URL: pgtest.URLOf(proxy.Addr())})
	q := a.create("q")
	done := b.poll(q)

	proxy.Cut()
	a.put(q, 0)
	b.o.Report([]engine.Report{{Queue: q.ID, Ready: 1}}) // it looks in vain
	for range 2 {
		if _, err := b.Counts(t.Context(), q.ID); err == nil {
			t.Fatal("Counts succeeded during the outage, want an error")
		}
	}

	proxy.Heal()
	b.wantOK(<-done)
}
