package load

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

// The queues of the scenarios.
const (
	plain      = "plain"
	fair       = "fair"
	orders     = "orders.fifo"
	purged     = "purged"
	recreated  = "phoenix"
	letters    = "letters"
	failures   = "failures.fifo"
	round      = "round"
	drain      = "drain"
	settings   = "settings"
	drainOwner = "drain-owner"
	drained    = "drained"
	attempts   = "attempts.fifo"
	byContent  = "content.fifo"
	tagged     = "tagged"
	brief      = "brief"
	large      = "large"
	busy       = "busy"
)

// maxLargeBacklog is the backlog of 1 MiB messages above which their senders wait.
const maxLargeBacklog = 60

// dead names the dead-letter queue of a queue.
func dead(queue string) string {
	if name, ok := strings.CutSuffix(queue, ".fifo"); ok {
		return name + "-dead.fifo"
	}
	return queue + "-dead"
}

// queues are all queues, as the checker knows them.
func queues() map[string]history.Queue {
	all := map[string]history.Queue{
		plain:          {},
		fair:           {},
		orders:         {FIFO: true},
		purged:         {},
		recreated:      {},
		letters:        {DeadLetters: dead(letters), MaxReceives: 2},
		dead(letters):  {},
		failures:       {FIFO: true, DeadLetters: dead(failures), MaxReceives: 3},
		dead(failures): {FIFO: true},
		round:          {DeadLetters: dead(round), MaxReceives: 1},
		dead(round):    {MovesTo: round},
		drainOwner:     {DeadLetters: drain, MaxReceives: 1},
		drain:          {MovesTo: drained},
		drained:        {},
		settings:       {},
		tagged:         {},
		attempts:       {FIFO: true},
		byContent:      {FIFO: true},
		brief:          {Retention: time.Minute},
		large:          {},
		busy:           {},
	}
	for queue, s := range subscribers {
		all[queue] = history.Queue{FIFO: strings.HasSuffix(queue, ".fifo"), Topic: s.topic}
	}

	for name, rule := range all {
		rule.Lasting = name != recreated
		all[name] = rule
	}
	return all
}

// MoveSources lists the source queues of move tasks.
var MoveSources = []string{dead(round), drain}

// ProgressQueues lists queues that must keep delivering, as evidence that standard queues, FIFO queues,
// dead-lettering, move tasks and topics are exercised.
var ProgressQueues = append([]string{plain, fair, orders, attempts, dead(letters), dead(failures), drained}, subscribed()...)

// clients are the clients of all scenarios without a topic.
func clients() []func(*worker) {
	return []func(*worker){
		sender(plain, 0, 400), sender(plain, 0, 400), consumer(plain, diligent), consumer(plain, diligent),
		sender(fair, 20, 300), consumer(fair, diligent),
		fifoSender(orders, 200), fifoSender(orders, 200), consumer(orders, orderly), consumer(orders, orderly),
		sender(purged, 0, 1500), sender(purged, 5, 1500), consumer(purged, diligent), purger(purged),
		sender(recreated, 0, 500), consumer(recreated, diligent), recreator(recreated),
		sender(letters, 0, 200), consumer(letters, failing), consumer(dead(letters), diligent),
		fifoSender(failures, 200), consumer(failures, failing), consumer(dead(failures), orderly),
		sender(round, 0, 200), consumer(round, failing), redriver(dead(round)),
		drainer(drain, drained), consumer(drained, diligent),
		setter(settings), tagger(tagged), trickle(brief),
		fifoSender(attempts, 100), attempter(attempts),
		fifoSender(byContent, 100), consumer(byContent, orderly),
	}
}

// attributes returns what a queue is created with.
func attributes(queue string) map[string]string {
	rule := queues()[queue]
	a := map[string]string{"VisibilityTimeout": "5"}
	if rule.FIFO {
		a["FifoQueue"] = "true"
	}
	if queue == byContent {
		a["ContentBasedDeduplication"] = "true"
	}
	if rule.Retention > 0 {
		a["MessageRetentionPeriod"] = strconv.Itoa(int(rule.Retention / time.Second))
	}
	if rule.DeadLetters != "" {
		a["RedrivePolicy"] = redrivePolicy(rule)
	}
	return a
}

func redrivePolicy(rule history.Queue) string {
	return fmt.Sprintf(`{"deadLetterTargetArn":%q,"maxReceiveCount":%d}`, wire.QueueARN(rule.DeadLetters), rule.MaxReceives)
}

