package sqs_test

import (
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

// wantEachOnce compares bodies or IDs in any order.
func wantEachOnce(t *testing.T, received, sent []string) {
	t.Helper()
	WantEqual(t, "the received messages, sorted", slices.Sorted(slices.Values(received)), slices.Sorted(slices.Values(sent)))
}

// deliveryLog is a list that several goroutines append to.
type deliveryLog struct {
	mu      sync.Mutex
	entries []string
}

func (l *deliveryLog) add(entries ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, entries...)
}

// distinct returns the entries sorted, and without duplicates.
func (l *deliveryLog) distinct() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(l.entries)))
}

// consumeConcurrently receives and deletes until it has seen n different bodies. It returns all deliveries in order.
func consumeConcurrently(t *testing.T, e *Env, queue Queue, consumers int, batchSize int32, n int) *deliveryLog {
	t.Helper()
	var log deliveryLog

	runWorkers(t, consumers, func(int) {
		e.WantEventually(t, func() error {
			if messages := receiveUpTo(t, e, queue, batchSize, 1); len(messages) > 0 {
				log.add(Bodies(messages)...) // before the delete lets another consumer have the group
				deleteInBatch(t, e, queue, messages...)
			}

			if got := len(log.distinct()); got < n {
				return fmt.Errorf("received %d different messages; want %d", got, n)
			}
			return nil
		})
	})
	return &log
}

func TestConcurrentStandardClients(t *testing.T) {
	s := SQS(t, AnyAction).SimulatedTime()
	mixingProtocols := s.Only(JSON).AlsoOnBinary()

	s.Portable("LoseAndInventNoMessage", AWSTest("sqs/standard_queue_concurrent_producers_and_consumers_lose_no_message"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, hideForAnHour)
		sent := series("m", 150)

		var producers sync.WaitGroup
		defer producers.Wait()
		for bodies := range slices.Chunk(sent, 50) {
			producers.Go(func() { sendInBatches(t, e, queue, bodies...) })
		}
		received := consumeConcurrently(t, e, queue, 6, 10, len(sent))

		wantEachOnce(t, received.distinct(), sent)
		e.WantCounts(t, queue, Counts{})
	})

	mixingProtocols.Run("NeverHoldSameMessage", func(t *testing.T, e *Env) {
		const producerCount, consumerCount = 4, 8
		perProducer := fullOrShortRun(60, 20)
		queue := e.CreateQueue(t, hideForAnHour)
		clients := []*Env{e, e.WithProtocol(t, Query)}
		var sent, deleted deliveryLog

		var producers sync.WaitGroup
		defer producers.Wait()
		for i := range producerCount {
			producers.Go(func() {
				for bodies := range slices.Chunk(series(strconv.Itoa(i), perProducer), 20) {
					for _, result := range sendEntries(t, clients[i%2], queue, plainEntries(bodies[:10]...)) {
						sent.add(*result.MessageId)
					}
					for _, body := range bodies[10:] {
						sent.add(*clients[i%2].Send(t, queue, body).MessageId)
					}
				}
			})
		}

		var holders sync.Map
		runWorkers(t, consumerCount, func(consumer int) {
			client := clients[consumer%2]
			for round := 0; len(deleted.distinct()) < producerCount*perProducer && !t.Failed(); round++ {
				messages := receiveUpTo(t, client, queue, int32(1+round%10), 1)
				for _, message := range messages {
					if holder, held := holders.LoadOrStore(*message.MessageId, consumer); held {
						t.Errorf("consumer %d received %s, which consumer %d holds", consumer, *message.Body, holder)
					}
				}

				for i, message := range messages {
					holders.Delete(*message.MessageId)
					if (consumer+round+i)%5 == 0 {
						client.Release(t, queue, message)
					} else {
						client.Delete(t, queue, message)
						deleted.add(*message.MessageId)
					}
				}
			}
		})

		producers.Wait()
		wantEachOnce(t, deleted.entries, sent.entries)
		e.WantCounts(t, queue, Counts{})
	})

	mixingProtocols.Run("GetNoErrorUnderMixedLoad", func(t *testing.T, e *Env) {
		clients := []*Env{e, e.WithProtocol(t, Query)}
		queues := make([]Queue, 4)
		for i := range queues {
			queues[i] = e.CreateQueue(t, hideForAnHour)
		}

		runWorkers(t, 16, func(worker int) {
			client := clients[worker%2]
			for round := range fullOrShortRun(25, 6) {
				queue := queues[(worker+round)%len(queues)]
				sendDelayed(t, client, queue, fmt.Sprint(worker, round), int32(round%2))

				for _, message := range receiveUpTo(t, client, queue, 2, 0) {
					if round%3 == 0 {
						client.ChangeVisibility(t, queue, message, int32(round%2))
					} else {
						client.Delete(t, queue, message)
					}
				}
				client.QueueAttributes(t, queue)
			}
		})

		for _, queue := range queues {
			e.WantEventually(t, func() error {
				e.Delete(t, queue, receiveUpTo(t, e, queue, 10, 2)...)
				return DiffAttributes("the counts", e.QueueAttributes(t, queue), Attributes{
					"ApproximateNumberOfMessages":           "0",
					"ApproximateNumberOfMessagesNotVisible": "0",
					"ApproximateNumberOfMessagesDelayed":    "0",
				})
			})
		}
	})

	s.AlsoOnBinary().Run("CreateOneQueuePerName", func(t *testing.T, e *Env) {
		name := e.NewName()

		var urls deliveryLog
		runWorkers(t, 16, func(int) { urls.add(e.CreateNamedQueue(t, name, nil).URL) })

		out, err := e.SQS.ListQueues(t.Context(), &sqs.ListQueuesInput{})
		e.WantSuccess(t, err)
		WantEqual(t, "the number of queues", len(out.QueueUrls), 1)
		WantEqual(t, "the returned URLs", urls.distinct(), out.QueueUrls)
	})
}

