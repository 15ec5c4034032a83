package awsapi

import (
	"net/http"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// trafficActions maps the SQS operations of producers and consumers to their actions.
var trafficActions = map[string]engine.Action{
	"SendMessage": engine.ActionSend, "SendMessageBatch": engine.ActionSend, "ReceiveMessage": engine.ActionReceive,
	"DeleteMessage": engine.ActionAcknowledge, "DeleteMessageBatch": engine.ActionAcknowledge,
	"ChangeMessageVisibility": engine.ActionChangeVisibility, "ChangeMessageVisibilityBatch": engine.ActionChangeVisibility,
	"GetQueueUrl": engine.ActionFind, "GetQueueAttributes": engine.ActionFind, // a framework may stop after either one fails
}

// AccessOf decodes the request of a producer or consumer without executing it, and returns its action and
// its queue or topic. It returns false for any other request. home is the caller's account and region.
func AccessOf(r *http.Request, body []byte, home engine.Namespace) (engine.Access, bool) {
	req := sqsRequest(r)
	req.Body = body
	if isSignedFor(r, sns.Service) {
		call, err := snsCodec.Decode(&req)
		isPublish := call.Operation == sns.Publish || call.Operation == sns.PublishBatch
		if err != nil || !isPublish {
			return engine.Access{}, false
		}
		name, ok := topics.ParseTopicARN(sns.Resource(call.Input))
		return engine.Access{Action: engine.ActionSend, Name: engine.QueueName(name), Topic: true}, ok
	}
	call, err := sqs.Decode(sqs.Service.Detect(&req), &req, false)
	action := trafficActions[string(call.Operation)]
	if err != nil || action == "" {
		return engine.Access{}, false
	}
	name, ok := compat.Caller{Account: home.Account, Region: home.Region}.ParseQueueURL(sqs.Queue(call))
	return engine.Access{Action: action, Name: name}, ok
}
