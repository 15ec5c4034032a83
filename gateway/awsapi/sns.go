package awsapi

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/base/arn"
	"queues/gateway"
	"queues/gateway/requestlog"
	"queues/protocol"
	"queues/protocol/sns"
)

// TopicService executes decoded SNS calls. [topics.Service] implements it.
type TopicService interface {
	Do(ctx context.Context, caller topics.Caller, call protocol.Call) (compat.Result, *protocol.Error)
}

// SNS serves the SNS API, and the certificate that subscribers use to verify notifications.
type SNS struct {
	Service TopicService
	// Certificate returns the PEM certificate for a URL path, or "" if there is none.
	Certificate func(ctx context.Context, path string) (string, error)
	// SQS holds the options of the SQS API, so that a caller's topics and queues share a namespace.
	SQS Options
}

var snsCodec = protocol.Codec{Service: sns.Service, Format: protocol.Query}

// isCertificate reports whether a request is for a SigningCertURL.
func isCertificate(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Path, "/SimpleNotificationService-") && strings.HasSuffix(r.URL.Path, ".pem") && r.Method == http.MethodGet
}

// Serve handles an SNS call or a request for the signing certificate.
func (s *SNS) Serve(x *gateway.Exchange) {
	c := beginSNS(x)
	if isCertificate(x.Request) {
		c.write(s.certificate(c))
		return
	}
	c.write(s.respond(c))
}

// Reject writes the rejection as an SNS error. The certificate is public, so it is served under
// any host name.
func (s *SNS) Reject(x *gateway.Exchange, r *gateway.Rejection) {
	c := beginSNS(x)
	if r.Precaution && isCertificate(x.Request) {
		c.write(s.certificate(c))
		return
	}
	c.write(c.fail(snsErrorOf(r)))
}

func beginSNS(x *gateway.Exchange) *call {
	r := x.Request
	x.Entry.Protocol = snsCodec.Name()
	x.Entry.SNS = true
	return &call{Exchange: x, codec: snsCodec, req: protocol.Request{Method: r.Method, RawQuery: r.URL.RawQuery}}
}

// respond reads, decodes and executes an SNS call, and returns the response without writing it.
func (s *SNS) respond(c *call) protocol.Response {
	if resp, done := c.checkMethod(); done {
		return resp
	}

	c.IgnoreDisconnect()
	if rejection := c.readBody(); rejection != nil {
		return c.fail(snsErrorOf(rejection))
	}
	if !c.Caller.IsValidForService(sns.Service.Name) {
		c.Entry.Mistake = requestlog.WrongService
		return c.fail(loggedError(protocol.InvalidSignature, wrongScope(sns.Service)))
	}

	err := c.decodeWith(snsErrorOf, func() (protocol.Call, *protocol.Error) { return snsCodec.Decode(&c.req) })
	if err != nil {
		return c.fail(err)
	}

	c.Entry.Changes = snsChanges[c.decoded.Operation]
	name := topicOf(c.decoded.Input)
	c.Entry.Topic = name.Name
	c.AuditNamespace(name.Namespace)

	caller := topics.Caller{Caller: s.SQS.emulatorCaller(c), Unsigned: !c.Caller.Signed}
	if c.decoded.Operation == sns.Subscribe {
		caller.BaseURL = s.SQS.External.BaseURL(caller.BaseURL)
		caller.ARN = *callerIdentity(&c.Caller).ARN
		if id := c.Caller.Identity(); id != nil {
			caller.ARN = id.LastingARN()
		}
	}

	result, err := s.Service.Do(c.Request.Context(), caller, c.decoded)
	if err != nil {
		c.Entry.TopicNamespace = name.Namespace
	}
	c.Entry.Published = publishedCount(result.Output)
	if c.Entry.Published > 0 {
		c.RecordPublish(name, c.Entry.Published)
	}

	response := c.encodeWithWarning(caller.Caller, result, s.SQS.explainRegion(caller.Region, err))
	topicIsMissing := c.decoded.Operation == sns.Subscribe && err != nil && err.Kind == sns.TopicNotFound
	if topicIsMissing && s.SQS.Like == LocalStack && caller.Lenient {
		c.Entry.Hint = func() string { return missingTopicHint }
	}
	return response
}

const missingTopicHint = "create the topic first, as AWS requires; to accept this call as LocalStack did before version 4.1, pass --like localstack:3 or set QUEUES_LIKE=localstack:3"

// publishedCount returns the number of messages that a Publish or PublishBatch call accepted, and 0 for other
// outputs.
func publishedCount(output any) int {
	switch out := output.(type) {
	case *sns.PublishOutput:
		return 1
	case *sns.PublishBatchOutput:
		return len(out.Successful)
	}
	return 0
}

func (s *SNS) certificate(c *call) protocol.Response {
	c.Entry.Action = "GetCertificate"
	text, err := s.Certificate(c.Request.Context(), c.Request.URL.Path)
	if err != nil {
		return c.fail(&protocol.Error{Kind: protocol.ServiceUnavailable, Cause: err})
	}

	if text == "" {
		return c.fail(sns.ResourceNotFound.New("This server has not signed with that certificate."))
	}
	return protocol.Response{Status: http.StatusOK, ContentType: "text/plain", Body: []byte(text)}
}

// snsChanges lists the actions that are always logged. CreateTopic is logged if it created a topic.
var snsChanges = map[protocol.Operation]bool{
	sns.DeleteTopic:               true,
	sns.SetTopicAttributes:        true,
	sns.AddPermission:             true,
	sns.RemovePermission:          true,
	sns.TagResource:               true,
	sns.UntagResource:             true,
	sns.Subscribe:                 true,
	sns.ConfirmSubscription:       true,
	sns.Unsubscribe:               true,
	sns.SetSubscriptionAttributes: true,
}

// topicOf returns the topic in the input of an SNS call. Its name is empty if there is no valid name, and its namespace
// is zero unless the input has an ARN.
func topicOf(input any) engine.QueueName {
	name := engine.QueueName{Name: sns.Resource(input)}
	if a, ok := arn.Parse(name.Name); ok {
		name.Namespace = engine.Namespace{Account: a.Account, Region: a.Region}
		name.Name, _, _ = strings.Cut(a.Resource, ":") // a subscription's ID may follow
	}

	if !topics.ValidName(name.Name) {
		return engine.QueueName{}
	}
	return name
}

// snsErrorOf converts a rejection to an SNS error.
func snsErrorOf(r *gateway.Rejection) *protocol.Error {
	switch r.Reason {
	case gateway.Internal:
		return sns.InternalError.New("")
	case gateway.TooLarge, gateway.LongURL:
		return &protocol.Error{Kind: sns.InvalidParameter, Message: "Invalid parameter: Message too long", Cause: errors.New(r.Text)}
	case gateway.Busy:
		e := loggedError(protocol.Throttling, r.Text)
		e.RetryAfter = r.RetryAfter
		return e
	}
	return sqsErrorOf(r)
}

// failedPublishes summarizes the failed entries of a PublishBatch call. It returns nil if there are none.
func failedPublishes(result *compat.Result) *requestlog.Failure {
	out, ok := result.Output.(*sns.PublishBatchOutput)
	if !ok || len(out.Failed) == 0 {
		return nil
	}
	return &requestlog.Failure{Code: *out.Failed[0].Code, Text: *out.Failed[0].Message, Entries: len(out.Failed)}
}