// interleave returns the bodies of several groups in turns: g0-1, g1-1, g0-2, g1-2 and so on.
func interleave(groups, perGroup int) (bodies []string) {
	for i := range groups * perGroup {
		bodies = append(bodies, fmt.Sprintf("g%d-%d", i%groups, 1+i/groups))
	}
	return bodies
}

func TestConcurrentFIFOClients(t *testing.T) {
	s := SQS(t, "ReceiveMessage")
	timed := s.SimulatedTime()

	timed.Action("SendMessage").Portable("KeepOrderOfEachSender", AWSTest(
		"sqs/fifo_concurrent_senders_preserve_per_sender_order",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		bySender := byGroup(interleave(4, 5))

		runWorkers(t, 4, func(sender int) { e.SendToGroup(t, queue, "shared", bySender[fmt.Sprint("g", sender)]...) })

		received := consumeConcurrently(t, e, queue, 1, 10, 20)
		WantEqual(t, "the bodies by sender", byGroup(received.entries), bySender)
	})

	for _, tt := range []struct {
		name      string
		evidence  Evidence
		sent      []string
		batchSize int32
	}{
		{
			name:      "ReceiveEachMessageOnce",
			evidence:  AWSTest("sqs/concurrent_receive_no_duplicate_delivery"),
			sent:      interleave(20, 1),
			batchSize: 10,
		},
		{
			name:      "ReceiveEachGroupInOrder",
			evidence:  AWSTest("sqs/fifo_per_group_order_preserved_under_concurrent_receivers"),
			sent:      interleave(3, 6),
			batchSize: 2,
		},
	} {
		timed.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, hideForAnHour)
			sendEntries(t, e, queue, groupedEntries(queue, tt.sent...))

			received := consumeConcurrently(t, e, queue, 6, tt.batchSize, len(tt.sent))
			WantEqual(t, "the bodies by group", byGroup(received.entries), byGroup(tt.sent))
		})
	}

	timed.Portable("NeverShareGroup", AWSTest("sqs/fifo_message_group_held_by_one_concurrent_receiver_at_a_time"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sent := interleave(3, 8)
		sendEntries(t, e, queue, groupedEntries(queue, sent...))

		batches := make([][]types.Message, 12)
		runWorkers(t, len(batches), func(i int) { batches[i] = receiveUpTo(t, e, queue, 10, 1) })

		holders := map[string]int{}
		for _, batch := range batches {
			for group := range byGroup(Bodies(batch)) {
				holders[group]++
			}
		}
		WantEqual(t, "the number of holders by group", holders, map[string]int{"g0": 1, "g1": 1, "g2": 1})
		e.WantNoMessage(t, queue)

		held := slices.Concat(batches...)
		e.Delete(t, queue, held...)
		rest := consumeConcurrently(t, e, queue, 4, 10, len(sent)-len(held))
		WantEqual(t, "the bodies by group", byGroup(append(Bodies(held), rest.entries...)), byGroup(sent))
	})

	s.BugReport(BugOrder).Local("DoNotSplitGroupBetweenTwoShortPolls", SQSGuide("FIFO-queues-understanding-logic"), func(t *testing.T, e *Env) {
		sent := series("g", 10)

		for round := range fullOrShortRun(100, 20) {
			queue := e.CreateFIFOQueue(t, hideForAnHour)
			sendEntries(t, e, queue, groupedEntries(queue, sent...))

			var batches [2][]types.Message
			runWorkers(t, 2, func(i int) { batches[i] = receiveUpTo(t, e, queue, 5, 0) })

			held := slices.Concat(batches[:]...)
			split := len(batches[0]) > 0 && len(batches[1]) > 0
			if split || !slices.Equal(Bodies(held), sent[:5]) {
				t.Fatalf("the polls returned %q and %q; want %q from one of them", Bodies(batches[0]), Bodies(batches[1]), sent[:5])
			}

			if round%10 == 0 {
				e.WantNoMessage(t, queue)
				e.Delete(t, queue, held[:4]...)
				e.WantNoMessage(t, queue)
				e.Release(t, queue, held[4])
				e.WantMessages(t, queue, sent[4:]...)
			}
		}
	})

	timed.Portable("DrainAllButLockedGroups", AWSTest("sqs/fifo_twenty_group_head_of_line_isolation_at_volume"), func(t *testing.T, e *Env) {
		const groups, perGroup = 20, 25
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sent := interleave(groups, perGroup)

		// Lock two groups first, because a receive cannot choose its group.
		sendEntries(t, e, queue, groupedEntries(queue, sent[:2]...))
		held := e.WantMessages(t, queue, "g0-1", "g1-1")
		sendEntries(t, e, queue, groupedEntries(queue, sent[2:]...))
		e.WantCounts(t, queue, Counts{Visible: len(sent) - 2, InFlight: 2})

		others := consumeConcurrently(t, e, queue, 8, 10, len(sent)-2*perGroup)
		want := byGroup(sent)
		delete(want, "g0")
		delete(want, "g1")
		WantEqual(t, "the bodies by group", byGroup(others.entries), want)
		e.WantCounts(t, queue, Counts{Visible: 2 * (perGroup - 1), InFlight: 2})

		e.Delete(t, queue, held[0])
		rest := consumeConcurrently(t, e, queue, 1, 10, perGroup-1)
		WantEqual(t, "the bodies of the unlocked group", rest.entries, series("g0", perGroup)[1:])
	})
}
