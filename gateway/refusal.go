package gateway

import (
	"fmt"
	"net/http"
	"time"
)

// Reason is why the front refuses a request.
type Reason int

// The reasons. What may pass is a 503 or 429, which clients try again; what cannot
// pass is a 4xx.
const (
	// Internal is a panic, which is in the log.
	Internal Reason = iota
	// Stopping is a server that has begun to stop.
	Stopping
	// Full is a server that has too many connections.
	Full
	// NoMemory is a server without room for the request or its answer.
	NoMemory
	// Busy is a server in which too much work waits, or a key over its rate.
	Busy
	// SlowBody and BrokenBody are bodies that did not arrive in time, or not whole.
	SlowBody
	BrokenBody
	// TooLarge and LongURL are bodies and request lines over the limit.
	TooLarge
	LongURL
	// BadHost is a Host header that is none.
	BadHost
	// ForeignPage is a page of another site, which made a browser send the request.
	ForeignPage
	// Exposed is a request in the clear where TLS is asked for.
	Exposed
	// Unavailable is a server that cannot store anything. The front never says so.
	Unavailable
	// IncompleteSignature to OutdatedSignature are signatures that are not accepted:
	// one that lacks something, one that is not right for this request, server or
	// time, one of a key or session that is not known, or has ended, and one of
	// another version.
	IncompleteSignature
	WrongSignature
	UnknownKey
	ExpiredToken
	OutdatedSignature
)

// Refusal is the front's refusal of a request, in words that suit every API.
type Refusal struct {
	Reason Reason
	// Status is the HTTP status for it. APIs that have one of their own use that.
	Status int
	// Text is for people: whole sentences.
	Text string
	// Detail is for the log alone; mostly it is empty.
	Detail string
	// RetryAfter is how long the client should wait; zero if that is not known.
	RetryAfter time.Duration
}

// Refusals without a limit in their text.
var (
	internal    = &Refusal{Reason: Internal, Status: http.StatusInternalServerError, Text: "The server has failed."}
	stopping    = &Refusal{Reason: Stopping, Status: http.StatusServiceUnavailable, Text: "The server is shutting down."}
	full        = &Refusal{Reason: Full, Status: http.StatusServiceUnavailable, Text: "The server has too many open connections. Try again."}
	noMemory    = &Refusal{Reason: NoMemory, Status: http.StatusServiceUnavailable, Text: "The server holds too many bytes of requests and answers. Try again."}
	busy        = &Refusal{Reason: Busy, Status: http.StatusTooManyRequests, Text: "The server has too much work waiting. Wait a short while and then retry the operation."}
	slowBody    = &Refusal{Reason: SlowBody, Status: http.StatusServiceUnavailable, Text: "The body of the request did not arrive in time."}
	brokenBody  = &Refusal{Reason: BrokenBody, Status: http.StatusBadRequest, Text: "The body of the request could not be read."}
	badHost     = &Refusal{Reason: BadHost, Status: http.StatusBadRequest, Text: "The Host of the request must be a name or address with an optional port."}
	foreignPage = &Refusal{Reason: ForeignPage, Status: http.StatusForbidden, Text: "The request comes from a web page of another site, " +
		"which may not use this server. The server's --allow-origin option lists the origins that may."}
	noToken = &Refusal{Reason: UnknownKey, Status: http.StatusUnauthorized, Text: `Send a token as "Authorization: Bearer TOKEN". "queues keys new NAME --token" makes one.`}
	exposed = &Refusal{Reason: Exposed, Status: http.StatusForbidden, Text: "The server takes requests over TLS only: use https:// in the endpoint."}
)

// tooLarge refuses a body over the limit.
func tooLarge(limit int64) *Refusal {
	return &Refusal{Reason: TooLarge, Status: http.StatusRequestEntityTooLarge, Text: fmt.Sprintf("The request must be shorter than %d bytes.", limit+1)}
}

// longURL refuses a request line over the limit.
func longURL(limit int) *Refusal {
	return &Refusal{Reason: LongURL, Status: http.StatusRequestURITooLong, Text: fmt.Sprintf("The URL must be shorter than %d bytes; send the parameters by POST.", limit+1)}
}

// overRate refuses a request of a key that has made too many.
func overRate(key string, limit int, sharing string, wait time.Duration) *Refusal {
	return &Refusal{Reason: Busy, Status: http.StatusTooManyRequests, RetryAfter: wait, Text: fmt.Sprintf(
		"The access key %s is over its limit of %d requests a second%s. Wait a short while and then retry the operation.", key, limit, sharing)}
}
