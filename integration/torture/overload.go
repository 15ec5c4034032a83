//go:build linux

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

// overload is the state of one attack in the "overload" part.
type overload struct {
	*torture
	data   string
	server *server
	probe  *probeClient
	client *wire.Client

	mu   sync.Mutex
	peak usage
	// scrapes counts the successful scrapes of the server's metrics.
	scrapes int
}

// attack is a pattern of abusive traffic, with the resource limits that the server must stay within.
type attack struct {
	name string
	// args are flags of the server, for limits that are soon reached.
	args []string
	// env has additional environment variables of the server.
	env []string
	// memory and log bound the resident memory and the write-ahead log, in
	// bytes.
	memory int64
	log    int64
	// tlsMemory is the additional resident memory that is allowed with TLS, in bytes.
	tlsMemory int64
	run       func(context.Context, *overload) error
}

// walBound is the WAL's maximum size in bytes: the 64 MiB at which the writer
// resets it, plus the writes in the meantime.
const walBound = 80 << 20

// withBudget returns the memory allowed to a server with the given request
// budget: twice the budget plus 256 MiB, which is the GC's limit, plus the
// non-heap memory of SQLite and the program.
func withBudget(bytes int64) int64 { return 2*bytes + 256<<20 + 128e6 }

var attacks = []attack{
	{name: "slow clients", args: nil, memory: 300e6, log: walBound, run: slowClients},
	{
		name:   "clients that never read",
		args:   []string{"--max-request-memory=128MiB"},
		memory: withBudget(128 << 20),
		log:    walBound,
		run:    neverRead,
	},
	{
		name:   "the largest messages",
		args:   []string{"--max-request-memory=256MiB"},
		memory: withBudget(256 << 20),
		log:    walBound,
		run:    largestMessages,
	},
	{
		name:      "waiting receives",
		args:      []string{"--max-connections=" + fmt.Sprint(pollCount+100)},
		memory:    pollCount*40<<10 + 100e6,
		tlsMemory: pollCount * 24 << 10,
		log:       walBound,
		run:       manyLongPolls,
	},
	{
		name:   "connections",
		args:   []string{"--max-connections=" + fmt.Sprint(connLimit)},
		memory: 200e6,
		log:    walBound,
		run:    excessConnections,
	},
	workersAttack(1000, chartConnections),
	workersAttack(3900, chartConnections),
	workersAttack(3000, 2048),
}

// overloading runs the "overload" part.
func overloading(ctx context.Context, t *torture) error {
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: needFiles, Max: needFiles}); err != nil {
		var limit unix.Rlimit
		if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil || limit.Cur < needFiles {
			return fmt.Errorf("the part overload needs %d open files (ulimit -n)", needFiles)
		}
	}

	var tlsArgs []string
	if t.TLS {
		var err error
		if tlsArgs, err = trustNewCertificate(t.dir); err != nil {
			return err
		}
	}

	for i, a := range attacks {
		if t.TLS {
			a.args = slices.Concat(a.args, tlsArgs)
			a.memory += a.tlsMemory
		}
		if !strings.Contains(a.name, t.Attack) {
			continue
		}
		if err := t.attack(ctx, a, filepath.Join(t.dir, fmt.Sprintf("overload-%d", i+1))); err != nil {
			return fmt.Errorf("%s: %w", a.name, err)
		}
	}
	return nil
}

// needFiles is how many files this program and the server open at most. The server reserves a quarter
// of its limit for outgoing connections.
const needFiles = pollCount * 9 / 5

