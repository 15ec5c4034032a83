package awsapi

import (
	"strings"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// limitKinds are the errors that have the status 403, although they deny no permission.
var limitKinds = map[*protocol.Kind]bool{
	sqs.RequestThrottled: true, sqs.OverLimit: true, sqs.PurgeQueueInProgress: true,
	sns.TopicLimitExceeded: true, sns.SubscriptionLimitExceeded: true, sns.FilterPolicyLimitExceeded: true,
}

// auditOwner tells the audit log whose queue or topic the call names, by URL or by ARN.
func (c *call) auditOwner() {
	if !c.IsAudited() {
		return
	}
	resource := sqs.Queue(c.decoded) + ":" + sns.Resource(c.decoded.Input) + ":" + c.req.Path
	for part := range strings.FieldsFuncSeq(resource, func(r rune) bool { return r == '/' || r == ':' }) {
		if engine.IsAccount(part) {
			c.AuditNamespace(engine.Namespace{Account: part})
			return
		}
	}
}

// auditMessages tells the audit log the messages that an output has accepted or hands out.
func (c *call) auditMessages(output any) {
	switch out := output.(type) {
	case *sqs.SendMessageOutput:
		c.AuditMessage(*out.MessageID)
	case *sqs.SendMessageBatchOutput:
		for _, sent := range out.Successful {
			c.AuditMessage(*sent.MessageID)
		}
	case *sqs.ReceiveMessageOutput:
		for _, m := range out.Messages {
			c.AuditMessage(*m.MessageID)
		}
	case *sns.PublishOutput:
		c.AuditMessage(*out.MessageID)
	case *sns.PublishBatchOutput:
		for _, published := range out.Successful {
			c.AuditMessage(*published.MessageID)
		}
	}
}
