package codec

import "math/bits"

// lateStepMS is how late a step may run before its task counts as delayed.
const lateStepMS = 20

// MoveSchedule is the stored state with which a move task limits its rate. Times are Unix milliseconds. PostgreSQL
// stores it as JSON, so the field names must not change.
type MoveSchedule struct {
	// From is the start of the schedule: message k, counted from 0, may move at
	// From + ceil(k seconds / rate).
	From int64
	// Due is the time of the next step.
	Due int64
}

// Begin returns how many messages a message move task may move now, up to limit. moved is the task's total
// so far, and rate is in messages per second, with zero for no limit. If the task is late, Begin shifts
// the schedule to avoid a burst.
func (s *MoveSchedule) Begin(nowMS int64, rate int, moved, limit int64) int64 {
	s.From += max(0, nowMS-s.Due-lateStepMS)
	return s.allowance(nowMS, rate, moved, limit)
}

// End sets Due to the earliest time at which the rate allows another message. moved is the task's total so
// far.
func (s *MoveSchedule) End(nowMS int64, rate int, moved int64) {
	s.Due = nowMS
	if s.allowance(nowMS, rate, moved, 1) == 0 {
		s.Due = s.From + offsetMS(rate, moved)
	}
}

// Pause follows [MoveSchedule.End], and postpones the next step until untilMS unless it is due later. The
// schedule resumes at that step, so that the task does not make up for the pause with a burst.
func (s *MoveSchedule) Pause(untilMS int64, rate int, moved int64) {
	s.Due = max(s.Due, untilMS)
	if rate > 0 {
		s.From = s.Due - offsetMS(rate, moved)
	}
}

// offsetMS returns how long after the start of a schedule message k may move. rate must be positive.
func offsetMS(rate int, k int64) int64 {
	r := int64(rate)
	return k/r*1000 + (k%r*1000+r-1)/r
}

// allowance returns how many more messages the schedule allows at nowMS, up to limit.
func (s *MoveSchedule) allowance(nowMS int64, rate int, moved, limit int64) int64 {
	high, low := bits.Mul64(uint64(max(0, nowMS-s.From)), uint64(rate))
	if rate <= 0 || high > 0 || low>>62 > 0 {
		return limit
	}
	return max(0, min(1+int64(low)/1000-moved, limit))
}
