package gateway

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"queues/gateway/requestlog"
)

// Reason classifies a [Rejection].
type Reason int

// Temporary reasons map to status 503 or 429, which clients retry. Permanent reasons map to another 4xx
// status.
const (
	// Internal means a panic, which is logged.
	Internal Reason = iota
	// Stopping means the server is shutting down.
	Stopping
	// NoMemory means the request or its response does not fit the memory budget.
	NoMemory
	// Busy means the server is overloaded, or a key has exceeded its rate limit.
	Busy
	// SlowBody means the body timed out. BrokenBody means it was incomplete.
	SlowBody
	BrokenBody
	// TooLarge and LongURL are bodies and request lines over the limit.
	TooLarge
	LongURL
	// BadHost means the Host header is malformed.
	BadHost
	// CrossSite means a browser sent the request for another site's page.
	CrossSite
	// TLSRequired means a plaintext request arrived where TLS is required.
	TLSRequired
	// Unavailable means the store or the audit log cannot be written.
	Unavailable
	// IncompleteSignature means a part of the signature is missing.
	IncompleteSignature
	// WrongSignature means the signature does not match the request, the server or the time.
	WrongSignature
	// UnknownKey means the access key, token or session is not recognized.
	UnknownKey
	// ExpiredToken means the session has expired.
	ExpiredToken
	// OutdatedSignature means the request uses Signature Version 2.
	OutdatedSignature
)

// Rejection describes, independently of any API, why the server rejected a request.
type Rejection struct {
	Reason Reason
	// Status is the default HTTP status. An API may use its own.
	Status int
	// Text is the explanation for the caller, in full sentences.
	Text string
	// Detail is optional and goes only to the log.
	Detail string
	// RetryAfter is how long the client should wait; zero if unknown.
	RetryAfter time.Duration
	// Precaution is true if the server suspects the reason but cannot confirm it. An API
	// may then still serve a health check.
	Precaution bool
	// mistake refines Reason for the advice of [Options.Calls].
	mistake requestlog.Mistake
}

// These rejections have fixed texts.
var (
	internal        = &Rejection{Reason: Internal, Status: http.StatusInternalServerError, Text: "An internal error occurred."}
	stopping        = &Rejection{Reason: Stopping, Status: http.StatusServiceUnavailable, Text: "The server is shutting down."}
	transferAborted = &Rejection{
		Reason: Stopping,
		Status: http.StatusServiceUnavailable,
		Text:   "The server is shutting down, and cannot wait for the rest of the body.",
	}
	noMemory = &Rejection{
		Reason: NoMemory,
		Status: http.StatusServiceUnavailable,
		Text:   "The server has reached its memory limit for requests and responses. Try again.",
	}
	busy = &Rejection{
		Reason: Busy,
		Status: http.StatusTooManyRequests,
		Text:   "The server has too much work waiting. Wait a short while and then retry the operation.",
	}
	slowBody = &Rejection{
		Reason: SlowBody,
		Status: http.StatusServiceUnavailable,
		Text:   "The body of the request did not arrive in time.",
	}
	brokenBody = &Rejection{Reason: BrokenBody, Status: http.StatusBadRequest, Text: "The body of the request could not be read."}
	emptyBody  = &Rejection{Reason: BrokenBody, Status: http.StatusBadRequest, Text: "A message needs a body of at least one byte."}
	badHost    = &Rejection{
		Reason: BadHost,
		Status: http.StatusBadRequest,
		Text:   "The Host of the request must be a name or address with an optional port.",
	}
	crossSite = &Rejection{
		Reason: CrossSite,
		Status: http.StatusForbidden,
		Text: "The request comes from a web page of another site, " +
			"which may not use this server. The server's --allow-origin option lists the origins that may.",
	}
	noToken = &Rejection{
		Reason: UnknownKey,
		Status: http.StatusUnauthorized,
		Text:   `Send a token as "Authorization: Bearer TOKEN". "queues key create NAME --token" makes one.`,
	}
	tlsRequired = &Rejection{
		Reason: TLSRequired,
		Status: http.StatusForbidden,
		Text:   "The server accepts requests over TLS only: use https:// in the endpoint.",
	}
)

// These rejections are for GET requests that may come from an unidentified web page.
var (
	unidentifiedPage = &Rejection{
		Reason:     CrossSite,
		Status:     http.StatusForbidden,
		Precaution: true,
		Text: "The request comes from a browser that does not say which web page sent it. " +
			"Use localhost in the address, or call from a page that the server's --allow-origin option lists.",
	}
	addressBarChange = &Rejection{
		Reason:     CrossSite,
		Status:     http.StatusForbidden,
		Precaution: true,
		Text: "From a browser's address bar, only Get and List actions work, because another site could redirect there. " +
			"Use curl or an SDK.",
	}
	publicHost = &Rejection{
		Reason:     CrossSite,
		Status:     http.StatusForbidden,
		Precaution: true,
		Text: "The Host is a public name, which a web page could point at this server. " +
			"Use POST or the server's address, or give the server that name with --public-url.",
	}
	reboundHost = &Rejection{
		Reason:     CrossSite,
		Status:     http.StatusForbidden,
		Precaution: true,
		Text: "The Host is a public name or a name in .local, which a web page could point at this server. " +
			"Use localhost, give the server that name with --public-url, or list the page's origin in --allow-origin.",
	}
)

// tooLarge returns the 413 rejection for a request body of more than limit bytes.
func tooLarge(limit int64) *Rejection {
	return &Rejection{
		Reason: TooLarge,
		Status: http.StatusRequestEntityTooLarge,
		Text:   fmt.Sprintf("The request must be shorter than %d bytes.", limit+1),
	}
}

// longURL returns the 414 rejection for a URL of more than limit bytes.
func longURL(limit int) *Rejection {
	return &Rejection{
		Reason: LongURL,
		Status: http.StatusRequestURITooLong,
		Text:   fmt.Sprintf("The URL must be shorter than %d bytes; send the parameters by POST.", limit+1),
	}
}

// rateLimitExceeded rejects a request over the rate limit of its key, or of its role if key is an ARN.
func rateLimitExceeded(key string, limit int, wait time.Duration) *Rejection {
	kind := "access key"
	if strings.HasPrefix(key, "arn:") {
		kind = "role"
	}
	return &Rejection{
		Reason:     Busy,
		Status:     http.StatusTooManyRequests,
		RetryAfter: wait,
		Text: fmt.Sprintf(
			"The %s %s is over its limit of %d requests per second. Wait a short while and then retry the operation.", kind, key, limit),
	}
}
