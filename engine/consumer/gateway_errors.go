package consumer

import (
	"time"

	"queues/engine"
)

// A proxy responds with these statuses during an outage, but also when one message crashes its
// handler or takes too long. The consumer tells the two apart by how other messages fare.
const (
	statusBadGateway     = 502
	statusGatewayTimeout = 504
)

const (
	// freeGatewayErrors is how often a message may fail alone before it can be blamed. It keeps
	// random failures from using up the receives of good messages.
	freeGatewayErrors = 3
	// To blame a message, minSuccesses requests must have succeeded since its first failure, and
	// successesPerFailure requests for each other message that has failed.
	minSuccesses        = 10
	successesPerFailure = 20
	// maxPartialOutage is how long several failing FIFO groups count as an outage while the other groups
	// succeed. Without a limit, a few bad messages would block their groups until the messages expire.
	maxPartialOutage = time.Hour
)

// successCounts counts the successful requests of a consumer.
type successCounts struct {
	all int64
	// recovered counts the requests that had failed earlier, which is a sign of an unreliable target.
	recovered int64
}

// add counts a successful delivery request. It also counts a recovery if the batch's first message, whose
// failure history is first, had failed before for a reason other than sharing a batch with a bad message.
func (c *successCounts) add(first messageFailures) {
	c.all++
	// A message that succeeds as soon as it is isolated has only shared batches with a bad message.
	failedBesideBadMessage := first.batches >= isolateAfter && first.alone == 0
	if first.batches > 0 && !failedBesideBadMessage {
		c.recovered++
	}
}

// trackFailedBatch records a batch that failed as a whole. othersInFlight is the number of other
// batches in flight. Their success proves nothing, because a server that is shutting down still
// finishes its requests.
func (l *limiter) trackFailedBatch(batch []engine.Delivery, othersInFlight int, now time.Time) {
	for i := range batch {
		l.track(batch[i].ID, func(m *messageFailures) {
			if m.batches == 0 {
				m.firstFailure = now
				m.successesBefore = l.successes
				m.successesBefore.all += int64(othersInFlight)
			}
			m.batches++
			if len(batch) == 1 {
				m.alone++
				m.lastFailureAlone = now
			}
		})
	}
}

// causesGatewayError reports whether a 502 or 504 is the fault of the batch's only message, because
// that message keeps failing while nearly all others succeed. Call it before the failure is recorded.
func (l *limiter) causesGatewayError(batch []engine.Delivery, res *Result, kind engine.Kind, now time.Time) bool {
	isGatewayError := res.Status == statusBadGateway || res.Status == statusGatewayTimeout
	if res.Kind != Throttled || !isGatewayError || len(batch) > 1 || l.streak.outage {
		return false
	}
	m := l.messages[batch[0].ID]
	successes := l.successes.all - m.successesBefore.all
	if m.alone < freeGatewayErrors || successes < minSuccesses {
		return false
	}
	tolerated := successes/successesPerFailure - (l.successes.recovered - m.successesBefore.recovered)
	if kind == engine.FIFO && now.Sub(m.firstFailure) < maxPartialOutage {
		// A blocked group shows only one failing message, so a partial outage looks smaller than it is.
		const otherGroupsInAnOutage = outageMessages - 1
		tolerated = min(tolerated, otherGroupsInAnOutage-1)
	}
	// Look back far enough to see a retry of every message that is still failing.
	since := engine.Earliest(m.lastFailureAlone, now.Add(-2*maxWait))
	for id, other := range l.messages {
		if id != batch[0].ID && !other.lastFailureAlone.Before(since) {
			tolerated--
		}
		if tolerated < 0 {
			return false
		}
	}
	return true
}
