//go:build linux

package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// environmentFault is an external fault that hits a running server.
type environmentFault struct {
	name string
	// begin starts the fault and returns a function that ends it, or nil if it
	// does not last.
	begin func(context.Context, *environmentTrial) (end func() error, err error)
	// lasts is the duration, or its maximum if random is set.
	lasts  time.Duration
	random bool
	// onDisk is true if the fault needs our own disk.
	onDisk bool
	// stalls means that the fault prevents writes, suspends that it prevents liveness responses, and blocksExit
	// that it prevents the process from exiting.
	stalls     bool
	suspends   bool
	blocksExit bool
}

// outage is long enough to see whether readiness reports it.
const outage = detectionDeadline + time.Second

// environmentFaults returns all environment faults, including entries that inject nothing.
func environmentFaults() []environmentFault {
	soon := environmentFault{name: "ended soon", begin: nothing, lasts: 2 * time.Second, random: true}
	return []environmentFault{
		soon, soon,
		{name: "nothing else", begin: nothing, lasts: outage},
		{name: "the process is stopped", begin: suspend, lasts: outage, stalls: true, suspends: true, blocksExit: true},
		{name: "the disk hangs", begin: freeze, lasts: outage, onDisk: true, stalls: true, blocksExit: true},
		{name: "the disk is full", begin: fill, lasts: outage, onDisk: true},
		{name: "another process locks the data", begin: lockData, lasts: outage, stalls: true},
		{name: "idle connections take all descriptors", begin: idle, lasts: outage},
	}
}

func nothing(context.Context, *environmentTrial) (func() error, error) { return nil, nil }

func suspend(_ context.Context, s *environmentTrial) (func() error, error) {
	process := s.server
	return func() error { return ignoreEnded(process.Signal(syscall.SIGCONT)) }, ignoreEnded(process.Signal(syscall.SIGSTOP))
}

// ignoreEnded ignores the error of a process that has exited. The exit is
// noticed elsewhere.
func ignoreEnded(err error) error {
	if errors.Is(err, os.ErrProcessDone) {
		return nil
	}
	return err
}

func freeze(_ context.Context, s *environmentTrial) (func() error, error) {
	return s.disk.thaw, s.disk.freeze()
}

// toRemove is how many messages there should be when the disk is filled.
const toRemove = 1000

// fill waits until there are messages to remove, then lets the filler keep
// the disk full.
func fill(ctx context.Context, s *environmentTrial) (func() error, error) {
	s.filler.mode.Store(takesNothing)
	s.monitor.await(ctx, 4*time.Second, func(r *timeline) bool { return len(r.sent) >= toRemove })
	s.filler.mode.Store(takesAll)
	s.full.Store(true)
	return func() error {
		s.full.Store(false)
		s.filler.mode.Store(takesIntermittently)
		return nil
	}, nil
}

// writeLock is the byte offset of SQLite's write lock in the -shm file.
const writeLock = 120

// lockData takes SQLite's write lock, as another process could, and returns a function that releases it.
func lockData(_ context.Context, s *environmentTrial) (func() error, error) {
	file, err := os.OpenFile(filepath.Join(s.data, "queues.db-shm"), os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	// Closing the file releases the lock.
	return file.Close, unix.FcntlFlock(file.Fd(), unix.F_OFD_SETLKW, &unix.Flock_t{Type: unix.F_WRLCK, Start: writeLock, Len: 1})
}

const (
	// idleConnections exceeds the server's limit of open files.
	idleConnections = 1000
	// idleClients open them, within idleSoon or not at all.
	idleClients = 20
	idleSoon    = 3 * time.Second
)

// idle opens more idle connections than the server has file descriptors, and returns a function that
// closes them.
func idle(ctx context.Context, s *environmentTrial) (func() error, error) {
	ctx, cancel := context.WithTimeout(ctx, idleSoon)
	defer cancel()

	var group sync.WaitGroup
	var all [idleClients][]net.Conn
	for i := range all {
		group.Go(func() {
			for range idleConnections / idleClients {
				c, err := s.server.dial(ctx)
				if err != nil {
					return // a server that is gone shows
				}
				all[i] = append(all[i], c)
			}
		})
	}
	group.Wait()

	return func() error {
		_ = closeAll(slices.Concat(all[:]...)) // most are closed from the other side
		return nil
	}, nil
}

// deck returns each of its cards once, in random order, and then all again.
type deck[T any] struct {
	random *rand.Rand
	all    []T
	left   []T
}

func (d *deck[T]) draw() T {
	if len(d.left) == 0 {
		d.left = slices.Clone(d.all)
		d.random.Shuffle(len(d.left), func(i, j int) { d.left[i], d.left[j] = d.left[j], d.left[i] })
	}
	card := d.left[0]
	d.left = d.left[1:]
	return card
}
