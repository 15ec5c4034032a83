package server_test

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/server"
	"queues/engine/base/seedtest"
)

var stressTime = flag.Duration("stress.time", 3*time.Second, "how long the stress test of all actions lasts; with -short a third of it")

// stressWorkers is the number of concurrent clients.
const stressWorkers = 24

// The stable queues and their dead-letter and move targets are never purged or deleted, so all their
// messages can be accounted for. The transient queues are purged, deleted and recreated.
var (
	stableQueues    = []string{"std", "fair", "line.fifo", "src", "src.fifo"}
	targetQueues    = []string{"dead", "dead.fifo", "moved", "moved.fifo"}
	transientQueues = []string{"life-1", "life-2", "life-3.fifo"}
)

// stressTest is the state that the clients of one run share.
type stressTest struct {
	t      *testing.T
	base   *env
	worker []*stressWorker

	mu sync.Mutex
	// sent has the bodies that the stable queues accepted. removed has the bodies that a delete may have
	// removed.
	sent    map[string]bool
	removed map[string]bool
	// handles has the messages received from each queue, oldest first.
	handles map[string][]message
	tasks   map[string][]string
	// responses counts the responses by action and error code.
	responses map[string]int
	lifecycle *lifecycleHistory
}

// Many clients call all actions concurrently, in both protocols. Every response must be valid, no message
// may be lost, duplicated or outlive its queue, the counts and stored data must be consistent, and no
// goroutine may leak.
func TestStressAllActions(t *testing.T) { //nolint:paralleltest // it looks for goroutines that are left
	random := seedtest.New(t)
	before := goleak.IgnoreCurrent()
	var log bytes.Buffer
	data := t.TempDir()
	url, stop := startStressServer(t, data, &log)
	s := &testServer{url: url, host: strings.TrimPrefix(url, "http://")}
	w := &stressTest{
		t:         t,
		base:      newEnv(t, s, wireJSON),
		sent:      map[string]bool{},
		removed:   map[string]bool{},
		handles:   map[string][]message{},
		tasks:     map[string][]string{},
		responses: map[string]int{},
		lifecycle: newLifecycleHistory(),
	}
	w.createQueues()
	w.runClients(random)
	w.drainAndVerify()
	w.verifyLifecycles()
	w.base.http.CloseIdleConnections()
	for _, c := range w.worker {
		c.e.http.CloseIdleConnections()
	}
	stop()
	if err := goleak.Find(before); err != nil {
		t.Errorf("goroutines are left: %v", err)
	}
	if text := log.String(); strings.Contains(text, "panic") || strings.Contains(text, "level=ERROR") {
		t.Errorf("the server logged an error or a panic:\n%s", text)
	}
	var out bytes.Buffer
	if code := cli.Execute(t.Context(), checkArgs(data), &out, &out); code != 0 {
		t.Errorf("the data is inconsistent: %s", out.String())
	}
}

// startStressServer runs a server on a real port, so that it sees disconnects as in production.
func startStressServer(t *testing.T, data string, log *bytes.Buffer) (url string, stop func()) {
	t.Helper()
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	stop = runInProcess(t, server.Config{Data: data, Sync: "normal", Cooldowns: new(false), Admin: "off", Listener: l, Output: log, LogLevel: "warn"})
	return "http://" + l.Addr().String(), stop
}

// createQueues creates the stable queues and their targets.
func (s *stressTest) createQueues() {
	s.t.Helper()
	for _, queue := range slices.Concat(targetQueues, stableQueues) {
		s.base.createNamed(s.t, queue, s.attributes(queue))
	}
}

// attributes returns the attributes to create a queue with. The visibility timeout is short enough for
// messages to reappear during the test.
func (s *stressTest) attributes(queue string) attrs {
	a := attrs{"VisibilityTimeout": "1"}
	if strings.HasSuffix(queue, ".fifo") {
		a["FifoQueue"] = "true"
	}
	if strings.HasPrefix(queue, "src") {
		a["RedrivePolicy"] = redriveTo(s.arn("dead"+strings.TrimPrefix(queue, "src")), 2)
	}
	return a
}

// arn returns the ARN of a queue.
func (s *stressTest) arn(queue string) string {
	return "arn:aws:sqs:us-east-1:" + s.base.account + ":" + queue
}

