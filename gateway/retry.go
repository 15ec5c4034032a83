package gateway

import (
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"
)

// rests are from and until when after a refusal a client should try again, by the
// reason. Each is told a time of its own, so that they do not all come back at once.
// The SDKs of AWS wait for 5 s at most.
var rests = map[Reason][2]time.Duration{
	Stopping:    {time.Second, 3 * time.Second}, // another server has to start
	Full:        {time.Second, 3 * time.Second},
	NoMemory:    {100 * time.Millisecond, time.Second},
	Busy:        {100 * time.Millisecond, time.Second},
	SlowBody:    {100 * time.Millisecond, time.Second},
	Unavailable: {time.Second, 5 * time.Second}, // somebody has to make room on the disk
}

// RetryAfter lets the answer say when the client may try again: after the given time,
// or, for zero, after one that suits the reason. Answers with status 503 or 429 say so
// by themselves.
func (x *Exchange) RetryAfter(r Reason, after time.Duration) {
	if after == 0 {
		rest, ok := rests[r]
		if !ok {
			rest = rests[Unavailable]
		}
		after = (rest[0] + rand.N(rest[1]-rest[0])).Truncate(time.Millisecond)
	}
	after = (after + time.Millisecond - 1).Truncate(time.Millisecond) // never too early
	x.SetHeader("x-amz-retry-after", strconv.FormatInt(after.Milliseconds(), 10))
	x.SetHeader("Retry-After", strconv.Itoa(int((after+time.Second-1)/time.Second)))
}

// mayPass adds when to try again to an answer of that status, if that makes sense.
func (x *Exchange) mayPass(status int) {
	switch {
	case status != http.StatusServiceUnavailable && status != http.StatusTooManyRequests || x.w.Header()["Retry-After"] != nil:
	case x.refusal != nil:
		x.RetryAfter(x.refusal.Reason, x.refusal.RetryAfter)
	case x.s.draining.Load():
		x.RetryAfter(Stopping, 0)
	default:
		x.RetryAfter(Unavailable, 0)
	}
}
