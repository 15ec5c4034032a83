package compat_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"queues/engine"
	"queues/engine/enginetest"
	"queues/protocol"
	"queues/protocol/sqs"
)

// brokenStore can be set to fail every call for a queue's data. Queue lookups still
// work.
type brokenStore struct {
	engine.Store
	err error
}

func (s *brokenStore) CreateQueue(ctx context.Context, p engine.CreateQueueParams) (engine.CreateQueueResult, error) {
	if s.err != nil {
		return engine.CreateQueueResult{}, s.err
	}
	return s.Store.CreateQueue(ctx, p)
}

func (s *brokenStore) ListQueues(ctx context.Context, p engine.ListQueuesParams) (engine.ListQueuesResult, error) {
	if s.err != nil {
		return engine.ListQueuesResult{}, s.err
	}
	return s.Store.ListQueues(ctx, p)
}

func (s *brokenStore) UpdateQueue(ctx context.Context, p engine.UpdateQueueParams) (*engine.Queue, error) {
	if s.err != nil {
		return nil, s.err
	}
	return s.Store.UpdateQueue(ctx, p)
}

func (s *brokenStore) DeleteQueue(ctx context.Context, p engine.DeleteQueueParams) error {
	if s.err != nil {
		return s.err
	}
	return s.Store.DeleteQueue(ctx, p)
}

func (s *brokenStore) PurgeQueue(ctx context.Context, p engine.PurgeQueueParams) error {
	if s.err != nil {
		return s.err
	}
	return s.Store.PurgeQueue(ctx, p)
}

func (s *brokenStore) Counts(ctx context.Context, queue engine.QueueID) (engine.Counts, error) {
	if s.err != nil {
		return engine.Counts{}, s.err
	}
	return s.Store.Counts(ctx, queue)
}

func (s *brokenStore) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	if s.err != nil {
		return nil, s.err
	}
	return s.Store.Send(ctx, p)
}

func (s *brokenStore) Receive(ctx context.Context, p engine.ReceiveParams) (engine.ReceiveResult, error) {
	if s.err != nil {
		return engine.ReceiveResult{}, s.err
	}
	return s.Store.Receive(ctx, p)
}

func (s *brokenStore) Acknowledge(ctx context.Context, p engine.AcknowledgeParams) ([]error, error) {
	if s.err != nil {
		return nil, s.err
	}
	return s.Store.Acknowledge(ctx, p)
}

func (s *brokenStore) ChangeVisibility(ctx context.Context, p engine.ChangeVisibilityParams) ([]error, error) {
	if s.err != nil {
		return nil, s.err
	}
	return s.Store.ChangeVisibility(ctx, p)
}

func (s *brokenStore) ListSources(ctx context.Context, p engine.ListSourcesParams) (engine.ListQueuesResult, error) {
	if s.err != nil {
		return engine.ListQueuesResult{}, s.err
	}
	return s.Store.ListSources(ctx, p)
}

func (s *brokenStore) CancelMove(ctx context.Context, p engine.CancelMoveParams) (engine.MoveTask, error) {
	if s.err != nil {
		return engine.MoveTask{}, s.err
	}
	return s.Store.CancelMove(ctx, p)
}

func (s *brokenStore) ListMoves(ctx context.Context, p engine.ListMovesParams) ([]engine.MoveTask, error) {
	if s.err != nil {
		return nil, s.err
	}
	return s.Store.ListMoves(ctx, p)
}

