package compat

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Every engine code has a wire form, and internal errors do not leak their text.
func TestTranslate(t *testing.T) {
	t.Parallel()
	a := errorContext{
		Queue:     "q",
		Handle:    "h",
		Timeout:   7,
		AttemptID: "try",
		Redrive:   `{"deadLetterTargetArn":"d","maxReceiveCount":"3"}`,
	}
	tests := map[engine.Code]struct {
		kind *protocol.Kind
		text string
	}{
		engine.Internal:             {protocol.InternalFailure, ""},
		engine.QueueNotFound:        {sqs.QueueDoesNotExist, ""},
		engine.TooManyQueues:        {sqs.OverLimit, "The server has reached its maximum number of queues. Delete unused queues, or raise the server's --max-queues."},
		engine.QueueFull:            {sqs.OverLimit, "The queue q would hold more bytes than its quota allows. Receive and delete its messages, purge it, or raise the server's --max-queue-bytes."},
		engine.AccountFull:          {sqs.OverLimit, "The queues of this account would hold more bytes than the account's quota allows. Receive and delete their messages, purge one, or raise the server's --max-account-bytes."},
		engine.QueueDeletedRecently: {sqs.QueueDeletedRecently, "You must wait 60 seconds after deleting a queue before you can create another with the same name."},
		engine.PurgeInProgress:      {sqs.PurgeQueueInProgress, "Only one PurgeQueue operation on q is allowed every 60 seconds."},
		engine.UnknownReceipt:       {sqs.ReceiptHandleIsInvalid, `The input receipt handle "h" is not a valid receipt handle.`},
		engine.InvalidReceipt:       {sqs.ReceiptHandleIsInvalid, `The receipt handle "h" is not valid for this queue.`},
		engine.MessageGone:          {protocol.InvalidParameterValue, "Value h for parameter ReceiptHandle is invalid. Reason: Message does not exist or is not available for visibility timeout change."},
		engine.StaleReceipt:         {protocol.InvalidParameterValue, "Value h for parameter ReceiptHandle is invalid. Reason: The receipt handle has expired."},
		engine.ExpiredReceipt:       {protocol.InvalidParameterValue, "Value h for parameter ReceiptHandle is invalid. Reason: The receipt handle has expired."},
		engine.VisibilityLimit:      {protocol.InvalidParameterValue, "Value 7 for parameter VisibilityTimeout is invalid. Reason: Total VisibilityTimeout for the message is beyond the limit [43200 seconds]."},
		engine.AttemptChanged:       {protocol.InvalidParameterValue, "Value try for parameter ReceiveRequestAttemptId is invalid. Reason: The receiveRequestAttemptId is not valid anymore since the receive call is not retryable."},
		engine.InFlightLimit:        {sqs.OverLimit, "Too many messages have been received without being deleted.\nPlease delete your received messages or let them timeout before receiving more."},
		engine.AccessDenied:         {sqs.QueueDoesNotExist, "The specified queue does not exist or you do not have access to it."},
		engine.NoGroup:              {protocol.InternalFailure, ""}, // checked before, in AWS's order
		engine.InvalidGroup:         {protocol.InternalFailure, ""},
		engine.NoDedup:              {protocol.InternalFailure, ""},
		engine.InvalidDedup:         {protocol.InternalFailure, ""},
		engine.DedupNotAllowed:      {protocol.InternalFailure, ""},
		engine.DelayNotAllowed:      {protocol.InternalFailure, ""},
		engine.SettingNotAllowed:    {protocol.InternalFailure, ""},
		engine.MessageTooLong:       {protocol.InternalFailure, ""},
		engine.NoTarget:             {protocol.InvalidParameterValue, "Value " + a.Redrive + " for parameter RedrivePolicy is invalid. Reason: Dead letter target does not exist."},
		engine.TargetKindMismatch:   {protocol.InvalidParameterValue, "Value " + a.Redrive + " for parameter RedrivePolicy is invalid. Reason: Dead-letter queue must be same type of queue as the source.."},
		engine.TargetDeniesSource:   {protocol.InvalidParameterValue, "Value RedrivePolicy(maxReceiveCount=3, deadLetterTargetArn=d) for parameter RedrivePolicy is invalid. Reason: The value for the dead-letter queue's RedriveAllowPolicy attribute prevents you from completing this request."},
		engine.MoveInProgress:       {protocol.InvalidParameterValue, "There is already a task running. Only one active task is allowed for a source queue arn at a given time."},
		engine.MoveNotFound:         {sqs.ResourceNotFound, "Task does not exist."},
		engine.MoveEnded:            {protocol.InvalidParameterValue, "Only active tasks can be cancelled."},
		engine.RecordChanged:        {protocol.InternalFailure, ""},
		engine.MessageInFlight:      {protocol.InternalFailure, ""},
		engine.MessageNotInFlight:   {protocol.InternalFailure, ""},
		engine.Overloaded:           {sqs.RequestThrottled, "The server has too much work waiting. Wait a short while and then retry the operation."},
		engine.Throttled:            {sqs.RequestThrottled, "The queue is over its limit of requests per second. Wait a short while and then retry the operation."},
		engine.Unavailable:          {protocol.ServiceUnavailable, "The server cannot do this at the moment. Retry later."},
		engine.OutcomeUnknown:       {protocol.ServiceUnavailable, "The server cannot tell whether this was done. Retry later."},
		engine.Closed:               {protocol.ServiceUnavailable, "The server is shutting down."},
		engine.MessageCorrupt:       {protocol.InternalFailure, ""},
		engine.BodyGone:             {protocol.InternalFailure, ""},
		engine.DataInUse:            {protocol.InternalFailure, ""},
		engine.DataNewer:            {protocol.InternalFailure, ""},
		engine.DataForeign:          {protocol.InternalFailure, ""},
		engine.SubscriptionNotFound: {protocol.InternalFailure, ""},
		engine.SubscriptionExists:   {protocol.InternalFailure, ""},
		engine.InvalidSubscription:  {protocol.InternalFailure, ""},
		engine.InvalidEndpoint:      {protocol.InternalFailure, ""},
		engine.UpstreamNotFound:     {protocol.InternalFailure, ""},
		engine.InvalidUpstream:      {protocol.InternalFailure, ""},
		engine.AlarmNotFound:        {protocol.InternalFailure, ""},
		engine.ChannelNotFound:      {protocol.InternalFailure, ""},
		engine.InvalidAlarm:         {protocol.InternalFailure, ""},
		engine.DataCorrupt:          {protocol.InternalFailure, ""},
		engine.DataUnusable:         {protocol.InternalFailure, ""},
	}

	for code := range engine.DataCorrupt + 1 {
		withOwnText := []engine.Code{engine.InvalidLimit, engine.MemoryLimit, engine.StrictViolation, engine.RegionNotAllowed}
		if slices.Contains(withOwnText, code) || engine.IsKeyError(&engine.Error{Code: code}) {
			continue // its own text is for the caller
		}
		if slices.Contains(upstreamErrorCodes, code) {
			continue // see TestErrorsAboutUpstreamsKeepTheirText
		}
		if engine.TopicNotFound <= code && code <= engine.TooManyFilters {
			continue // only SNS meets it
		}

		want, ok := tests[code]
		if !ok {
			t.Errorf("code %d has no row", code)
			continue
		}

		cause := fmt.Errorf("wrapped: %w", &engine.Error{Code: code, Text: "secret path", Err: context.Canceled})
		if code == engine.Internal || want.kind == protocol.InternalFailure {
			cause = &engine.Error{Code: code, Text: "secret path"}
		}
		got := translate(cause, a)
		if got.Kind != want.kind || got.Message != want.text {
			t.Errorf("translate(code %d) = %+v, want %s %q", code, got, want.kind.Shape, want.text)
		}
		if !errors.Is(got, cause) {
			t.Errorf("translate(code %d) has the cause %v, want %v", code, got.Cause, cause)
		}
		if strings.Contains(got.Error(), "secret") {
			t.Errorf("translate(code %d) = %v, want a text that hides the cause", code, got)
		}
	}

	if got := translate(errors.New("no code"), a); got.Kind != protocol.InternalFailure {
		t.Errorf("translate(an error without a code) = %v, want InternalFailure", got)
	}
	if got := translate(context.DeadlineExceeded, a); got.Kind != protocol.ServiceUnavailable {
		t.Errorf("translate(DeadlineExceeded) = %v, want ServiceUnavailable", got)
	}
	own := missing("X")
	if got := translate(own, a); got != own {
		t.Errorf("translate(%v) = %v, want the same error", own, got)
	}
}

