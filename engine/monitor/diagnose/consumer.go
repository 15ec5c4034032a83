package diagnose

import (
	"fmt"
	"slices"
	"time"
)

// Consumer holds the facts about a subscription or function that notices depend on.
type Consumer struct {
	// Name identifies the consumer within its queue. Title is the subject of sentences, such as "The
	// function resize".
	Name, Title string
	Condition   Condition
	// Problem is a sentence from the workers that says why they cannot start the function, or empty.
	Problem string
	// Since is when the condition began.
	Since time.Time
	// BatchTimeout is how long a message may wait for its batch to fill.
	BatchTimeout time.Duration
	Stopped      []Group
	// FilterDeleted counts the messages that the consumer's filter has deleted. Delivered is true once a
	// message has passed the filter.
	FilterDeleted int64
	Delivered     bool
	// Succeeds is true if this node saw its latest deliveries, and none of them failed.
	Succeeds bool
	// RetriesForever is true if the consumer's retries should end, but depend on a redrive policy that was removed.
	RetriesForever bool
	// StuckMessage is the sequence number of a message that the endpoint has throttled since
	// StuckSince, or zero if there is none.
	StuckMessage uint64
	StuckSince   time.Time
}

// Condition says whether a consumer delivers, or why not.
type Condition uint8

// The conditions.
const (
	Delivering Condition = iota
	// Probing means that the target is failing and gets only occasional probes.
	Probing
	WithoutWorkers
	PausedManually
	PausedAsGone
	PausedAsFailing
	PausedAsStopped
	PausedAsRestored
	PausedAsUnreadable
)

// workerGrace is how long a function's workers may take to come back, as after a deployment.
const workerGrace = time.Minute

// OfConsumer returns the most severe notice for a consumer, or nil. It never quotes the
// target's error, which may contain a message.
func OfConsumer(q Queue, c Consumer, now time.Time) *Notice {
	say := func(code Code, since time.Time, format string, args ...any) *Notice {
		return &Notice{Code: code, Consumer: c.Name, Since: since, Text: c.Title + " " + fmt.Sprintf(format, args...)}
	}
	paused := func(why string) *Notice {
		return say(ConsumerPaused, c.Since, "was paused automatically at %s: %s. Nothing is delivered until you resume it. %s.", timestamp(c.Since, q.ClockAhead), why, availableClause(q.Visible))
	}
	switch {
	case c.Condition == PausedManually && allPaused(q) && hasWaitedLong(q, now):
		return pausedConsumer(q, c)
	case c.Condition == PausedManually:
		return nil
	case c.Condition == PausedAsRestored:
		return say(ConsumerPaused, c.Since, `is paused, because the data was copied or restored from a backup. Nothing is delivered until you resume it. %s. Run "queues admin resume" to resume all consumers.`, availableClause(q.Visible))
	case c.Condition == PausedAsUnreadable:
		return say(ConsumerPaused, c.Since, "is not delivering because this node cannot read its settings. The node may need a key in --encryption-keys or a newer version. %s.", availableClause(q.Visible))
	case c.Condition == PausedAsGone:
		return paused("its endpoint responded with 410 Gone")
	case c.Condition == PausedAsFailing:
		return paused("its endpoint had been failing for too long")
	case c.Condition == PausedAsStopped:
		return paused("too many message groups have stopped")
	case c.Problem != "" && !slices.ContainsFunc(q.Consumers, func(other Consumer) bool { return other.Condition == Delivering }):
		return &Notice{Code: NoWorkers, Consumer: c.Name, Text: c.Problem}
	case c.Condition == Probing:
		return say(ConsumerFailing, c.Since, "has been failing since %s, so it delivers one message at a time until a delivery succeeds. %s.", timestamp(c.Since, q.ClockAhead), availableClause(q.Visible))
	case len(c.Stopped) > 0:
		first := slices.MinFunc(c.Stopped, func(a, b Group) int { return a.Since.Compare(b.Since) })
		groups := first.Name
		if len(c.Stopped) > 1 {
			groups += " and others"
		}
		return say(GroupStopped, first.Since, "has stopped the message group %s: the first message has no retries left. Retry it, or remove it.", groups)
	case c.StuckMessage != 0:
		n := say(ConsumerFailing, c.StuckSince, "has been retrying a message since %s, because the endpoint responds to it with 429, 502, 503 or 504. "+
			"These retries do not count toward the retry limit. Fix the endpoint, or remove the message.", timestamp(c.StuckSince, q.ClockAhead))
		n.Message = c.StuckMessage
		return n
	case !q.ProxiesSince.IsZero() && q.Visible == 0:
		return say(SwitchWaits, q.ProxiesSince, "receives no messages from the upstream in the proxy stage. Switch the queue to pull or local to start it.")
	case c.Condition == WithoutWorkers && !q.Paused && q.Visible > 0 && !now.Before(unservedSince(q).Add(workerGrace)):
		return say(NoWorkers, unservedSince(q), "has no workers. %s.", availableClause(q.Visible))
	case c.Condition == Delivering && !c.Succeeds && isFailing(q):
		return say(Failing, time.Time{}, "is active, but some messages are failing: %s of the last %s deliveries were returned to the queue. Check the last error of those messages.",
			Number(q.Minute.Returned), Number(q.Minute.Returned+q.Minute.Deleted))
	case c.FilterDeleted > 0 && !c.Delivered:
		return say(FilterDeletes, time.Time{}, "has received nothing yet: its filter has deleted every message, %s so far. Check the pattern.", Number(c.FilterDeleted))
	case c.RetriesForever:
		return say(Misconfigured, time.Time{}, "retries failed messages until they expire, because the queue has lost its dead-letter queue. Give the queue a redrive policy.")
	}
	return nil
}

// OfOrphaned returns a notice that a Lambda function is waiting for a queue that does not exist.
func OfOrphaned(function, queue string) *Notice {
	return &Notice{Code: NoQueue, Text: "The function " + function + " is waiting for the queue " + queue + ", which does not exist in this region and account."}
}

// unservedSince returns the start of the period in which messages were available but none was received.
func unservedSince(q Queue) time.Time {
	if due := q.Oldest.Add(q.Delay); due.After(q.LastReceive) {
		return due
	}
	return q.LastReceive
}

// allPaused reports whether an operator has paused all of the queue's consumers, and nothing was received
// in the last minute.
func allPaused(q Queue) bool {
	return len(q.Consumers) > 0 && q.Minute.Received == 0 &&
		!slices.ContainsFunc(q.Consumers, func(c Consumer) bool { return c.Condition != PausedManually })
}

// stopsGroup reports whether the message is first in a message group that a consumer has stopped.
func stopsGroup(q Queue, sequence uint64) bool {
	return slices.ContainsFunc(q.Consumers, func(c Consumer) bool {
		return slices.ContainsFunc(c.Stopped, func(g Group) bool { return g.Head == sequence })
	})
}

// waitsForConsumer describes why the healthiest of a queue's consumers is waiting.
func waitsForConsumer(consumers []Consumer) string {
	c := slices.MinFunc(consumers, func(a, b Consumer) int { return int(a.Condition) - int(b.Condition) })
	switch {
	case c.Condition == Probing:
		return c.Title + " is failing, so it delivers one message at a time until a delivery succeeds."
	case c.Condition == WithoutWorkers:
		return c.Title + " has no workers."
	case c.Condition != Delivering:
		return c.Title + " is paused."
	case c.BatchTimeout > 0:
		return c.Title + " receives it when it has capacity. A batch waits up to " + Period(c.BatchTimeout) + " to fill."
	default:
		return c.Title + " receives it when it has capacity."
	}
}
