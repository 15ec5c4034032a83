package monitor

import (
	"fmt"
	"time"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

// FaultCode names a way in which a dead-letter queue is set up wrongly.
type FaultCode string

// The faults.
const (
	TargetMissing  FaultCode = "target_missing"
	RedriveLoop    FaultCode = "redrive_loop"
	ShortRetention FaultCode = "short_retention"
)

// LongestRetention is the best retention for a dead-letter queue.
const LongestRetention = 14 * 24 * time.Hour

// longestLoop bounds how many queues a loop is followed through.
const longestLoop = 8

// Fault returns what is wrong with where a queue's dead letters go; empty for nothing.
func (v *View) Fault(q *Queue) FaultCode {
	if q.Queue.Redrive == nil {
		return ""
	}
	target := v.Target(q)
	if target == nil {
		return TargetMissing
	}
	for i, next := 0, target; i < longestLoop && next != nil; i, next = i+1, v.Target(next) {
		if next == q {
			return RedriveLoop
		}
	}
	// The age of a FIFO queue's dead letter starts again.
	if kept := target.Queue.Retention; q.Queue.Kind == engine.Standard && kept <= q.Queue.Retention && kept < LongestRetention {
		return ShortRetention
	}
	return ""
}

// Explain returns a queue's fault in words, and the name of the queue that the
// text is about.
func (v *View) Explain(q *Queue, fault FaultCode) (about, text string) {
	name, target := q.Queue.Name.Name, q.target().Name
	switch fault {
	case TargetMissing:
		return name, fmt.Sprintf("%s sends its dead letters to %s, which does not exist. They stay in %[1]s until it does.", name, target)
	case RedriveLoop:
		return name, fmt.Sprintf("%s gets its own dead letters back by way of %s, so a message that fails is never set aside.", name, target)
	}
	return target, fmt.Sprintf("%s keeps messages for %s, no longer than %s does. A dead letter keeps its age, so it can expire right after it arrives.",
		target, diagnose.Period(v.Target(q).Queue.Retention), name)
}
