package apitypes

import (
	"queues/engine/topic"
)

// Topic is a row of the list of topics. Its numbers cover all nodes.
type Topic struct {
	Name string `json:"name"`
	Type string `json:"type"`
	// Published is a moving average per minute. History has a count for each minute of the last
	// hour.
	Published         int64   `json:"published"`
	PublishedTotal    int64   `json:"publishedTotal"`
	DeduplicatedTotal int64   `json:"deduplicatedTotal,omitempty"`
	LastPublish       Time    `json:"lastPublish,omitzero"`
	History           []int64 `json:"history"`
	// SubscriptionCount counts all subscriptions, and NeedAttention those that have a notice.
	SubscriptionCount int `json:"subscriptionCount"`
	NeedAttention     int `json:"needAttention"`
	// Subscribers has up to 100, those with a notice first.
	Subscribers []Subscriber `json:"subscribers"`
	// Notice is the topic's own, or the worst of its subscriptions.
	Notice *Notice `json:"notice,omitempty"`
}

// Subscriber names a topic subscription and where its copies go.
type Subscriber struct {
	// ID is the subscription's ID.
	ID       string         `json:"id"`
	Protocol topic.Protocol `json:"protocol"`
	// Name is the name of a queue or function, the scheme and host of a URL, or otherwise the endpoint. In
	// an [Outcome], a URL includes its path.
	Name string `json:"name"`
	// In is "REGION,ACCOUNT" for a queue outside the topic's namespace.
	In        string      `json:"in,omitempty"`
	State     topic.State `json:"state"`
	Raw       bool        `json:"raw"`
	HasFilter bool        `json:"hasFilter"`
	// DeadLetterQueue receives undeliverable messages. DeadLetterIn is its namespace, in the format of In.
	DeadLetterQueue string  `json:"deadLetterQueue,omitempty"`
	DeadLetterIn    string  `json:"deadLetterIn,omitempty"`
	Notice          *Notice `json:"notice,omitempty"`
}

// TopicSubscription is the full view of one subscription of a topic.
type TopicSubscription struct {
	Subscriber
	ARN string `json:"arn"`
	// Endpoint is an ARN, an address, or a URL without its user, password and query.
	Endpoint string `json:"endpoint"`
	// Filter is the JSON text of the filter policy. FilterScope says what it tests.
	Filter      string `json:"filter,omitempty"`
	FilterScope string `json:"filterScope,omitempty"`
	// DeliveryPolicy is the JSON text that sets the retries of a URL.
	DeliveryPolicy string `json:"deliveryPolicy,omitempty"`
	// Expires is when an unconfirmed subscription expires.
	Expires Time       `json:"expires,omitzero"`
	Counts  CopyCounts `json:"counts"`
	Drops   *Drops     `json:"drops,omitempty"`
	// Waiting counts the copies in the backlog of an endpoint or a function.
	Waiting     int64  `json:"waiting"`
	LastError   string `json:"lastError,omitempty"`
	LastErrorAt Time   `json:"lastErrorAt,omitzero"`
	// CanEdit is true if the caller may change the subscription's settings.
	CanEdit bool `json:"canEdit"`
}

// CopyCounts counts a subscription's deliveries by outcome, on this node since it started.
type CopyCounts struct {
	Delivered    int64 `json:"delivered"`
	Filtered     int64 `json:"filtered"`
	DeadLettered int64 `json:"deadLettered"`
	Dropped      int64 `json:"dropped"`
}

// Drops counts the messages that all nodes have dropped since the notice was last dismissed. Reason and At
// describe the latest drop.
type Drops struct {
	Count  int64  `json:"count"`
	Reason string `json:"reason"`
	At     Time   `json:"at"`
}

// TopicDetail is a topic with its attributes and subscriptions.
type TopicDetail struct {
	Topic
	ResourceID        string `json:"resourceId"`
	ARN               string `json:"arn"`
	CreatedAt         Time   `json:"createdAt"`
	MaxMessageBytes   int    `json:"maxMessageBytes"`
	ContentBasedDedup bool   `json:"contentBasedDedup"`
	// Attributes has the SNS attributes that were set.
	Attributes map[string]string `json:"attributes,omitempty"`
	Tags       map[string]string `json:"tags,omitempty"`
	// KeyIgnored is true if the attribute KmsMasterKeyId has no effect, because the server has no key file.
	KeyIgnored bool `json:"keyIgnored,omitempty"`
	// Subscriptions lists all subscriptions, in the same order as Subscribers.
	Subscriptions []TopicSubscription `json:"subscriptions"`
	Publishers    Callers             `json:"publishers"`
	// OtherNodes is the number of other running nodes, whose deliveries are not counted.
	OtherNodes int              `json:"otherNodes,omitempty"`
	Rev        string           `json:"rev"`
	Can        TopicPermissions `json:"can"`
}

// TopicList is a page of topics. Total counts those that match.
type TopicList struct {
	Topics []Topic          `json:"topics"`
	Total  int              `json:"total"`
	Next   string           `json:"next,omitempty"`
	Rev    string           `json:"rev"`
	Can    TopicPermissions `json:"can"`
}

