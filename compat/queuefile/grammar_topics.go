package queuefile

import (
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/topic/filterpolicy"
)

func topicsShape() *shape {
	name := matching(`^[A-Za-z0-9_-]{1,256}(\.fifo)?$`, "a name of 1 to 256 letters, digits, hyphens and underscores, which may end in .fifo", "")
	one := &shape{
		kind:     mapping,
		nullable: true,
		fields: fields{
			"attributes": topicAttributesShape(),
			"tags": {
				kind: mapping,
				help: "Tags to set on the topic. Tags that the file does not name are kept.",
				each: plain(text, ""),
			},
			"policy": plain(document, "Access policy, in the IAM policy language."),
			"subscriptions": {
				kind: list,
				help: "Subscriptions, each with one of queue, url and function. Subscriptions that the file does not name are kept.",
				each: subscriberShape(),
			},
		},
	}
	return &shape{
		kind: mapping,
		help: "Topics by name. A name that ends in .fifo makes a FIFO topic.",
		keys: name,
		each: one,
	}
}

// topicAttributesShape describes a topic's "attributes" key. It omits unsupported features, such as
// archives and delivery logs.
func topicAttributesShape() *shape {
	return &shape{
		kind:   mapping,
		asText: true,
		help:   "SNS topic attributes.",
		fields: fields{
			"DisplayName":                   plain(text, "Display name. It is stored but has no effect."),
			"TracingConfig":                 plain(text, "PassThrough or Active. It is stored but has no effect."),
			"FifoTopic":                     plain(boolean, "Optional, because the .fifo suffix determines the type."),
			topic.DeliveryPolicy:            plain(document, "Default retry policy for HTTP subscriptions."),
			topic.SignatureVersion:          plain(text, "1 signs with SHA-1, and 2 with SHA-256. Default: 1."),
			topic.KMSMasterKeyID:            plain(text, "Key that encrypts messages awaiting delivery to a URL or function."),
			topic.MaximumMessageSize:        between(1024, engine.ChunkBytes, "Maximum size of a message, in bytes. Default: 262144."),
			topic.ContentBasedDeduplication: plain(boolean, "Use a hash of the body as the default deduplication ID (FIFO topics only)."),
			topic.FIFOThroughputScope:       plain(text, "Scope of deduplication IDs: Topic or MessageGroup (FIFO topics only)."),
		},
	}
}

func subscriberShape() *shape {
	nameOrARN := func(help string) *shape {
		return matching(`^([A-Za-z0-9_-]+(\.fifo)?|arn:.+)$`, "a name or an ARN", help)
	}

	scopes := []string{string(filterpolicy.MessageAttributes), string(filterpolicy.MessageBody)}
	return &shape{
		kind: mapping,
		fields: fields{
			"queue":           nameOrARN("The name of a queue in this file, or the ARN of any queue."),
			"url":             secretShape("HTTP or HTTPS endpoint, which must confirm the subscription."),
			"function":        nameOrARN("The name of a Lambda function."),
			"raw":             plain(boolean, "Deliver the message body without the SNS envelope."),
			"filter":          plain(document, "SNS filter policy. Only matching messages are delivered."),
			"filterScope":     oneOf("Part of the message that the filter applies to. Default: MessageAttributes.", scopes...),
			"deadLetterQueue": nameOrARN("Queue for undeliverable messages: a name in this file, or an ARN."),
			"deliveryPolicy":  plain(document, "SNS delivery policy, which controls retries to a URL."),
		},
	}
}
