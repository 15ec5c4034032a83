package awsapi

import (
	"cmp"
	"net/http"

	"queues/compat"
	"queues/engine"
	"queues/gateway"
	"queues/gateway/requestlog"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// TargetOf decodes an SQS or SNS request without executing it, and returns its action and its queue or topic, as far
// as they are known. body may be nil. home is the caller's account and region.
func TargetOf(r *http.Request, body []byte, home engine.Namespace) (action string, target requestlog.Target) {
	req := sqsRequest(r)
	req.Body = body

	// Decoding errors are ignored, because an invalid request may still name its action and its target.
	if isSignedFor(r, sns.Service) {
		call, _ := snsCodec.Decode(&req)
		target.Name = topicOf(call.Input)
		target.Name.Namespace = cmp.Or(target.Name.Namespace, home)
		target.IsTopic = true
		return string(call.Operation), target
	}

	const anyPath = false
	call, _ := sqs.Decode(sqs.Service.Detect(&req), &req, anyPath)
	url := gateway.WithoutEndpointToken(sqs.Queue(call))
	target.Name, _ = compat.Caller{Account: home.Account, Region: home.Region}.ParseQueueURL(url)
	return string(call.Operation), target
}
