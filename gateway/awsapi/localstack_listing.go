package awsapi

import (
	"context"
	"strings"

	"queues/compat"
	"queues/gateway"
	"queues/protocol"
	"queues/protocol/sqs"
)

// listingPath is where LocalStack lists the messages of a queue without receiving them.
const listingPath = "/_aws/sqs/messages"

// Lister lists a queue's messages without receiving them. [compat.Service] implements it.
type Lister interface {
	ListMessages(ctx context.Context, caller compat.Caller, l compat.Listing) (compat.Result, *protocol.Error)
}

var (
	errNoListing   = loggedError(protocol.AccessDenied, listingPath+` needs "queues dev", or a server with --keys and a caller with queue:Peek.`)
	errOnlyReceive = loggedError(protocol.UnknownOperation, listingPath+" supports only the ReceiveMessage action.")
)

// detectListing recognizes a request for LocalStack's message listing, and adjusts its path and format for
// decoding. It runs even if the listing is disabled, so that such a request never becomes a real receive.
func (c *call) detectListing() {
	rest, ok := strings.CutPrefix(c.req.Path, listingPath)
	endsAtSegment := rest == "" || rest[0] == '/'
	if !ok || !endsAtSegment {
		return
	}

	c.listing = true
	c.req.Path = "/"
	if len(rest) > 1 {
		c.req.Path = "/queue" + rest // /REGION/ACCOUNT/NAME, as a queue URL
	}
	if c.codec.Format == protocol.QueryJSON {
		c.codec.Format = protocol.XMLAsJSON
	}
}

// list serves LocalStack's message listing, which returns messages without receiving them. The action
// defaults to ReceiveMessage.
func (s *SQS) list(c *call) protocol.Response {
	query := []byte(c.req.RawQuery)
	form := c.req.Body
	if !namesAction(query) && !namesAction(form) {
		c.req.RawQuery += "&Action=ReceiveMessage"
	}

	// decode fills the log entry, which must be corrected even if the request is invalid.
	const anyRoot = false
	err := c.decode(anyRoot)
	c.Entry.Action = "ListMessages"
	c.Entry.Changes = false
	switch {
	case s.options.Lister == nil:
		return c.fail(errNoListing)
	case err != nil:
		return c.fail(err)
	case c.decoded.Operation != sqs.ReceiveMessage:
		return c.fail(errOnlyReceive)
	}

	_, hasToken := c.Token()
	if hasToken {
		if rejection := c.RequireToken(); rejection != nil {
			return c.fail(sqsErrorOf(rejection))
		}
	}

	result, err := s.options.Lister.ListMessages(c.Request.Context(), s.callerOf(c), compat.Listing{
		QueueURL:  sqs.Queue(c.decoded),
		Invisible: isParamTrue("ShowInvisible", query, form),
		Delayed:   isParamTrue("ShowDelayed", query, form),
	})
	if err != nil {
		return c.fail(err)
	}

	c.auditMessages(result.Output)
	if rejection := c.AuditRead(); rejection != nil {
		return c.fail(sqsErrorOf(rejection))
	}
	return c.encode(result, nil)
}

// isParamTrue reports whether a parameter is "true" or "1".
func isParamTrue(name string, query, form []byte) bool {
	value, ok := gateway.Param(query, name)
	if !ok {
		value, _ = gateway.Param(form, name)
	}
	return value == "1" || strings.EqualFold(value, "true")
}
