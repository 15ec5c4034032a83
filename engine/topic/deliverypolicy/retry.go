package deliverypolicy

import (
	"cmp"
	"math"
	"strings"
	"time"
)

// retryPolicy is a schedule of retries. Its pointers are nil for members that were not given.
type retryPolicy struct {
	MinDelaySeconds int     `json:"minDelayTarget"`
	MaxDelaySeconds int     `json:"maxDelayTarget"`
	Retries         int     `json:"numRetries"`
	MaxDelayRetries *int    `json:"numMaxDelayRetries"`
	NoDelayRetries  *int    `json:"numNoDelayRetries"`
	MinDelayRetries *int    `json:"numMinDelayRetries"`
	Backoff         *string `json:"backoffFunction"`
}

// retryWithoutNulls is a retryPolicy as a topic shows it.
type retryWithoutNulls struct {
	MinDelaySeconds int     `json:"minDelayTarget"`
	MaxDelaySeconds int     `json:"maxDelayTarget"`
	Retries         int     `json:"numRetries"`
	MaxDelayRetries *int    `json:"numMaxDelayRetries,omitempty"`
	NoDelayRetries  *int    `json:"numNoDelayRetries,omitempty"`
	MinDelayRetries *int    `json:"numMinDelayRetries,omitempty"`
	Backoff         *string `json:"backoffFunction,omitempty"`
}

// filled returns a copy that has every member, or nil for nil. The other methods need one.
func (r *retryPolicy) filled() *retryPolicy {
	if r == nil {
		return nil
	}
	f := *r
	f.MaxDelayRetries = cmp.Or(r.MaxDelayRetries, new(0))
	f.NoDelayRetries = cmp.Or(r.NoDelayRetries, new(0))
	f.MinDelayRetries = cmp.Or(r.MinDelayRetries, new(0))
	f.Backoff = cmp.Or(r.Backoff, new("linear"))
	return &f
}

// RetryDelay returns the wait before retry n, in whole seconds. Retry 1 follows the first
// attempt. ok is false if the policy has no such retry.
func (p Policy) RetryDelay(n int) (delay time.Duration, ok bool) {
	r := p.sections.Healthy
	if n < 1 || n > r.Retries {
		return 0, false
	}
	return time.Duration(r.delaySeconds(n)) * time.Second, true
}

// risingRetries is the number of retries that the three phases of fixed delay leave.
func (r *retryPolicy) risingRetries() int {
	return r.Retries - *r.NoDelayRetries - *r.MinDelayRetries - *r.MaxDelayRetries
}

func (r *retryPolicy) delaySeconds(n int) int {
	// The rising retries are the steps from 0 to last.
	step := n - 1 - *r.NoDelayRetries - *r.MinDelayRetries
	last := r.risingRetries() - 1
	span := r.MaxDelaySeconds - r.MinDelaySeconds
	switch {
	case n <= *r.NoDelayRetries:
		return 0
	case step > last:
		return r.MaxDelaySeconds
	case step <= 0 || span == 0:
		return r.MinDelaySeconds
	case step == last:
		return r.MaxDelaySeconds
	}
	rise := backoffFunction(*r.Backoff)(float64(step), float64(last), float64(span))
	// Rounding errors must not take a second from a whole number.
	return r.MinDelaySeconds + int(rise+1e-9)
}

func (r *retryPolicy) totalSeconds() int {
	total := 0
	for n := 1; n <= r.Retries; n++ {
		total += r.delaySeconds(n)
	}
	return total
}

// curve rises from 0 at step 0 to span at step last. It is called only for the steps between.
type curve func(step, last, span float64) float64

// curves has the backoff functions. AWS publishes no formulas; these fit measured delays.
var curves = map[string]curve{
	"linear":      func(step, last, span float64) float64 { return span * step / last },
	"arithmetic":  func(step, last, span float64) float64 { return span * step * (step + 1) / (last * (last + 1)) },
	"geometric":   func(step, last, span float64) float64 { return math.Pow(step, math.Log(span)/math.Log(last)) },
	"exponential": func(step, last, span float64) float64 { return math.Pow(span+1, step/last) - 1 },
}

// backoffFunction returns the curve of that name, in any case, or nil.
func backoffFunction(name string) curve { return curves[strings.ToLower(name)] }
