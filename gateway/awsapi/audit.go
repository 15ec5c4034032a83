package awsapi

import (
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// limitKinds are the errors whose 403 status reports a limit rather than denied access.
var limitKinds = map[*protocol.Kind]bool{
	sqs.RequestThrottled:          true,
	sqs.OverLimit:                 true,
	sqs.PurgeQueueInProgress:      true,
	sns.TopicLimitExceeded:        true,
	sns.SubscriptionLimitExceeded: true,
	sns.FilterPolicyLimitExceeded: true,
}

// auditMessages adds the IDs of the messages that were sent, published or received to the audit record.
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
