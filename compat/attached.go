package compat

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// This file has the parts of SQS that package attached needs to import queues and to forward calls.

// WireError converts an error of the engine to an SQS error. An SQS error is returned unchanged.
func WireError(err error) *protocol.Error { return translate(err, errorContext{}) }

// ErrPolicyDiffers is the cause of the error for an authorized CreateQueue or CreateTopic whose policy
// differs from the existing resource's. AWS rewrites the policies that it stores, so it may accept the call.
var ErrPolicyDiffers = errors.New("the policy differs from the stored policy")

// ErrTagsDiffer is the cause of the error for an authorized CreateQueue with tags that the existing queue
// lacks. AWS does not document how it compares tags, so it may accept the call.
var ErrTagsDiffer = errors.New("the tags differ from the queue's tags")

// ImportedQueue returns the queue that the output of GetQueueAttributes describes. It ignores
// attributes that cannot be set, and does not look for the dead-letter queue.
func ImportedQueue(name engine.QueueName, shown, tags map[string]string, enforcePolicies bool) (*engine.Queue, error) {
	queue := DefaultQueue(name)
	queue.Tags = tags
	queue.DedupPerGroup = queue.Kind == engine.FIFO && shown[attrDeduplicationScope] == scopeGroup

	settable := map[string]string{}
	for _, s := range Settings {
		applies := !s.FIFOOnly || queue.Kind == engine.FIFO
		if applies && shown[s.Name] != "" {
			settable[s.Name] = shown[s.Name]
		}
	}
	delete(settable, attrFifoQueue)
	delete(settable, attrRedrivePolicy)
	if shown[attrKmsMasterKeyID] != "" {
		delete(settable, attrSqsManagedSseEnabled)
	}

	if policy := shown[attrRedrivePolicy]; policy != "" {
		redrive, err := readRedrivePolicy(policy, name.Account)
		if err != nil {
			return nil, err
		}
		queue.Redrive = &redrive
	}

	queue, err := WithAttributes(queue, settable, enforcePolicies)
	if err != nil && err.Cause != nil { // AWS's text names only the attribute
		return nil, fmt.Errorf("%s: %w", strings.TrimSuffix(err.Message, "."), err.Cause)
	}
	if err != nil {
		return nil, err
	}
	return queue, nil
}

// QueueIn returns the queue that a call acts on, or false if the call names no valid queue.
func (c Caller) QueueIn(call protocol.Call) (engine.QueueName, bool) {
	name := engine.QueueName{Namespace: engine.Namespace{Account: c.Account, Region: c.Region}}
	switch in := call.Input.(type) {
	case *sqs.CreateQueueInput:
		name.Name = deref(in.QueueName)
	case *sqs.GetQueueURLInput:
		name.Name = deref(in.QueueName)
		if !c.OneAccount {
			name.Account = cmp.Or(deref(in.QueueOwnerAWSAccountID), c.Account)
		}
	case *sqs.StartMessageMoveTaskInput:
		return ParseQueueARN(deref(in.SourceARN))
	case *sqs.ListMessageMoveTasksInput:
		return ParseQueueARN(deref(in.SourceARN))
	case *sqs.CancelMessageMoveTaskInput:
		// The source is empty if the handle cannot be decoded, and ParseQueueARN then reports false.
		_, source, _ := readTaskHandle(deref(in.TaskHandle))
		return ParseQueueARN(source)
	default:
		return c.ParseQueueURL(sqs.Queue(call))
	}
	return name, IsQueueName(name.Name)
}

// TargetIn returns the dead-letter queue or the destination that a call on a queue names, or false for none.
func TargetIn(call protocol.Call, queue engine.QueueName) (engine.QueueName, bool) {
	var policy string
	switch in := call.Input.(type) {
	case *sqs.CreateQueueInput:
		policy = in.Attributes[attrRedrivePolicy]
	case *sqs.SetQueueAttributesInput:
		policy = in.Attributes[attrRedrivePolicy]
	case *sqs.StartMessageMoveTaskInput:
		return ParseQueueARN(deref(in.DestinationARN))
	}

	redrive, err := readRedrivePolicy(policy, queue.Account)
	if err != nil {
		return engine.QueueName{}, false
	}

	return redrive.Target, true
}

// Canonicalize rewrites a valid call so that another server cannot find a different queue in it
// than this server has authorized, for example because of a repeated JSON key. queueURL is the URL
// of the call's queue on that server.
func Canonicalize(call protocol.Call, queue engine.QueueName, queueURL string) {
	if url := sqs.QueueURL(call); url != nil {
		*url = queueURL
	}

	var attributes map[string]string
	switch in := call.Input.(type) {
	case *sqs.CreateQueueInput:
		attributes = in.Attributes
	case *sqs.SetQueueAttributesInput:
		attributes = in.Attributes
	case *sqs.CancelMessageMoveTaskInput:
		task, _, _ := readTaskHandle(deref(in.TaskHandle))
		quoted, _ := json.Marshal(task) // a string always encodes
		handle := `{"taskId":` + string(quoted) + `,"sourceArn":"` + QueueARN(queue) + `"}`
		in.TaskHandle = new(base64.StdEncoding.EncodeToString([]byte(handle)))
	}

	if redrive, err := readRedrivePolicy(attributes[attrRedrivePolicy], queue.Account); err == nil {
		attributes[attrRedrivePolicy] = renderRedrivePolicy(redrive)
	}
}
