package server_test

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"queues/cmd/queues/server"
	"queues/engine/base/seedtest"
)

// The linearizability test uses many short histories, because checking time grows quickly with the number
// of overlapping calls. A round takes about 50 ms.
var stressRounds = flag.Int("stress.rounds", 40, "rounds of histories of the test of linearizability; with -short a third of them")

// The clients per history, the calls per client, and the time limit for checking a history.
const (
	stressClients = 3
	stressCalls   = 9
	checkTimeout  = 3 * time.Minute
)

// Concurrent calls on a queue are linearizable; see linear for the model. One
// rule is weaker: a receive returns only the claimed messages that still exist
// when it reads them. So a concurrently removed message may count as in flight
// and never be delivered.
func TestStressIsLinearizable(t *testing.T) {
	t.Parallel()
	random := seedtest.New(t)
	s, stop := startInProcessWith(t, server.Config{Data: t.TempDir(), Cooldowns: new(false)})
	defer stop()

	var steps, overlaps, histories, open int
	did := map[string]int{}
	var longest, all time.Duration
	rounds := *stressRounds
	if testing.Short() {
		rounds /= 3
	}

	// Run extra rounds if, by chance, no move task has moved a message.
	for round := 0; round < rounds || did["moved"] == 0 && round < 10*rounds; round++ {
		r := newRecorder()
		r.runRound(t, s, random, round)
		overlaps += overlapping(r.history)
		steps += len(r.history)
		r.count(did)
		r.finish()

		for _, part := range linear.Partition(r.history) {
			begun := time.Now()
			result, info := checkHistory(part)
			took := time.Since(begun)
			longest = max(longest, took)
			all += took
			histories++
			switch result {
			case porcupine.Illegal:
				t.Fatalf("round %d is not linearizable:\n%s", round, formatHistory(part, info))
			case porcupine.Unknown:
				open++
				t.Logf("round %d of %s could not be checked within %v", round, part[0].Input.(step).queue, checkTimeout)
			}
		}
	}

	t.Logf("%d histories of %d calls, %d of which overlapped another of the same queues: %v", histories, steps, overlaps, did)
	t.Logf("%d were not checked in time; the slowest took %v, all %v", open, longest, all)
	if overlaps < steps/4 {
		t.Errorf("only %d of %d calls overlapped another call, want at least a quarter", overlaps, steps)
	}
	for _, what := range []string{"dead letters", "moved", "batches"} {
		if did[what] == 0 {
			t.Errorf("the run had no %s, want at least one", what)
		}
	}
	if open > 0 {
		t.Errorf("%d of %d histories were not checked in time", open, histories)
	}
}

// checkHistory checks the finished history of one queue. It first assumes that every receive returned all
// the messages that it claimed. Nearly every history meets this stricter rule, and allowing for missed
// messages can make the search far longer.
func checkHistory(history []porcupine.Operation) (porcupine.CheckResult, porcupine.LinearizationInfo) {
	var strict []porcupine.Operation
	for _, o := range history {
		if s := o.Input.(step); s.do != "again" {
			s.racesRemoval = false
			o.Input = s
			strict = append(strict, o)
		}
	}
	if result, info := porcupine.CheckOperationsVerbose(linear, strict, checkTimeout); result == porcupine.Ok {
		return result, info
	}
	return porcupine.CheckOperationsVerbose(linear, history, checkTimeout)
}

// runRound records random concurrent calls on new queues in both protocols, and then drains the queues.
func (r *recorder) runRound(t *testing.T, s *testServer, random *rand.Rand, round int) {
	base := newEnv(t, s, wireJSON)
	queues := createModelQueues(t, base, 1+round%3)
	var work sync.WaitGroup
	together := make(chan struct{})
	for i, queue := range queues {
		for c := range stressClients {
			own := rand.New(rand.NewPCG(random.Uint64(), random.Uint64()))
			e := base.withProtocol(t, wires[c%2])
			work.Go(func() {
				<-together
				for n := range stressCalls {
					s := step{queue: queue}
					handles := s.choose(own, r, fmt.Sprintf("%d.%d", c, n), round%3 == 0)
					r.perform(t, e, i*stressClients+c, s, handles...)
				}
			})
		}
	}
	close(together)
	work.Wait()
	for i, queue := range queues {
		r.drain(t, base, i*stressClients, queue)
	}
}

// createModelQueues creates standard and FIFO queues, each with and without a dead-letter queue, and
// returns the four names. limit is the maxReceiveCount.
func createModelQueues(t *testing.T, e *env, limit int) []string {
	t.Helper()
	queues := []string{freshName(), freshName() + ".fifo", freshName() + fmt.Sprint("-most", limit), freshName() + fmt.Sprint("-most", limit, ".fifo")}
	for _, queue := range queues {
		a := attrs{}
		if strings.HasSuffix(queue, ".fifo") {
			a["FifoQueue"] = "true"
		}
		if maxReceiveCountOf(queue) > 0 {
			dead := deadLetterQueueOf(queue)
			e.createNamed(t, dead, a)
			a["RedrivePolicy"] = redriveTo(resourceName(e, dead), limit)
		}
		e.createNamed(t, queue, a)
	}
	return queues
}

// resourceName is the ARN of a queue.
func resourceName(e *env, queue string) string {
	return "arn:aws:sqs:" + e.region + ":" + e.account + ":" + queue
}

// overlapping counts the calls that were in progress together with another of
// the same queue.
func overlapping(history []porcupine.Operation) (n int) {
	for i, a := range history {
		if slices.ContainsFunc(history[:i], func(b porcupine.Operation) bool {
			return sourceQueueOf(a.Input.(step).queue) == sourceQueueOf(b.Input.(step).queue) && a.Call <= b.Return && b.Call <= a.Return
		}) {
			n++
		}
	}
	return n
}

// formatHistory formats a history that is not linearizable, with its partial linearizations.
func formatHistory(history []porcupine.Operation, info porcupine.LinearizationInfo) string {
	var b strings.Builder
	slices.SortFunc(history, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	for _, o := range history {
		fmt.Fprintf(&b, "%9d to %9d  client %2d  %s\n", o.Call, o.Return, o.ClientId, linear.DescribeOperation(o.Input, o.Output))
	}
	for i, part := range info.PartialLinearizations() {
		for _, p := range part {
			fmt.Fprintf(&b, "queue %d can be explained as far as %v\n", i, p)
		}
	}
	return b.String()
}