// Every store failure maps to the right wire error. The store's text goes only to the
// log.
func TestStoreFaults(t *testing.T) {
	t.Parallel()
	store := &brokenStore{}
	e := newEnvWith(t, enginetest.Options{Wrap: func(model engine.Store) engine.Store {
		store.Store = model
		return store
	}})
	url := e.create("q")
	e.send(url, "b")
	h := e.receiveOne(url).ReceiptHandle

	calls := map[protocol.Operation]any{
		sqs.AddPermission: &sqs.AddPermissionInput{
			QueueURL:      url,
			Label:         new("l"),
			AWSAccountIDs: []string{"111111111111"},
			Actions:       []string{"SendMessage"},
		},
		sqs.CancelMessageMoveTask:   &sqs.CancelMessageMoveTaskInput{TaskHandle: new(handleOf("7f0c5a2e-0d5b-4b58-9d5e-4f7b8a0b3c11", ownARN))},
		sqs.ChangeMessageVisibility: &sqs.ChangeMessageVisibilityInput{QueueURL: url, ReceiptHandle: h, VisibilityTimeout: new(int32(0))},
		sqs.ChangeMessageVisibilityBatch: &sqs.ChangeMessageVisibilityBatchInput{
			QueueURL: url,
			Entries: []sqs.ChangeMessageVisibilityBatchRequestEntry{
				{ID: new("a"), ReceiptHandle: h, VisibilityTimeout: new(int32(0))},
			},
		},
		sqs.CreateQueue:                &sqs.CreateQueueInput{QueueName: new("new")},
		sqs.DeleteMessage:              &sqs.DeleteMessageInput{QueueURL: url, ReceiptHandle: h},
		sqs.DeleteMessageBatch:         &sqs.DeleteMessageBatchInput{QueueURL: url, Entries: []sqs.DeleteMessageBatchRequestEntry{{ID: new("a"), ReceiptHandle: h}}},
		sqs.DeleteQueue:                &sqs.DeleteQueueInput{QueueURL: url},
		sqs.GetQueueAttributes:         &sqs.GetQueueAttributesInput{QueueURL: url, AttributeNames: []string{"All"}},
		sqs.ListDeadLetterSourceQueues: &sqs.ListDeadLetterSourceQueuesInput{QueueURL: url},
		sqs.ListMessageMoveTasks:       &sqs.ListMessageMoveTasksInput{SourceARN: new(ownARN)},
		sqs.ListQueues:                 &sqs.ListQueuesInput{},
		sqs.PurgeQueue:                 &sqs.PurgeQueueInput{QueueURL: url},
		sqs.ReceiveMessage:             &sqs.ReceiveMessageInput{QueueURL: url},
		sqs.RemovePermission:           &sqs.RemovePermissionInput{QueueURL: url, Label: new("l")},
		sqs.SendMessage:                &sqs.SendMessageInput{QueueURL: url, MessageBody: new("b")},
		sqs.SendMessageBatch: &sqs.SendMessageBatchInput{
			QueueURL: url,
			Entries: []sqs.SendMessageBatchRequestEntry{
				{ID: new("a"), MessageBody: new("b")},
			},
		},
		sqs.SetQueueAttributes:   &sqs.SetQueueAttributesInput{QueueURL: url, Attributes: pairs("DelaySeconds", "1")},
		sqs.StartMessageMoveTask: &sqs.StartMessageMoveTaskInput{SourceARN: new(ownARN)},
		sqs.TagQueue:             &sqs.TagQueueInput{QueueURL: url, Tags: pairs("a", "1")},
		sqs.UntagQueue:           &sqs.UntagQueueInput{QueueURL: url, TagKeys: []string{"a"}},
	}

	for _, test := range []struct {
		fault error
		want  *protocol.Kind
		text  string
	}{
		{errors.New("disk I/O error at /secret"), protocol.InternalFailure, ""},
		{&engine.Error{Code: engine.Unavailable, Text: "no space on /secret"}, protocol.ServiceUnavailable, "The server cannot do this at the moment. Retry later."},
		{&engine.Error{Code: engine.Overloaded, Text: "queue of 4096 full"}, sqs.RequestThrottled, "The server has too much work waiting. Wait a short while and then retry the operation."},
		// The queue went away after it was found.
		{&engine.Error{Code: engine.QueueNotFound, Text: "gone"}, sqs.QueueDoesNotExist, ""},
	} {
		for op, in := range calls {
			store.err = test.fault
			res, err := e.service.Do(t.Context(), e.caller, protocol.Call{Operation: op, Input: in})
			store.err = nil
			if err == nil {
				t.Errorf("%s with the store error %q = %+v, want an error", op, test.fault, res.Output)
				continue
			}

			want := test.want
			text := test.text
			if want == sqs.QueueDoesNotExist && strings.Contains(string(op), "MoveTask") {
				want = sqs.ResourceNotFound
				text = noSource
			}
			// An error with its own wire text needs no cause.
			if err.Kind != want || err.Message != text || want == test.want && !errors.Is(err, test.fault) {
				t.Errorf("%s with the store error %q = %v, want %s %q with the cause", op, test.fault, err, want.Shape, text)
			}
		}
	}

	e.wantCounts(url, counts{InFlight: 1})
}
