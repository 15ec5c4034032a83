//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"queues/engine/store"
	"queues/integration/torture/contents"
	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

// archiveTrial is the state of the parts "archive" and "postgres-archive".
type archiveTrial struct {
	*torture
	// cluster has no database in a trial on SQLite, whose only node keeps its data in the directory data.
	cluster
	name   string
	data   string
	client *wire.Client
	queues []*archivedQueue
	// recovered is when the nodes had recovered from the full disk, or zero if it was never full.
	recovered time.Time
}

// archives runs the "archive" part.
func archives(ctx context.Context, t *torture) (err error) {
	a := &archiveTrial{torture: t, name: "archive"}
	defer func() { err = errors.Join(err, a.close()) }()

	a.data = filepath.Join(t.dir, a.name, "data")
	if a.disk, err = newDisk(ctx, filepath.Join(t.dir, a.name), diskSize); err != nil {
		t.skip(a.name, "a full disk", err)
	} else {
		a.data = filepath.Join(a.disk.dir, "data")
	}

	a.nodes = []*node{{}}
	if err := a.start(a.nodes[0]); err != nil {
		return err
	}
	return a.run(ctx)
}

// archivesOverPostgres runs the "postgres-archive" part.
func archivesOverPostgres(ctx context.Context, t *torture) (err error) {
	a := &archiveTrial{torture: t, cluster: cluster{launch: t.startServer}, name: "postgres-archive"}
	defer func() { err = errors.Join(err, a.close()) }()

	if a.disk, err = newDatabaseDisk(ctx); err != nil {
		t.skip(a.name, "a full disk", err)
	}
	if err := a.open(ctx, [][]string{archiveFlags, archiveFlags}); err != nil {
		return err
	}
	return a.run(ctx)
}

// archiveFlags open the admin port, and set the storage limits of the production guide.
var archiveFlags = []string{"--admin=127.0.0.1:0", "--max-queue-bytes=2GiB", "--max-account-bytes=20GiB"}

// start starts a node that is new or dead, and waits until it serves.
func (a *archiveTrial) start(n *node) error {
	if a.primary != nil {
		return a.startNode(n)
	}

	s, err := a.startServer(a.data, nil, archiveFlags...)
	if err != nil {
		return err
	}
	n.server = s
	return n.Await()
}

func (a *archiveTrial) run(ctx context.Context) error {
	a.client = wire.New()
	a.client.Use(a.urls(nil)...)
	for _, suffix := range []string{"", ".fifo"} {
		q, err := createArchivedQueue(ctx, a.client, suffix)
		if err != nil {
			return err
		}
		a.queues = append(a.queues, q)
	}

	var consumers, senders sync.WaitGroup
	defer consumers.Wait()
	defer senders.Wait()
	consuming, stopConsumers := context.WithCancel(ctx)
	defer stopConsumers()
	sending, stopSenders := context.WithCancel(ctx)
	defer stopSenders()
	for _, q := range a.queues {
		for i := range archiveClients {
			senders.Go(func() { q.send(ctx, sending.Done(), i) })
			consumers.Go(func() { q.consume(consuming, i) })
		}
	}

	if err := a.injectFaults(ctx); err != nil {
		return err
	}
	stopSenders()
	senders.Wait()

	for _, q := range a.queues {
		if err := a.replayAll(ctx, q); err != nil {
			return fmt.Errorf("%s: %w", q.name, err)
		}
	}
	stopConsumers()
	consumers.Wait()

	found, err := a.stopAndRead(ctx)
	if err != nil {
		return err
	}
	for _, q := range a.queues {
		a.checkAccounts(q, found)
	}
	return ctx.Err()
}

// injectFaults kills nodes and the database, and stalls its standby. It fills the disk early, because that empties the archives on SQLite.
func (a *archiveTrial) injectFaults(ctx context.Context) error {
	kills := a.Kills
	setDefault(&kills, 60, 8, a.Short)

	for i := range kills {
		if err := a.awaitDeletes(ctx); err != nil {
			return err
		}
		if i == kills/4 && a.disk != nil {
			if err := a.fillDisk(ctx); err != nil {
				return err
			}
		}

		var err error
		if a.primary != nil && i%4 == 3 {
			err = errors.Join(a.primary.Kill(), a.primary.Start(ctx))
		} else {
			n := a.nodes[a.random.IntN(len(a.nodes))]
			n.Kill()
			err = a.start(n)
		}
		if err != nil {
			return err
		}
		a.client.Use(a.urls(nil)...)
	}

	a.reportf("%s: %d kills", a.name, kills)
	if a.primary != nil {
		if err := a.stallStandby(ctx); err != nil {
			return err
		}
	}
	return a.awaitDeletes(ctx)
}