// attack runs one attack against a new server, and checks its resource use and the latency of a
// well-behaved client.
func (t *torture) attack(ctx context.Context, a attack, data string) (err error) {
	o := &overload{torture: t, data: data, client: wire.New()}
	if o.server, err = startServer(t.server, data, a.env, append([]string{"--admin=localhost:0"}, a.args...)...); err != nil {
		return err
	}
	defer func() { o.server.Kill() }()
	if err := o.server.Await(); err != nil {
		return err
	}
	o.client.Use(o.server.URL())

	if o.probe, err = newProbeClient(ctx, o.server.URL()); err != nil {
		return err
	}
	disk, err := startDiskProbe(ctx, t.dir)
	if err != nil {
		return err
	}

	watching, stop := context.WithCancel(ctx)
	var watch sync.WaitGroup
	watch.Go(func() { o.watch(watching) })

	o.probe.work(ctx)
	err = a.run(ctx, o)

	if honest := o.probe.end(); honest != nil {
		t.violated("overload: %s: a well-behaved client: %v", a.name, honest)
	}
	syncs, diskErr := disk.end()
	err = errors.Join(err, diskErr)
	stop()
	watch.Wait()
	o.sampleUsage(ctx)
	o.client.Use("")

	select {
	case <-o.server.Done():
		t.violated("overload: %s: the server exited unexpectedly: %v\n%s", a.name, o.server.Err(), o.server.Log())
		return nil
	default:
	}
	if err != nil {
		return err
	}

	t.reportf("overload: %s: peak memory %.1f MB of %.0f, WAL %.1f MB, %d descriptors, %d goroutines",
		a.name, mega(o.peak.resident), mega(a.memory), mega(o.peak.log), o.peak.files, o.peak.goroutines)
	t.reportf("overload: %s: %v; the limit is %v, given page syncs with %v", a.name, o.probe, latencyLimit(syncs.quantile(1)).Round(time.Millisecond), syncs)

	if wrong := checkLatencies(o.probe.took, syncs); wrong != "" {
		t.violated("overload: %s: a well-behaved client: %s", a.name, wrong)
	}
	if o.scrapes == 0 {
		t.violated("overload: %s: the server's resource usage could not be measured", a.name)
	}
	if o.peak.resident > a.memory {
		t.violated("overload: %s: the memory reached %.1f MB, more than %.1f", a.name, mega(o.peak.resident), mega(a.memory))
	}
	if o.peak.log > a.log {
		t.violated("overload: %s: the write-ahead log reached %.1f MB", a.name, mega(o.peak.log))
	}

	if err := o.server.Stop(); err != nil {
		t.violated("overload: %s: %v", a.name, err)
	}
	return nil
}

// watch records peak usage until the context ends.
func (o *overload) watch(ctx context.Context) {
	// A short attack needs frequent scrapes of /metrics. In a long attack, their garbage would inflate
	// the memory that is being measured, so the interval grows.
	start := time.Now()
	var scraped time.Time
	for ; ctx.Err() == nil; _ = pause(ctx, 50*time.Millisecond) {
		if time.Since(scraped) >= time.Since(start)/4 {
			scraped = time.Now()
			o.sampleUsage(ctx)
		} else if u, err := o.server.processUsage(o.data); err == nil {
			o.record(u)
		}
	}
}

// sampleUsage samples the server's resource use and updates the peaks.
func (o *overload) sampleUsage(ctx context.Context) {
	u, err := o.server.usage(ctx, o.data)
	if err != nil {
		return // the server has ended, which shows, or is too busy for this
	}
	o.record(u)
}

// record adds a sample to the peak values.
func (o *overload) record(u usage) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if u.goroutines > 0 { // only a successful scrape has this figure
		o.scrapes++
	}

	m := &o.peak
	m.resident = max(m.resident, u.resident)
	m.log = max(m.log, u.log)
	m.files = max(m.files, u.files)
	m.reserved = max(m.reserved, u.reserved)
	m.goroutines = max(m.goroutines, u.goroutines)
	m.connections = max(m.connections, u.connections)
}

// create makes a queue.
func (o *overload) create(ctx context.Context, queue string) error {
	if a := o.client.Call(ctx, "CreateQueue", wire.Args{"QueueName": queue}); a.Outcome != history.Done {
		return fmt.Errorf("cannot create %s: status %d %s %s", queue, a.Status, a.Code, a.Message)
	}
	return nil
}

// request returns a raw HTTP request for an SQS action in the JSON protocol.
func request(action, body string) string {
	return fmt.Sprintf("POST / HTTP/1.1\r\nHost: queues\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.%s\r\nContent-Length: %d\r\n\r\n%s",
		action, len(body), body)
}

// countClosed reads and discards from the connections, and returns how many the server closes within the given
// time.
func countClosed(all []net.Conn, within time.Duration) int {
	var group sync.WaitGroup
	var mu sync.Mutex
	n := 0
	for _, c := range all {
		group.Go(func() {
			_ = c.SetReadDeadline(time.Now().Add(within)) // fails only if it is closed
			_, err := io.Copy(io.Discard, bufio.NewReader(c))
			if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
				return
			}

			mu.Lock()
			defer mu.Unlock()
			n++
		})
	}

	group.Wait()
	return n
}
