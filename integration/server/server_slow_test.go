//go:build slow

package server_test

import (
	"context"
	"database/sql"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"queues/cmd/queues/server"
	"queues/engine/base/polltest"
	"queues/engine/base/seedtest"
	"queues/integration/internal/testserver"
)

// A backup taken under load restores to a consistent store with the messages of that moment.
func TestBackupUnderLoad(t *testing.T) {
	t.Parallel()
	random := seedtest.New(t)
	p := startBinary(t, serveArgs(t.TempDir())...)
	e := newEnv(t, p.testServer(), wireJSON)
	e.createNamed(t, loadQueue, attrs{"VisibilityTimeout": fmt.Sprint(loadTimeout)})
	still := e.createNamed(t, "still", nil)
	e.sendBatch(t, still, "0", "1", "2")
	fifo := e.createNamed(t, "still.fifo", attrs{"FifoQueue": "true"})
	e.put(t, fifo, "g-1", "g-2", "h-1", "g-3")

	l := newRecordedLoad()
	done := l.run(t, p.testServer(), e, 2000, random)
	var copies []string
	for i := range 3 {
		copies = append(copies, filepath.Join(t.TempDir(), fmt.Sprint(i, ".db")))
		runQueues(t, "backup", "create", "--server", p.Addresses().Admin, copies[i])
	}
	<-l.reached
	p.Kill()
	<-done

	for _, file := range copies {
		runQueues(t, "backup", "verify", file)
		data := filepath.Join(t.TempDir(), "data")
		runQueues(t, "backup", "restore", file, "--data", data)
		p := startBinary(t, serveArgs(data)...)
		e := p.testServer().client(t, wireQuery, e.account, e.region)
		still := e.url + "/" + e.account + "/still"
		wantBodies(t, e.receive(t, still), "0", "1", "2")
		wantList(t, e.peek(t, still+".fifo", 10), "g-1 g-2 g-3 h-1")
		for _, m := range e.drain(t, e.url+"/"+e.account+"/load") {
			if !l.hasSent(*m.Body) {
				t.Errorf("%q was never sent", *m.Body)
			}
		}
		if err := p.Stop(); err != nil {
			t.Error(err)
		}
		runQueues(t, "backup", "verify", data)
	}
}

// A move task goes on after a kill: every message is in exactly one of the two
// queues, and all have moved at the end.
func TestKilledServerResumesAMoveTask(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	p := startBinary(t, serveArgs(data)...)
	e := newEnv(t, p.testServer(), wireJSON)
	dlq := e.createNamed(t, "dlq", nil)
	target := e.createNamed(t, "target", nil)
	origin := e.createNamed(t, "origin", attrs{"VisibilityTimeout": "0", "RedrivePolicy": redriveTo(e.arn(t, dlq), 1)})

	const n = 300
	e.flood(t, origin, "m", n)
	for range n/10 + 1 {
		e.receive(t, origin)
	}
	e.wantNothing(t, origin)
	e.wantCounts(t, dlq, counts{Visible: fmt.Sprint(n), InFlight: "0", Delayed: "0"})

	source := e.arn(t, dlq)
	to := e.arn(t, target)
	handle := e.startMove(t, &sqs.StartMessageMoveTaskInput{SourceArn: &source, DestinationArn: &to, MaxNumberOfMessagesPerSecond: aws.Int32(100)})
	started := e.moveTasks(t, source)[0].StartedTimestamp
	for round, least := range []int64{1, 100} {
		for deadline := time.Now().Add(waitTimeout); ; {
			task := e.moveTasks(t, source)[0]
			if task.ApproximateNumberOfMessagesMoved >= least {
				break
			}
			if *task.Status != "RUNNING" || time.Now().After(deadline) {
				t.Fatalf("the move task is %+v, want it RUNNING and making progress", task)
			}
		}

		p.Kill()
		p = startBinary(t, serveArgs(data)...)
		e = p.testServer().client(t, wires[round%2], e.account, e.region)
		dlq = e.url + "/" + e.account + "/dlq"
		target = e.url + "/" + e.account + "/target"
		if task := e.moveTasks(t, source)[0]; task.StartedTimestamp != started || *task.Status == "RUNNING" && *task.TaskHandle != handle {
			t.Errorf("after a kill the task is %+v, want start time %v and, while it runs, handle %s", task, started, handle)
		}
	}

	if task := e.awaitTaskWithSDK(t, source); *task.Status != "COMPLETED" || task.ApproximateNumberOfMessagesMoved != n {
		t.Errorf("the move task is %+v, want COMPLETED with %d messages moved", task, n)
	}
	e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
	e.wantCounts(t, target, counts{Visible: fmt.Sprint(n), InFlight: "0", Delayed: "0"})

	seen := map[string]bool{}
	for deadline := time.Now().Add(waitTimeout); len(seen) < n; {
		got := e.receive(t, target)
		if len(got) == 0 || time.Now().After(deadline) {
			t.Fatalf("received %d different messages, want %d", len(seen), n)
		}
		for _, m := range got {
			seen[*m.Body] = true
		}
	}
}