// stallStandby adds a synchronous standby, and blocks it several times for longer than a delete waits for a lock.
func (a *archiveTrial) stallStandby(ctx context.Context) error {
	var stalls int
	setDefault(&stalls, 6, 2, a.Short)
	if err := a.addStandby(ctx); err != nil {
		return err
	}

	for range stalls {
		if err := a.awaitDeletes(ctx); err != nil {
			return err
		}

		a.replication.Blackhole()
		err := pause(ctx, store.LockTimeout+time.Duration(500+a.random.IntN(8000))*time.Millisecond)
		a.replication.Heal()
		if err != nil {
			return err
		}
	}

	a.reportf("%s: the standby stalled %d times", a.name, stalls)
	return nil
}

// awaitDeletes waits until consumers have deleted more messages from every queue, and then for a random moment.
func (a *archiveTrial) awaitDeletes(ctx context.Context) error {
	const more = 50
	for _, q := range a.queues {
		enough := q.deletes.Load() + more
		if !eventually(ctx, func() bool { return q.deletes.Load() >= enough }) {
			return errors.Join(fmt.Errorf("fewer than %d deletes from %s succeeded within %v", more, q.name, recoveryLimit), a.checkAlive(nil))
		}
	}
	return pause(ctx, time.Duration(a.random.IntN(500))*time.Millisecond)
}

// fillDisk keeps the disk full until sends are refused, and for some time afterwards.
func (a *archiveTrial) fillDisk(ctx context.Context) error {
	// Large messages that nobody consumes use up the space that the store has set aside.
	ballast := wire.QueueURL("ballast")
	if err := a.call(ctx, "CreateQueue", wire.Args{"QueueName": "ballast"}); err != nil {
		return err
	}

	filler, err := startDiskFiller(ctx, a.disk.dir, a.Seed)
	if err != nil {
		return err
	}

	filler.mode.Store(takesAll)
	isFull := eventually(ctx, func() bool {
		res := a.client.Call(ctx, "SendMessage", wire.Args{"QueueUrl": ballast, "MessageBody": load.Incompressible()})
		return res.Status == http.StatusServiceUnavailable
	})
	err = pause(ctx, 2*time.Second)
	if err := errors.Join(err, filler.end(), os.Remove(filler.file.Name()), a.disk.sync()); err != nil {
		return err
	}
	if !isFull {
		return errors.New("no send was refused on a full disk")
	}

	// PostgreSQL gives up if its recovery from a panic finds no room either.
	if a.primary != nil && a.primary.Await(ctx, "select true") != nil {
		if err := errors.Join(a.primary.Kill(), a.primary.Start(ctx)); err != nil {
			return err
		}
	}

	a.reportf("%s: the disk was full once", a.name)
	err = errors.Join(
		a.call(ctx, "SendMessage", wire.Args{"QueueUrl": ballast, "MessageBody": "there is room again"}),
		a.call(ctx, "DeleteQueue", wire.Args{"QueueUrl": ballast}),
		a.awaitDeletes(ctx),
		pause(ctx, 2*time.Second), // a node tries a failed archive again after a second
	)
	a.recovered = time.Now()
	return err
}

// call repeats a call until it succeeds, because a node may still have a connection that a fault has broken.
func (a *archiveTrial) call(ctx context.Context, action string, in wire.Args) error {
	var res wire.Response
	if !eventually(ctx, func() bool {
		res = a.client.Call(ctx, action, in)
		return res.Outcome == history.Done
	}) {
		return fmt.Errorf("%s: status %d %s", action, res.Status, res.Message)
	}
	return nil
}

// stopAndRead stops the nodes, and reads the store.
func (a *archiveTrial) stopAndRead(ctx context.Context) (contents.Found, error) {
	for _, n := range a.nodes {
		if err := n.Stop(); err != nil {
			return contents.Found{}, err
		}
	}
	if a.primary == nil {
		return a.contentsOf(ctx, a.data)
	}

	if err := a.scan(a.primary.Dir()); err != nil {
		a.violated("%s: %v", a.name, err)
	}
	found, err := a.keys.OfDatabase(ctx, a.primary.URL(), clusterSchema)
	a.tally(found) // what was read before an error counts too
	return found, err
}
