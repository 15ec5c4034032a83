package rest

import (
	"net/http"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

// defaultMessageBytes is the default message size limit of queues created through this API.
// A batch may always be that large.
const defaultMessageBytes = 256 << 10

// Limits apply only to this API. Zero means no limit.
type Limits struct {
	// Rates are the per-queue rate limits that apply if the engine has none.
	Rates engine.QueueRates
	// MaxSends limits concurrent sends to one queue.
	MaxSends int
	// MaxQueues bounds the queues of a project in a region.
	MaxQueues int
	// LiveRate limits the calls per second from one address under /live/v1. ForgedRate limits
	// calls that have only forged handles. Separate limits keep an attacker from locking out
	// workers behind the same proxy.
	LiveRate   int
	ForgedRate int
}

// DefaultLimits returns the limits of "queues serve".
func DefaultLimits() Limits {
	return Limits{
		Rates:      engine.QueueRates{Standard: 3000, FIFO: 300},
		MaxSends:   256,
		MaxQueues:  1000,
		LiveRate:   30_000,
		ForgedRate: 100,
	}
}

// applyTo returns g with this API's rate and concurrency limits applied.
func (l *Limits) applyTo(g engine.Grant) engine.Grant {
	rate := l.Rates.Standard
	if g.Kind == engine.FIFO && !compat.HighThroughput(g.Queue) {
		rate = l.Rates.FIFO
	}
	return g.WithLimits(engine.Limits{Rate: rate, MaxSends: l.MaxSends, CountWaitsLate: true})
}

// throttleLive counts a call under /live/v1 against the rate limit of the client's IP address, and returns
// a 429 error if the limit is exceeded. If forged is true, it uses the separate limit for invalid receipt
// handles.
func (api *API) throttleLive(r *request, forged bool) error {
	limiter := &api.live
	rate := api.options.Limits.LiveRate
	what := "calls"
	if forged {
		limiter = &api.forged
		rate = api.options.Limits.ForgedRate
		what = "calls with invalid receipt handles"
	}

	address, _ := r.who.Request.Value("aws:SourceIp")
	wait := limiter.Take(address, engine.Rate{PerSecond: rate}, r.engine.Clock().Now())
	if wait == 0 {
		return nil
	}

	err := jsonapi.Throttled(engine.LimitQueuesAPI, "This address is over its limit of %d %s per second.", rate, what)
	err.RetryAfter = wait
	if forged {
		// The cause would raise a notice, which a caller with a forged request must not be able to do.
		err.Cause = nil
	}
	return err
}

// Settles reports whether a request with a token acknowledges messages or changes their visibility.
func Settles(r *http.Request) bool {
	path := r.URL.Path
	return IsAPIPath(path) && (strings.HasSuffix(path, "/messages/acknowledge") || strings.HasSuffix(path, "/messages/visibility"))
}