// Create creates the queues and topics of all scenarios, and stops at the first failure.
func Create(ctx context.Context, c *wire.Client) error {
	var first, last []string
	for queue, rule := range queues() {
		if rule.DeadLetters == "" {
			first = append(first, queue)
		} else {
			last = append(last, queue)
		}
	}

	for _, queue := range append(first, last...) {
		a := c.Call(ctx, "CreateQueue", wire.Args{"QueueName": queue, "Attributes": attributes(queue)})
		if a.Outcome != history.Done {
			return fmt.Errorf("cannot create %s: status %d %s %s", queue, a.Status, a.Code, a.Message)
		}
	}

	return createTopics(ctx, c)
}

// purger purges a queue now and then.
func purger(queue string) func(*worker) {
	return func(w *worker) {
		for w.sleep(250 * w.Interval) {
			w.wipe("PurgeQueue", queue)
		}
	}
}

// recreator deletes a queue now and then and creates it again.
func recreator(queue string) func(*worker) {
	return func(w *worker) {
		for w.sleep(150 * w.Interval) {
			w.wipe("DeleteQueue", queue)
			w.sleep(10 * w.Interval)
			for created := false; !created && w.sleep(w.Interval); {
				a, _, _, _ := w.call("CreateQueue", wire.Args{"QueueName": queue, "Attributes": attributes(queue)})
				created = a.Outcome == history.Done
			}
		}
	}
}

func (w *worker) wipe(action, queue string) {
	a, start, end, ok := w.call(action, wire.Args{"QueueUrl": wire.QueueURL(queue)})
	if !ok {
		return
	}
	w.History.Add(history.Event{Op: history.Wipe, Queue: queue, Start: start, End: end, Outcome: a.Outcome, Error: a.Code})
	w.live[queue].Store(0)
}

// setter writes and reads a setting of a queue, a greater value each time.
func setter(queue string) func(*worker) {
	return func(w *worker) {
		for value := 1; w.sleep(2 * w.Interval); {
			e := history.Event{Op: history.Read, Queue: queue}
			var a wire.Response
			var ok bool
			if w.chance(2) {
				value = value%43200 + 1
				e.Op = history.Set
				e.Value = value
				a, e.Start, e.End, ok = w.call("SetQueueAttributes", wire.Args{
					"QueueUrl":   wire.QueueURL(queue),
					"Attributes": map[string]string{"VisibilityTimeout": strconv.Itoa(value)},
				})
			} else {
				a, e.Start, e.End, ok = w.call("GetQueueAttributes", wire.Args{"QueueUrl": wire.QueueURL(queue), "AttributeNames": []string{"VisibilityTimeout"}})
				e.Value, _ = strconv.Atoi(a.Attributes["VisibilityTimeout"])
			}
			if !ok {
				return
			}

			e.Outcome = a.Outcome
			e.Error = a.Code
			w.addSetting(e)
		}
	}
}

// tagger writes, removes and reads a tag of a queue.
func tagger(queue string) func(*worker) {
	return func(w *worker) {
		for value := 1; w.sleep(2 * w.Interval); {
			e := history.Event{Op: history.Read, Queue: queue}
			action := "ListQueueTags"
			in := wire.Args{"QueueUrl": wire.QueueURL(queue)}
			switch w.random.IntN(4) {
			case 0:
				e.Op = history.Set
				action = "UntagQueue"
				in["TagKeys"] = []string{"value"}
			case 1:
				value++
				e.Op = history.Set
				e.Value = value
				action = "TagQueue"
				in["Tags"] = map[string]string{"value": strconv.Itoa(value)}
			}

			a, start, end, ok := w.call(action, in)
			if !ok {
				return
			}

			e.Start = start
			e.End = end
			e.Outcome = a.Outcome
			e.Error = a.Code
			if e.Op == history.Read {
				e.Value, _ = strconv.Atoi(a.Tags["value"]) // none is zero
			}
			w.addSetting(e)
		}
	}
}

func (w *worker) addSetting(e history.Event) {
	if e.Op == history.Set || !w.Cluster {
		w.History.Add(e)
	}
}

// ReadSettings reads the tested attribute and tag from every node. If all nodes agree, it records the
// values in the history and returns true. Pause the load first.
func (l *Load) ReadSettings(ctx context.Context, nodes []string) bool {
	defer l.Client.Use(nodes...)
	values := make(map[string]int)
	for i, node := range nodes {
		l.Client.Use(node)
		a := l.Client.Call(ctx, "GetQueueAttributes", wire.Args{"QueueUrl": wire.QueueURL(settings), "AttributeNames": []string{"VisibilityTimeout"}})
		b := l.Client.Call(ctx, "ListQueueTags", wire.Args{"QueueUrl": wire.QueueURL(tagged)})
		for queue, text := range map[string]string{settings: a.Attributes["VisibilityTimeout"], tagged: b.Tags["value"]} {
			value, _ := strconv.Atoi(text) // none is zero
			if a.Outcome != history.Done || b.Outcome != history.Done || i > 0 && value != values[queue] {
				return false
			}
			values[queue] = value
		}
	}

	now := l.History.Now()
	for queue, value := range values {
		l.History.Add(history.Event{Op: history.Read, Queue: queue, Start: now, End: now, Outcome: history.Done, Value: value})
	}
	return true
}

