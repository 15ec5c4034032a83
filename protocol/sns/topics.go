package sns

import "queues/protocol"

// CreateTopicInput is the request of CreateTopic.
type CreateTopicInput struct {
	Name                 *string           `json:"Name"`
	Attributes           map[string]string `json:"Attributes"`
	Tags                 []Tag             `json:"Tags"`
	DataProtectionPolicy *string           `json:"DataProtectionPolicy"`
}

// CreateTopicOutput is the response of CreateTopic.
type CreateTopicOutput struct {
	TopicARN *string `json:"TopicArn"`
}

// DeleteTopicInput is the request of DeleteTopic.
type DeleteTopicInput struct {
	TopicARN *string `json:"TopicArn"`
}

// ListTopicsInput is the request of ListTopics.
type ListTopicsInput struct {
	NextToken *string `json:"NextToken"`
}

// ListTopicsOutput is the response of ListTopics.
type ListTopicsOutput struct {
	Topics    []Topic `json:"Topics"`
	NextToken *string `json:"NextToken"`
}

// Topic is one topic of a list.
type Topic struct {
	TopicARN *string `json:"TopicArn"`
}

// GetTopicAttributesInput is the request of GetTopicAttributes.
type GetTopicAttributesInput struct {
	TopicARN *string `json:"TopicArn"`
}

// GetTopicAttributesOutput is the response of GetTopicAttributes.
type GetTopicAttributesOutput struct {
	Attributes []Attribute `json:"Attributes" item:"entry"`
}

// Attribute is one attribute of a topic or subscription. A list of attributes is encoded like a map, but
// preserves its order, which is not alphabetical on AWS.
type Attribute struct {
	Key   *string `json:"key"`
	Value *string `json:"value"`
}

// SetTopicAttributesInput is the request of SetTopicAttributes.
type SetTopicAttributesInput struct {
	TopicARN       *string `json:"TopicArn"`
	AttributeName  *string `json:"AttributeName"`
	AttributeValue *string `json:"AttributeValue"`
}

// AddPermissionInput is the request of AddPermission.
type AddPermissionInput struct {
	TopicARN      *string  `json:"TopicArn"`
	Label         *string  `json:"Label"`
	AWSAccountIDs []string `json:"AWSAccountId"`
	ActionNames   []string `json:"ActionName"`
}

// RemovePermissionInput is the request of RemovePermission.
type RemovePermissionInput struct {
	TopicARN *string `json:"TopicArn"`
	Label    *string `json:"Label"`
}

// GetDataProtectionPolicy is an action that this server calls on AWS during a migration, but does not serve.
const GetDataProtectionPolicy protocol.Operation = "GetDataProtectionPolicy"

// GetDataProtectionPolicyInput is the request of GetDataProtectionPolicy.
type GetDataProtectionPolicyInput struct {
	ResourceARN *string `json:"ResourceArn"`
}

// GetDataProtectionPolicyOutput is the response of GetDataProtectionPolicy.
type GetDataProtectionPolicyOutput struct {
	DataProtectionPolicy *string `json:"DataProtectionPolicy"`
}