func TestErrorsAboutUpstreamsKeepTheirText(t *testing.T) {
	t.Parallel()
	for code, want := range map[engine.Code]*protocol.Kind{
		engine.NotLocal:         sqs.UnsupportedOperation,
		engine.UpstreamRejected: protocol.InvalidParameterValue,
		engine.UpstreamFailed:   protocol.ServiceUnavailable,
	} {
		got := translate(&engine.Error{Code: code, Text: "the reason", Err: errors.New("secret path")}, errorContext{})
		if got.Kind != want || got.Message != "The reason." {
			t.Errorf("translate(code %d) = %+v, want %s with the reason", code, got, want.Shape)
		}
	}
}

func TestClip(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		in   string
		want string
	}{
		"Short":           {"abc", "abc"},
		"Exact":           {strings.Repeat("a", maxEchoed), strings.Repeat("a", maxEchoed)},
		"Long":            {strings.Repeat("a", maxEchoed+1), strings.Repeat("a", maxEchoed) + "..."},
		"KeepsRunesWhole": {strings.Repeat("a", maxEchoed-1) + "éé", strings.Repeat("a", maxEchoed-1) + "..."},
	} {
		if got := clip(test.in); got != test.want {
			t.Errorf("%s: clip() = %q, want %q", name, got, test.want)
		}
	}
}

// The table has every action of the API.
func TestOperationTable(t *testing.T) {
	t.Parallel()
	if len(operations) != 23 {
		t.Errorf("%d operations, want 23", len(operations))
	}
}
