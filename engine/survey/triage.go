package survey

import (
	"context"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/notice"
)

// triage is what operators did in a dead-letter queue in the last hour.
type triage struct {
	// removed counts all that they resent or deleted.
	removed int64
	// handled and left divide the hour's dead letters, as if the newest went first.
	// The figures cannot tell which went; [Survey.stillThere] can.
	handled, left int64
	// version is the dead-letter queue's.
	version uint64
}

func (v *View) targetChanged(q *Queue) bool {
	target := v.Target(q)
	return target != nil && target.Version == v.Version
}

func (v *View) triageOf(q *Queue) triage {
	target := v.Target(q)
	if target == nil {
		return triage{}
	}
	t := triage{version: target.Version}
	for _, m := range target.hour.trim(v.Now) {
		t.left += int64(m.of[Arrived])
		n := min(t.left, int64(m.of[removed]))
		t.removed, t.handled, t.left = t.removed+int64(m.of[removed]), t.handled+n, t.left-n
	}
	return t
}

func (q *Queue) mayBeHandled() bool { return q.DeadHour >= notice.Few && q.triage.handled > 0 }

// deadHandled returns how many of the last hour's dead letters were resent or deleted.
func (q *Queue) deadHandled(now time.Time) int64 {
	if now.Sub(q.probed.stillThere) < time.Hour {
		return 0
	}
	// Other queues may share the dead-letter queue. Any that are left there may be this one's.
	return min(q.triage.handled, max(0, q.DeadHour-q.triage.left))
}

// newestLetters is how many dead letters a probe looks at.
const newestLetters = 100

// stillThere returns the time since which [notice.Few] of the queue's remaining
// dead letters have arrived; zero if it finds fewer.
func (s *Survey) stillThere(ctx context.Context, q *Queue) (time.Time, error) {
	grant, err := s.open(ctx, q.target())
	if err != nil {
		return time.Time{}, err
	}
	res, err := grant.Peek(ctx, engine.PeekParams{Newest: true, Limit: newestLetters})
	own := slices.DeleteFunc(res.Messages, func(m engine.Peeked) bool { return m.Source != q.Queue.Name })
	if len(own) < notice.Few {
		return time.Time{}, err
	}
	return own[notice.Few-1].Arrived, err
}

// returnedBeforeResend is for [notice.Queue].
func (q *Queue) returnedBeforeResend(now time.Time) int64 {
	resent := q.triage.removed
	for i := len(q.hour) - 1; i >= 0 && resent > 0; i-- {
		m := &q.hour[i]
		a := notice.Activity{Received: int64(m.of[Received]), Deleted: int64(m.of[Deleted]), Returned: int64(m.of[Returned])}
		if a.Fails() && m.number < numberOf(now) {
			return a.Returned
		}
		resent -= a.Deleted - a.Returned
	}
	return 0
}
