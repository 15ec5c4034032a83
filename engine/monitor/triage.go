package monitor

import (
	"time"

	"queues/engine/monitor/diagnose"
)

// triage is the state of a queue's dead-letter queue; zero if it has none.
type triage struct {
	// held counts its messages, and removed those that operators resent or deleted in the last hour.
	held, removed int64
	// version is the dead-letter queue's.
	version uint64
}

// targetChanged reports whether the dead-letter queue has changed in a way that can matter to q.
func (v *View) targetChanged(q *Queue) bool {
	if q.Totals.DeadLettered < diagnose.Few && q.Minute.Returned == 0 {
		return false
	}
	var version uint64
	if target := v.Target(q); target != nil {
		version = target.Version
	}
	return version != q.triage.version
}

func (v *View) triageOf(q *Queue) triage {
	target := v.Target(q)
	if target == nil {
		return triage{}
	}
	t := triage{held: target.Messages(), version: target.Version}
	for _, m := range target.hour.trim(v.Now) {
		t.removed += int64(m.of[removed])
	}
	return t
}

// returnedBeforeResend is for [diagnose.Queue].
func (q *Queue) returnedBeforeResend(now time.Time) int64 {
	resent := q.triage.removed
	for i := len(q.hour) - 1; i >= 0 && resent > 0; i-- {
		m := &q.hour[i]
		a := diagnose.Activity{Received: int64(m.of[Received]), Deleted: int64(m.of[Deleted]), Returned: int64(m.of[Returned])}
		if a.Fails() && m.number < numberOf(now) {
			return a.Returned
		}
		resent -= a.Deleted - a.Returned
	}
	return 0
}
