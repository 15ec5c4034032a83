package policy

import (
	"math/bits"
	"strings"
)

// Actions is a set of actions that a policy can allow or deny. Each constant is
// a set of one. Where an operation needs several, they are decided in the order
// of the constants, and the first missing one is reported.
type Actions uint64

// The actions of SQS, those that only this server has, and those of SNS. A batch has no
// action of its own: it is the same as its single form.
//
// https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonsqs.html
// https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonsns.html
const (
	CreateQueue Actions = 1 << iota
	ListQueues
	DeleteQueue
	SetQueueAttributes
	AddPermission
	RemovePermission
	ListQueueTags
	TagQueue
	UntagQueue
	StartMessageMoveTask
	CancelMessageMoveTask
	ListMessageMoveTasks
	SendMessage
	ReceiveMessage
	DeleteMessage
	ChangeMessageVisibility
	GetQueueAttributes
	GetQueueURL
	ListDeadLetterSourceQueues
	PurgeQueue
	// Peek reads messages without receiving them.
	Peek
	// Edit changes, removes and moves messages by their ids.
	Edit
	// Pause covers the interventions that lose no message: holding a queue, pausing and resuming
	// a consumer, dismissing a notice and silencing an alarm. A statement that allows or denies
	// SetQueueAttributes (on a topic, SetTopicAttributes) also allows or denies Pause.
	Pause
	// Operate is for the server as a whole: backups, keys, the queues
	// of every account. It is granted by its full name only: a policy that
	// allows "*", written for AWS, makes nobody an operator.
	Operate
	// ReadMetrics reads the metrics, which cover every account. It is granted by its full
	// name only, or by that of Operate.
	ReadMetrics

	CreateTopic
	ListTopics
	DeleteTopic
	GetTopicAttributes
	SetTopicAttributes
	AddTopicPermission
	RemoveTopicPermission
	ListTopicTags
	TagTopic
	UntagTopic
	Publish
	Subscribe
	Unsubscribe
	ListSubscriptions
	ListSubscriptionsByTopic
	GetSubscriptionAttributes
	SetSubscriptionAttributes

	everyAction Actions = 1<<len(actionNames) - 1
	ofSQS               = Peek - 1
	// OfServer concern the server as a whole. No account owns it, so not even root has them.
	OfServer = Operate | ReadMetrics

	// crossAccount can be granted to other accounts. All other actions, including those
	// that AWS lacks, stay with the owner, so a policy grants the same here as on
	// AWS.
	//
	// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-api-permissions-reference.html
	crossAccount = SendMessage | ReceiveMessage | DeleteMessage | ChangeMessageVisibility |
		GetQueueAttributes | GetQueueURL | ListDeadLetterSourceQueues | PurgeQueue |
		DeleteTopic | GetTopicAttributes | SetTopicAttributes | AddTopicPermission | RemoveTopicPermission |
		Publish | Subscribe | ListSubscriptionsByTopic
	// withoutQueue concern no existing queue or topic, so no policy of one applies.
	withoutQueue = CreateQueue | ListQueues | OfServer |
		CreateTopic | ListTopics | Unsubscribe | ListSubscriptions | GetSubscriptionAttributes | SetSubscriptionAttributes
	// rootRecovery are open to the account's root user whatever the queue's policy
	// denies, so that a policy which locks everybody out can be replaced.
	rootRecovery = SetQueueAttributes | GetQueueAttributes | GetQueueURL | ListQueues | SetTopicAttributes | GetTopicAttributes | Pause
)

// actionNames has the service and the name of each action, in the order of the constants.
var actionNames = [...]string{
	"sqs:CreateQueue", "sqs:ListQueues", "sqs:DeleteQueue", "sqs:SetQueueAttributes", "sqs:AddPermission",
	"sqs:RemovePermission", "sqs:ListQueueTags", "sqs:TagQueue", "sqs:UntagQueue", "sqs:StartMessageMoveTask",
	"sqs:CancelMessageMoveTask", "sqs:ListMessageMoveTasks", "sqs:SendMessage", "sqs:ReceiveMessage",
	"sqs:DeleteMessage", "sqs:ChangeMessageVisibility", "sqs:GetQueueAttributes", "sqs:GetQueueUrl",
	"sqs:ListDeadLetterSourceQueues", "sqs:PurgeQueue", "queue:Peek", "queue:Edit", "queue:Pause", "queue:Operate", "queue:ReadMetrics",
	"sns:CreateTopic", "sns:ListTopics", "sns:DeleteTopic", "sns:GetTopicAttributes", "sns:SetTopicAttributes",
	"sns:AddPermission", "sns:RemovePermission", "sns:ListTagsForResource", "sns:TagResource", "sns:UntagResource",
	"sns:Publish", "sns:Subscribe", "sns:Unsubscribe", "sns:ListSubscriptions", "sns:ListSubscriptionsByTopic",
	"sns:GetSubscriptionAttributes", "sns:SetSubscriptionAttributes",
}

// groups are names for several actions at once.
var groups = []struct {
	name    string
	actions Actions
}{
	{"queue:Send", SendMessage},
	{"queue:Receive", ReceiveMessage | ChangeMessageVisibility},
	{"queue:Delete", DeleteMessage},
	{"queue:Operate", Operate | ReadMetrics},
	{"queue:Admin", ofSQS &^ (SendMessage | ReceiveMessage | ChangeMessageVisibility | DeleteMessage)},
}

// withIncluding returns a single action together with the broader action that includes it, if any.
func (a Actions) withIncluding(service ServiceID) Actions {
	switch {
	case a != Pause:
		return a
	case service == SNS:
		return Pause | SetTopicAttributes
	}
	return Pause | SetQueueAttributes
}

// String returns the names as they appear in policies.
func (a Actions) String() string {
	var names []string
	for ; a != 0; a &= a - 1 {
		names = append(names, actionNames[bits.TrailingZeros64(uint64(a))])
	}
	return strings.Join(names, ", ")
}

// actionsLike returns the actions that match a pattern, ignoring case. There
// may be none: user policies also cover other services.
func actionsLike(text string) (Actions, error) {
	p, err := parsePattern(strings.ToLower(text), wildcards)
	if err != nil {
		return 0, err
	}
	var found Actions
	for i, name := range actionNames {
		if match(p.text, strings.ToLower(name)) {
			found |= 1 << i
		}
	}
	for _, g := range groups {
		if match(p.text, strings.ToLower(g.name)) {
			found |= g.actions
		}
	}
	return found, nil
}