// While another program holds the database the server is not ready, says so
// within two seconds, and lives. It is ready again afterwards.
func TestReadinessOfAHungStore(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	p := startBinary(t, serveArgs(data)...)
	if status, reason, _ := p.health(t, "ready"); status != http.StatusOK {
		t.Fatalf("readiness before the store hangs = %d %s, want 200", status, reason)
	}

	db, err := sql.Open("sqlite3", "file:"+filepath.Join(data, "queues.db")+"?mode=rw&_txlock=immediate&_busy_timeout=10000")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	hold, err := db.Begin()
	if err != nil {
		t.Fatal(err)
	}

	for range 4 {
		status, reason, took := p.health(t, "ready")
		if status != http.StatusServiceUnavailable || !strings.Contains(reason, "another program") || took > 2*time.Second {
			t.Errorf("while it is held: %d %q after %v, want 503 within 2s", status, reason, took)
		}
	}
	if status, _, _ := p.health(t, "live"); status != http.StatusOK {
		t.Errorf("liveness = %d, want 200", status)
	}

	if err := hold.Rollback(); err != nil {
		t.Fatal(err)
	}
	polltest.Until(t, "readiness", func() bool {
		status, _, _ := p.health(t, "ready")
		return status == http.StatusOK
	})
	if err := p.Stop(); err != nil {
		t.Error(err)
	}
}

// While the disk hangs, requests wait up to a limit. Beyond it callers get an
// error that every SDK retries, and nothing of theirs is stored. The waiting
// requests are stored once the disk resumes.
func TestStalledDiskShedsLoad(t *testing.T) {
	t.Parallel()
	for _, w := range wires { // one after the other: it is much for a busy machine
		t.Run(w.name, func(t *testing.T) {
			// Large messages may use 48 of the 64 MiB. Each one here is 1 MiB plus
			// overhead.
			const (
				room = 47
				more = 12
			)
			disk := newStallingDisk()
			l := testserver.NewPipeListener()
			a, err := server.New(server.Config{Data: t.TempDir(), Sync: "off", Listener: l, Admin: "127.0.0.1:0", Fault: disk.fault})
			if err != nil {
				t.Fatal(err)
			}

			ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
			ended := make(chan error, 1)
			go func() { ended <- a.Run(ctx) }()
			defer func() {
				disk.unblock()
				stop()
				if err := <-ended; err != nil {
					t.Errorf("the server ended with: %v", err)
				}
			}()

			e := newEnv(t, &testServer{url: "http://" + apiAddr.String(), host: apiAddr.String(), dial: l.Dial}, w)
			url := e.createNamed(t, "q", nil)

			disk.armed.Store(true)
			var group sync.WaitGroup
			var stored atomic.Int64
			answers := make(chan *reply, 1+room+more)
			send := func() {
				var r *reply
				defer func() { answers <- r }() // also when the call has failed the test
				r = e.call(t, "SendMessage", args{"QueueUrl": url, "MessageBody": strings.Repeat("m", 1<<20)})
				if r.Status == 200 {
					stored.Add(1)
				}
			}
			group.Go(send)
			<-disk.reached

			// One at a time: a server that is busy reading the others would take a
			// client for too slow.
			for i := range room {
				group.Go(send)
				for deadline := time.Now().Add(waitTimeout); metricAt(t, a.AdminAddr(), "queues_request_memory_bytes") < int64(i+2)<<20; {
					if len(answers) > 0 {
						t.Fatalf("a send was answered while send %d came: %+v", i, <-answers)
					}
					if time.Now().After(deadline) {
						t.Fatalf("send %d did not reach the server before the deadline", i)
					}
				}
			}

			for range more {
				group.Go(send)
			}
			deadline := time.After(waitTimeout)
			for range more {
				select {
				case r := <-answers:
					if r == nil {
						t.Fatal("a send has failed")
					}
					if r.Status != 403 || r.Code != "RequestThrottled" {
						t.Errorf("the answer is %d %s %q, want 403 RequestThrottled", r.Status, r.Code, r.Message)
					}
				case <-deadline:
					t.Fatal("a send over the memory limit got no response, want RequestThrottled")
				}
			}
			if n := stored.Load(); n != 0 {
				t.Errorf("%d sends were answered with success while the disk hangs", n)
			}

			disk.armed.Store(false)
			disk.unblock()
			group.Wait()
			if n := stored.Load(); n != 1+room {
				t.Errorf("%d sends were stored, want the one in progress and the %d large ones that may wait", n, room)
			}
			e.wantCounts(t, url, counts{Visible: fmt.Sprint(stored.Load()), InFlight: "0", Delayed: "0"})
		})
	}
}

