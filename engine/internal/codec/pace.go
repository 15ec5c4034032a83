package codec

import "math/bits"

// lateStep is how late a step may come, in milliseconds, before its task counts as kept
// waiting.
const lateStep = 20

// Pace is what a move task stores to keep to its rate. Times are Unix milliseconds.
type Pace struct {
	// From: the k-th message may go at From + ceil(k seconds / rate), from k = 0.
	From int64
	// Due is the time of the next step.
	Due int64
}

// Begin returns how many messages a step may move now, up to most. A delayed
// task does not catch up. A rate of zero means no limit.
func (p *Pace) Begin(now int64, rate int, moved, most int64) int64 {
	p.From += max(0, now-p.Due-lateStep)
	return p.allowance(now, rate, moved, most)
}

// End sets the time of the next step.
func (p *Pace) End(now int64, rate int, moved int64) {
	p.Due = now
	if r := int64(rate); p.allowance(now, rate, moved, 1) == 0 {
		p.Due = p.From + moved/r*1000 + (moved%r*1000+r-1)/r
	}
}

func (p *Pace) allowance(now int64, rate int, moved, most int64) int64 {
	high, low := bits.Mul64(uint64(max(0, now-p.From)), uint64(rate))
	if rate <= 0 || high > 0 || low>>62 > 0 {
		return most
	}
	return max(0, min(1+int64(low)/1000-moved, most))
}
