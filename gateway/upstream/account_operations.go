package upstream

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	awssns "github.com/aws/aws-sdk-go-v2/service/sns"
	awssqs "github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// operation calls AWS with an input of package sqs or sns, and returns the matching output.
type operation func(ctx context.Context, input any) (any, error)

// operationsOf lists every call that the client of an attached account can make.
func operationsOf(queues *awssqs.Client, topics *awssns.Client) map[*protocol.Service]map[protocol.Operation]operation {
	return map[*protocol.Service]map[protocol.Operation]operation{
		sqs.Service: {
			sqs.AddPermission:         withoutOutput(queues.AddPermission),
			sqs.CancelMessageMoveTask: withOutput[sqs.CancelMessageMoveTaskOutput](queues.CancelMessageMoveTask),
			sqs.CreateQueue:           withOutput[sqs.CreateQueueOutput](queues.CreateQueue),
			sqs.DeleteQueue:           withoutOutput(queues.DeleteQueue),
			sqs.GetQueueAttributes:    withOutput[sqs.GetQueueAttributesOutput](queues.GetQueueAttributes),
			sqs.ListMessageMoveTasks:  withOutput[sqs.ListMessageMoveTasksOutput](queues.ListMessageMoveTasks),
			sqs.ListQueueTags:         withOutput[sqs.ListQueueTagsOutput](queues.ListQueueTags),
			sqs.ListQueues:            withOutput[sqs.ListQueuesOutput](queues.ListQueues),
			sqs.PurgeQueue:            withoutOutput(queues.PurgeQueue),
			sqs.RemovePermission:      withoutOutput(queues.RemovePermission),
			sqs.SetQueueAttributes:    withoutOutput(queues.SetQueueAttributes),
			sqs.StartMessageMoveTask:  withOutput[sqs.StartMessageMoveTaskOutput](queues.StartMessageMoveTask),
			sqs.TagQueue:              withoutOutput(queues.TagQueue),
			sqs.UntagQueue:            withoutOutput(queues.UntagQueue),

			sqs.ListDeadLetterSourceQueues: withOutput[sqs.ListDeadLetterSourceQueuesOutput](queues.ListDeadLetterSourceQueues),
		},
		sns.Service: {
			sns.AddPermission:             withoutOutput(topics.AddPermission),
			sns.ConfirmSubscription:       withOutput[sns.ConfirmSubscriptionOutput](topics.ConfirmSubscription),
			sns.CreateTopic:               withOutput[sns.CreateTopicOutput](topics.CreateTopic),
			sns.DeleteTopic:               withoutOutput(topics.DeleteTopic),
			sns.GetDataProtectionPolicy:   withOutput[sns.GetDataProtectionPolicyOutput](topics.GetDataProtectionPolicy),
			sns.ListSubscriptions:         withOutput[sns.ListSubscriptionsOutput](topics.ListSubscriptions),
			sns.ListSubscriptionsByTopic:  withOutput[sns.ListSubscriptionsByTopicOutput](topics.ListSubscriptionsByTopic),
			sns.ListTagsForResource:       withOutput[sns.ListTagsForResourceOutput](topics.ListTagsForResource),
			sns.ListTopics:                withOutput[sns.ListTopicsOutput](topics.ListTopics),
			sns.Publish:                   withOutput[sns.PublishOutput](topics.Publish),
			sns.PublishBatch:              withOutput[sns.PublishBatchOutput](topics.PublishBatch),
			sns.RemovePermission:          withoutOutput(topics.RemovePermission),
			sns.SetSubscriptionAttributes: withoutOutput(topics.SetSubscriptionAttributes),
			sns.SetTopicAttributes:        withoutOutput(topics.SetTopicAttributes),
			sns.Subscribe:                 withOutput[sns.SubscribeOutput](topics.Subscribe),
			sns.TagResource:               withOutput[sns.TagResourceOutput](topics.TagResource),
			sns.Unsubscribe:               withoutOutput(topics.Unsubscribe),
			sns.UntagResource:             withOutput[sns.UntagResourceOutput](topics.UntagResource),
			sns.GetSubscriptionAttributes: forward(topics.GetSubscriptionAttributes, func(out *awssns.GetSubscriptionAttributesOutput) (any, error) {
				return &sns.GetSubscriptionAttributesOutput{Attributes: attributeList(out.Attributes)}, nil
			}),
			sns.GetTopicAttributes: forward(topics.GetTopicAttributes, func(out *awssns.GetTopicAttributesOutput) (any, error) {
				return &sns.GetTopicAttributesOutput{Attributes: attributeList(out.Attributes)}, nil
			}),
		},
	}
}

// sdkMethod is a method of one of the SDK's clients.
type sdkMethod[In, Out, Options any] = func(context.Context, *In, ...func(*Options)) (*Out, error)

// forward adapts an SDK method to an operation by converting its input and output.
func forward[In, Out, Options any](method sdkMethod[In, Out, Options], convertOutput func(*Out) (any, error)) operation {
	return func(ctx context.Context, input any) (any, error) {
		in, err := convert[In](input)
		if err != nil {
			return nil, err
		}
		out, err := method(ctx, in)
		if err != nil {
			return nil, err
		}
		return convertOutput(out)
	}
}

func withOutput[Result, In, Out, Options any](method sdkMethod[In, Out, Options]) operation {
	return forward(method, func(out *Out) (any, error) { return convert[Result](out) })
}

func withoutOutput[In, Out, Options any](method sdkMethod[In, Out, Options]) operation {
	return forward(method, func(*Out) (any, error) { return nil, nil })
}

// convert copies between our types and the SDK's. Both take their member names from AWS's model.
func convert[T any](from any) (*T, error) {
	data, err := json.Marshal(from)
	if err != nil {
		return nil, err
	}
	to := new(T)
	return to, json.Unmarshal(data, to)
}

func attributeList(attributes map[string]string) (list []sns.Attribute) {
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		list = append(list, sns.Attribute{Key: &name, Value: new(attributes[name])})
	}
	return list
}
