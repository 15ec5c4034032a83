package sns

// SubscribeInput is the request of Subscribe.
type SubscribeInput struct {
	TopicARN              *string           `json:"TopicArn"`
	Protocol              *string           `json:"Protocol"`
	Endpoint              *string           `json:"Endpoint"`
	Attributes            map[string]string `json:"Attributes"`
	ReturnSubscriptionARN *bool             `json:"ReturnSubscriptionArn"`
}

// SubscribeOutput is the response of Subscribe.
type SubscribeOutput struct {
	SubscriptionARN *string `json:"SubscriptionArn"`
}

// ConfirmSubscriptionInput is the request of ConfirmSubscription.
// AuthenticateOnUnsubscribe is a text: any value but "true" means false.
type ConfirmSubscriptionInput struct {
	TopicARN                  *string `json:"TopicArn"`
	Token                     *string `json:"Token"`
	AuthenticateOnUnsubscribe *string `json:"AuthenticateOnUnsubscribe"`
}

// ConfirmSubscriptionOutput is the response of ConfirmSubscription.
type ConfirmSubscriptionOutput struct {
	SubscriptionARN *string `json:"SubscriptionArn"`
}

// UnsubscribeInput is the request of Unsubscribe.
type UnsubscribeInput struct {
	SubscriptionARN *string `json:"SubscriptionArn"`
	// Token is not part of the AWS API. It authorizes the unsubscribe link in a notification.
	Token *string `json:"Token"`
}

// ListSubscriptionsInput is the request of ListSubscriptions.
type ListSubscriptionsInput struct {
	NextToken *string `json:"NextToken"`
}

// ListSubscriptionsOutput is the response of ListSubscriptions.
type ListSubscriptionsOutput struct {
	Subscriptions []Subscription `json:"Subscriptions"`
	NextToken     *string        `json:"NextToken"`
}

// ListSubscriptionsByTopicInput is the request of ListSubscriptionsByTopic.
type ListSubscriptionsByTopicInput struct {
	TopicARN  *string `json:"TopicArn"`
	NextToken *string `json:"NextToken"`
}

// ListSubscriptionsByTopicOutput is the response of ListSubscriptionsByTopic.
type ListSubscriptionsByTopicOutput struct {
	Subscriptions []Subscription `json:"Subscriptions"`
	NextToken     *string        `json:"NextToken"`
}

// Subscription is one subscription of a list.
type Subscription struct {
	SubscriptionARN *string `json:"SubscriptionArn"`
	Owner           *string `json:"Owner"`
	Protocol        *string `json:"Protocol"`
	Endpoint        *string `json:"Endpoint"`
	TopicARN        *string `json:"TopicArn"`
}

// GetSubscriptionAttributesInput is the request of GetSubscriptionAttributes.
type GetSubscriptionAttributesInput struct {
	SubscriptionARN *string `json:"SubscriptionArn"`
}

// GetSubscriptionAttributesOutput is the response of GetSubscriptionAttributes.
type GetSubscriptionAttributesOutput struct {
	Attributes []Attribute `json:"Attributes" item:"entry"`
}

// SetSubscriptionAttributesInput is the request of SetSubscriptionAttributes.
type SetSubscriptionAttributesInput struct {
	SubscriptionARN *string `json:"SubscriptionArn"`
	AttributeName   *string `json:"AttributeName"`
	AttributeValue  *string `json:"AttributeValue"`
}