// The same wakes through real sockets, as far as they need no knowledge of who
// is waiting already.
func TestLongPollWakesOverRealSockets(t *testing.T) {
	t.Parallel()
	for name, prepare := range wakes {
		t.Run(name, func(t *testing.T) {
			forEach(t, func(t *testing.T, e *env) {
				url := e.create(t, nil)
				act := prepare(t, e, url)
				start := time.Now()
				poll := e.poll(t, url, waitFor(20))
				if act != nil {
					act()
				}
				got := <-poll
				if got.err != nil {
					t.Fatalf("the long poll failed: %v", got.err)
				}
				wantBodies(t, got.messages, "b")
				if d := time.Since(start); d > 15*time.Second {
					t.Errorf("the long poll took %v, want at most 15s", d)
				}
			})
		})
	}
}

// wakes are the ways in which a message can become receivable one second after
// a poll began.
var wakes = map[string]func(t *testing.T, e *env, url string) func(){
	"Send": func(t *testing.T, e *env, url string) func() {
		return func() { e.send(t, url, "b") }
	},
	"Batch": func(t *testing.T, e *env, url string) func() {
		return func() { e.sendBatch(t, url, "b") }
	},
	"EndOfDelay": func(t *testing.T, e *env, url string) func() {
		e.send(t, url, "b", delayed(1))
		return nil
	},
	"EndOfTimeout": func(t *testing.T, e *env, url string) func() {
		e.send(t, url, "b")
		e.receiveOne(t, url, hideFor(1))
		return nil
	},
	"VisibilityZero": func(t *testing.T, e *env, url string) func() {
		e.send(t, url, "b")
		m := e.receiveOne(t, url)
		return func() { e.changeVisibility(t, url, m, 0) }
	},
	"VisibilityZeroInBatch": func(t *testing.T, e *env, url string) func() {
		e.send(t, url, "b")
		m := e.receiveOne(t, url)
		return func() {
			id := "a"
			if _, err := e.sqs.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
				QueueUrl: &url,
				Entries:  []types.ChangeMessageVisibilityBatchRequestEntry{{Id: &id, ReceiptHandle: m.ReceiptHandle}},
			}); err != nil {
				t.Error(err)
			}
		}
	},
	"ShorterTimeout": func(t *testing.T, e *env, url string) func() {
		e.send(t, url, "b")
		m := e.receiveOne(t, url, hideFor(600))
		e.changeVisibility(t, url, m, 1)
		return nil
	},
	"MoveTask": func(t *testing.T, e *env, url string) func() {
		source := e.create(t, nil)
		e.withDeadLetters(t, source, 1)
		e.send(t, source, "b")
		from := e.arn(t, source)
		to := e.arn(t, url)
		return func() { e.startMove(t, &sqs.StartMessageMoveTaskInput{SourceArn: &from, DestinationArn: &to}) }
	},
	"DeadLetter": func(t *testing.T, e *env, url string) func() {
		source := e.withDeadLetters(t, url, 1)
		e.send(t, source, "b")
		e.receiveOne(t, source)
		return func() { e.wantNothing(t, source) }
	},
}