// TopicPermissions lists the caller's permissions on topics.
type TopicPermissions struct {
	Bodies      bool   `json:"bodies"`
	Publish     bool   `json:"publish"`
	Create      bool   `json:"create"`
	Subscribe   bool   `json:"subscribe"`
	Unsubscribe bool   `json:"unsubscribe"`
	Configure   bool   `json:"configure"`
	Pause       bool   `json:"pause"`
	Delete      bool   `json:"delete"`
	Hint        string `json:"hint,omitempty"`
}

// TopicNotice is the notice of a topic, in a response about queues.
type TopicNotice struct {
	Topic string `json:"topic"`
	Notice
}

// Feed is a topic subscription that sends to a queue.
type Feed struct {
	Topic string `json:"topic"`
	// In is "REGION,ACCOUNT" for a topic outside the queue's namespace.
	In string `json:"in,omitempty"`
	// DeadLetters is true if the queue is the subscription's dead-letter queue instead of its endpoint.
	DeadLetters  bool       `json:"deadLetters,omitempty"`
	Subscription Subscriber `json:"subscription"`
}

// NewTopic is the request to create a topic. A name that ends in .fifo creates a FIFO topic.
type NewTopic struct {
	Consent
	Name              string `json:"name"`
	ContentBasedDedup bool   `json:"contentBasedDedup,omitempty"`
	// Attributes are the attributes of SNS's CreateTopic.
	Attributes map[string]string `json:"attributes,omitempty"`
	Tags       map[string]string `json:"tags,omitempty"`
}

// TopicUpdate changes a topic. Attributes are those of SetTopicAttributes. A nil tag is removed.
type TopicUpdate struct {
	Consent
	Attributes map[string]string  `json:"attributes,omitempty"`
	Tags       map[string]*string `json:"tags,omitempty"`
}

// NewTopicSubscription subscribes a queue, a URL or a function. A queue is a name in the topic's namespace, or an ARN.
type NewTopicSubscription struct {
	Consent
	Queue    string `json:"queue,omitempty"`
	URL      string `json:"url,omitempty"`
	Function string `json:"function,omitempty"`
	// Update applies the settings to the subscriber's existing subscription, if there is one. Otherwise an existing
	// subscription with other settings is an error.
	Update bool `json:"update,omitempty"`
	TopicSubscriptionSettings
}

// TopicSubscriptionUpdate is the request to change a subscription.
type TopicSubscriptionUpdate struct {
	Consent
	// AllowTopic adds the statement that the subscribed queue's policy lacks.
	AllowTopic bool `json:"allowTopic,omitempty"`
	TopicSubscriptionSettings
}

// TopicDismissal dismisses the notices of one subscription, or of the whole topic if Subscription is empty.
type TopicDismissal struct {
	Consent
	Subscription string `json:"subscription,omitempty"`
}

// TopicSubscriptionSettings changes a subscription. A nil field keeps the setting, and an empty string
// removes it.
type TopicSubscriptionSettings struct {
	Raw             *bool   `json:"raw,omitempty"`
	Filter          *string `json:"filter,omitempty"`
	FilterScope     *string `json:"filterScope,omitempty"`
	DeadLetterQueue *string `json:"deadLetterQueue,omitempty"`
	DeliveryPolicy  *string `json:"deliveryPolicy,omitempty"`
}

// TopicMessage is a message to publish or to explain.
type TopicMessage struct {
	Content
	Subject *string `json:"subject,omitempty"`
	// Structure is "json" if Body is an object with a text for each protocol.
	Structure   *string `json:"structure,omitempty"`
	GroupID     *string `json:"groupId,omitempty"`
	DedupID     *string `json:"dedupId,omitempty"`
	TraceHeader string  `json:"traceHeader,omitempty"`
}

// Outcome is what one subscription does with a message.
type Outcome struct {
	Subscription Subscriber   `json:"subscription"`
	Result       topic.Result `json:"result"`
	// Reason is a sentence. It is empty for a copy that is delivered.
	Reason string `json:"reason,omitempty"`
}

// Explanation says what each subscription would do with a message.
type Explanation struct {
	Outcomes []Outcome `json:"outcomes"`
	// Inner is the published message in the body, if the body is an SNS envelope.
	Inner *TopicMessage `json:"inner,omitempty"`
}

// Published is the result of publishing a message. A duplicate has the IDs of the original message.
type Published struct {
	MessageID string `json:"messageId"`
	// Sequence is empty unless the topic is FIFO.
	Sequence     string `json:"sequence,omitempty"`
	Deduplicated bool   `json:"deduplicated"`
	At           Time   `json:"at"`
	// Outcomes is nil for a caller who may not see the subscriptions.
	Outcomes []Outcome `json:"outcomes,omitzero"`
	// Forwarded is true if the message went to the attached AWS account. It then has no Sequence and no Outcomes.
	Forwarded bool `json:"forwarded,omitempty"`
}

// RecentMessage is a message that was published through this node.
type RecentMessage struct {
	Published
	Message TopicMessage `json:"message"`
	Decoding
}

// RecentMessages are the last messages of a topic that this node remembers, newest first.
type RecentMessages struct {
	Messages []RecentMessage `json:"messages"`
	// OtherNodes says how many other nodes serve. Messages published through them are missing.
	OtherNodes int `json:"otherNodes"`
}