// trickle sends a message now and then to a queue that loses messages only by
// expiry.
func trickle(queue string) func(*worker) {
	return func(w *worker) {
		for w.sleep(20 * w.Interval) {
			w.sendNow(queue, []outgoing{w.next(queue, "")})
		}
	}
}

// redriver returns a client that periodically redrives a dead-letter queue to its source.
func redriver(queue string) func(*worker) {
	return func(w *worker) {
		for w.sleep(100 * w.Interval) {
			w.call("StartMessageMoveTask", wire.Args{"SourceArn": wire.QueueARN(queue)})
		}
	}
}

// drainer returns a client that fills a queue, empties it with a move task, and records the task's result
// for checking. It must be the queue's only client.
func drainer(from, to string) func(*worker) {
	return func(w *worker) {
		last := int64(0)
		for w.sleep(20 * w.Interval) {
			if w.live[from].Load() > 1500 {
				continue
			}

			least := 0
			unknown := 0
			for range 5 + w.random.IntN(40) {
				var messages []outgoing
				for range 10 {
					messages = append(messages, w.next(from, ""))
				}
				for _, outcome := range w.sendNow(from, messages) {
					switch outcome {
					case history.Done:
						least++
					case history.Unknown:
						unknown++
					}
				}
			}

			a, _, _, _ := w.call("StartMessageMoveTask", wire.Args{"SourceArn": wire.QueueARN(from), "DestinationArn": wire.QueueARN(to)})
			task := history.Task{Source: from, Acknowledged: a.Outcome == history.Done, Least: least, Most: least + unknown}
			for w.sleep(10 * w.Interval) {
				newest, ok := w.newestTask(from)
				if !ok || newest.Status == "RUNNING" {
					continue
				}
				if newest.StartedTimestamp > last {
					last = newest.StartedTimestamp
					task.Status = newest.Status
					task.Moved = newest.ApproximateNumberOfMessagesMoved
				}
				break
			}
			if w.ctx.Err() != nil {
				return // its end was not seen
			}
			w.History.AddTask(task)

			// A failover may take back a task whose start was seen but not answered.
			for (task.Status == "" || w.Cluster && !task.Acknowledged) && w.sleep(10*w.Interval) {
				// Nothing was started; try again before more is sent, so that
				// the numbers stay known.
				a, _, _, _ := w.call("StartMessageMoveTask", wire.Args{"SourceArn": wire.QueueARN(from), "DestinationArn": wire.QueueARN(to)})
				if a.Outcome == history.Done {
					break
				}
			}

			last = w.settled(from, last)
		}
	}
}

// settled waits until a queue has no running move task, and returns the newest task's start time.
func (w *worker) settled(queue string, last int64) int64 {
	for w.sleep(10 * w.Interval) {
		if newest, ok := w.newestTask(queue); ok && newest.Status != "RUNNING" {
			return max(last, newest.StartedTimestamp)
		}
	}
	return last
}

// newestTask returns the newest move task of a queue, all zero when there is
// none.
func (w *worker) newestTask(queue string) (wire.Task, bool) {
	a, _, _, _ := w.call("ListMessageMoveTasks", wire.Args{"SourceArn": wire.QueueARN(queue)})
	if a.Outcome != history.Done {
		return wire.Task{}, false
	}
	if len(a.Results) == 0 {
		return wire.Task{}, true
	}
	return a.Results[0], true
}

// wait limits the wait for move tasks to finish.
const wait = 60 * time.Second

// WaitForMoveTasks waits until no move task is running. The load must be paused.
func WaitForMoveTasks(ctx context.Context, c *wire.Client) error {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()

	for _, queue := range MoveSources {
		for {
			a := c.Call(ctx, "ListMessageMoveTasks", wire.Args{"SourceArn": wire.QueueARN(queue)})
			if ctx.Err() != nil {
				return fmt.Errorf("the move task of %s has not ended within %v", queue, wait)
			}
			if a.Outcome == history.Done && (len(a.Results) == 0 || a.Results[0].Status != "RUNNING") {
				break
			}

			select {
			case <-time.After(20 * time.Millisecond):
			case <-ctx.Done():
			}
		}
	}
	return nil
}