// runClients makes random calls for -stress.time, and then until every action has succeeded once.
func (s *stressTest) runClients(random *rand.Rand) {
	s.t.Helper()
	lasts := *stressTime
	if testing.Short() {
		lasts /= 3
	}
	end := time.Now().Add(lasts)
	late := end.Add(waitTimeout) // a busy machine takes longer for all actions

	var work sync.WaitGroup
	for i := range stressWorkers {
		c := &stressWorker{
			stressTest: s,
			e:          s.base.withProtocol(s.t, wires[i%2]),
			random:     rand.New(rand.NewPCG(random.Uint64(), 0)),
			name:       fmt.Sprint(i),
		}
		s.worker = append(s.worker, c)
		work.Go(func() {
			for n := 0; time.Now().Before(end) || time.Now().Before(late) && !s.allActionsSucceeded(); n++ {
				// Each client starts at a different action, so that even a short run covers all actions.
				do := stressActions[(n+i)%len(stressActions)]
				if n >= len(stressActions) {
					do = stressActions[c.random.IntN(len(stressActions))]
					// Favor the actions on messages.
					for range 2 {
						if !strings.Contains(do.name, "Message") {
							do = stressActions[c.random.IntN(len(stressActions))]
						}
					}
				}
				do.run(c, do.name)
			}
		})
	}
	work.Wait()

	calls := 0
	for _, key := range slices.Sorted(maps.Keys(s.responses)) {
		calls += s.responses[key]
		s.t.Logf("%6d %s", s.responses[key], key)
	}
	s.t.Logf("%d calls by %d clients in %v", calls, stressWorkers, lasts)
	for _, name := range s.missing() {
		s.t.Errorf("no %s call succeeded", name)
	}
}

// allActionsSucceeded reports whether every required action has succeeded at least once.
func (s *stressTest) allActionsSucceeded() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.missing()) == 0
}

// missing returns the actions that never succeeded. s.mu must be held while
// clients work.
func (s *stressTest) missing() (list []string) {
	for _, a := range stressActions {
		// A cancellation succeeds only if its task happens to be running.
		if s.responses[a.name] == 0 && a.name != "CancelMessageMoveTask" {
			list = append(list, a.name)
		}
	}
	return list
}

// drainAndVerify stops the move tasks, drains the stable queues and their targets, and compares the
// received messages with the counts and with the sent messages.
func (s *stressTest) drainAndVerify() {
	s.t.Helper()
	deadline := time.Now().Add(waitTimeout)
	for _, task := range s.tasks["all"] {
		s.base.call(s.t, "CancelMessageMoveTask", args{"TaskHandle": task}) // rate-limited tasks may still be running
	}
	for _, queue := range []string{"dead", "dead.fifo"} {
		for strings.Contains(s.base.call(s.t, "ListMessageMoveTasks", args{"SourceArn": s.arn(queue)}).wantOK(s.t).Body, "ING") {
			if time.Now().After(deadline) {
				s.t.Fatalf("the move task of %s has not ended", queue)
			}
		}
	}

	// An empty queue must answer at once.
	for _, queue := range slices.Concat(stableQueues, targetQueues) {
		s.base.call(s.t, "SetQueueAttributes", args{"QueueUrl": queue, "Attributes": attrs{"ReceiveMessageWaitTimeSeconds": "0"}}).wantOK(s.t)
	}

	total := s.total()
	came := map[string]int{}
	for len(came) < total || s.total() > 0 {
		if time.Now().After(deadline) {
			s.t.Fatalf("%d of %d messages came, and %d are still counted", len(came), total, s.total())
		}
		for _, queue := range slices.Concat(stableQueues, targetQueues) {
			for _, m := range s.base.receive(s.t, queue, hideFor(60)) {
				came[*m.Body]++
				s.base.delete(s.t, queue, m)
			}
		}
	}

	all := 0
	for body, n := range came {
		all += n
		if n > 1 || !s.sent[body] {
			s.t.Errorf("the final drain received %s %d times (sent: %v), want only sent messages, once each", body, n, s.sent[body])
		}
	}
	for body := range s.sent {
		if came[body] == 0 && !s.removed[body] {
			s.t.Errorf("message %s is lost: it was sent, but neither removed nor received in the final drain", body)
		}
	}
	if all != total {
		s.t.Errorf("the queues counted %d messages and the final drain received %d, want equal numbers", total, all)
	}
	s.t.Logf("%d messages were sent to the queues that stay, %d were there at the end", len(s.sent), all)
}

// total returns the sum of the message counts of the stable queues and their targets.
func (s *stressTest) total() (n int) {
	for _, queue := range slices.Concat(stableQueues, targetQueues) {
		for _, c := range s.base.call(s.t, "GetQueueAttributes", args{"QueueUrl": queue, "AttributeNames": list{"All"}}).wantOK(s.t).messageCounts(s.t) {
			n += c
		}
	}
	return n
}
