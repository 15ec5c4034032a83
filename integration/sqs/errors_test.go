package sqs_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/aws/smithy-go"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

const noSuchQueueJSON = `{"__type":"com.amazonaws.sqs#QueueDoesNotExist","message":"The specified queue does not exist."}`

var queryErrors = AWSTest("sqs/query_protocol_refusals_are_xml_error_responses_rejected")

func unknownAction(action string) Error {
	return Error{Code: InvalidAction, Text: "The action " + action + " is not valid for this endpoint."}
}

// errorOf returns the error of an SDK call.
func errorOf(_ any, err error) error { return err }

// errorKindCase provokes one kind of error on a new queue.
type errorKindCase struct {
	name     string
	evidence Evidence
	local    bool
	call     func(*testing.T, *Env, Queue) error
	want     Error
	// wantType is nil if the SDK has no type for the error.
	wantType smithy.APIError
}

func runErrorKindCases(s Suite, cases []errorKindCase) {
	for _, c := range cases {
		portableUnless(s, c.local)(c.name, c.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			err := c.call(t, e, queue)

			e.WantError(t, err, c.want)
			if c.wantType != nil {
				wantSDKError(t, e, err, c.wantType)
			}
			e.WantUnchanged(t, before)
		})
	}
}

// TestModeledErrors checks that applications can catch each error by the SDK's type.
func TestModeledErrors(t *testing.T) {
	s := SQS(t, AnyAction).AlsoOnBinary()
	batchPage := SQSReference("SendMessageBatch")

	createAgain := func(attributes Attributes) func(*testing.T, *Env, Queue) error {
		return func(t *testing.T, e *Env, queue Queue) error {
			return errorOf(e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Attributes: attributes}))
		}
	}
	type entry = types.SendMessageBatchRequestEntry
	entries := func(ids ...string) []entry {
		list := []entry{}
		for _, id := range ids {
			list = append(list, entry{Id: &id, MessageBody: new("b")})
		}
		return list
	}
	sendBatch := func(entries []entry) func(*testing.T, *Env, Queue) error {
		return func(t *testing.T, e *Env, queue Queue) error {
			return errorOf(e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: &queue.URL, Entries: entries}))
		}
	}

	runErrorKindCases(s, []errorKindCase{
		{
			name:     "ReturnsQueueNameExists",
			evidence: createQueuePage,
			call:     createAgain(Attributes{"DelaySeconds": "1"}),
			want:     attributeDiffers("DelaySeconds"),
			wantType: &types.QueueNameExists{},
		},
		{
			name:     "ReturnsInvalidAttributeName",
			evidence: createQueuePage,
			call:     createAgain(Attributes{"Bogus": "1"}),
			want:     unknownQueueAttribute("Bogus"),
			wantType: &types.InvalidAttributeName{},
		},
		{
			name:     "ReturnsInvalidAttributeValue",
			evidence: createQueuePage,
			call:     createAgain(Attributes{"DelaySeconds": "x"}),
			want:     invalidQueueAttribute("DelaySeconds"),
			wantType: &types.InvalidAttributeValue{},
		},
		{
			name:     "ReturnsEmptyBatchRequest",
			evidence: batchPage,
			call:     sendBatch(entries()),
			wantType: &types.EmptyBatchRequest{},
			want:     Error{Code: EmptyBatchRequest, Text: "There should be at least one SendMessageBatchRequestEntry in the request."},
		},
		{
			name:     "ReturnsTooManyEntriesInBatchRequest",
			evidence: batchPage,
			call:     sendBatch(entries(strings.Split("abcdefghijk", "")...)),
			want:     elevenEntries,
			wantType: &types.TooManyEntriesInBatchRequest{},
		},
		{
			name:     "ReturnsBatchEntryIdsNotDistinct",
			evidence: batchPage,
			call:     sendBatch(entries("1", "1")),
			want:     Error{Code: BatchEntryIDsNotDistinct, Text: "Id 1 repeated."},
			wantType: &types.BatchEntryIdsNotDistinct{},
		},
		{
			name:     "ReturnsInvalidBatchEntryId",
			evidence: batchPage.And(SQSReference("SendMessageBatchRequestEntry")),
			call:     sendBatch(entries("a!")),
			want:     Error{Code: InvalidBatchEntryID},
			wantType: &types.InvalidBatchEntryId{},
		},
		{
			name:     "ReturnsBatchRequestTooLong",
			evidence: batchPage,
			call:     sendBatch(append(entries("a"), entry{Id: new("b"), MessageBody: new(strings.Repeat("x", 1<<20))})),
			want:     Error{Code: BatchRequestTooLong},
			wantType: &types.BatchRequestTooLong{},
		},
		{
			name:     "ReturnsInvalidMessageContents",
			evidence: SQSReference("SendMessage"),
			call: func(t *testing.T, e *Env, queue Queue) error {
				return errorOf(e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("a\x08b")}))
			},
			want:     invalidBodyCharacter("#x8"),
			wantType: &types.InvalidMessageContents{},
		},
	})

	s.Local("ReturnsReceiptHandleIsInvalid", Inferred, func(t *testing.T, e *Env) {
		queue, other := e.CreateQueue(t, nil), e.CreateQueue(t, nil)
		foreign := *fillQueue(t, e, other, Counts{InFlight: 1})[0].ReceiptHandle
		before := e.Snapshot(t)

		for _, handle := range []string{
			"garbage", strings.Repeat("h", 1025), foreign, replaceCharacter(foreign, len(foreign)/2), foreign[:len(foreign)-1], foreign + "AAAA",
		} {
			_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: &handle})

			e.WantError(t, err, Error{Code: ReceiptHandleIsInvalid})
			wantSDKError(t, e, err, &types.ReceiptHandleIsInvalid{})
		}

		e.WantUnchanged(t, before)
	})
}

var elevenEntries = Error{Code: TooManyEntriesInBatchRequest, Text: "Maximum number of entries per request are 10. You have sent 11."}

func TestErrorCodes(t *testing.T) {
	s := SQS(t, AnyAction)
	recorded := pailRecording("sqs-errors")

	deleteBatch := func(ids ...string) func(*testing.T, *Env, Queue) error {
		return func(t *testing.T, e *Env, queue Queue) error {
			input := sqs.DeleteMessageBatchInput{QueueUrl: &queue.URL}
			for _, id := range ids {
				input.Entries = append(input.Entries, types.DeleteMessageBatchRequestEntry{Id: &id, ReceiptHandle: new("h")})
			}
			return errorOf(e.SQS.DeleteMessageBatch(t.Context(), &input))
		}
	}
	send := func(input sqs.SendMessageInput) func(*testing.T, *Env, Queue) error {
		return func(t *testing.T, e *Env, queue Queue) error {
			input := input // the protocols run in parallel
			input.QueueUrl = &queue.URL
			return errorOf(e.SQS.SendMessage(t.Context(), &input))
		}
	}

	runErrorKindCases(s, []errorKindCase{
		{name: "EntryIDIsCheckedBeforeHandle", evidence: Inferred, call: deleteBatch("a!"), want: Error{Code: InvalidBatchEntryID}},
		{
			name:     "EntryCountIsCheckedBeforeHandles",
			evidence: queryErrors,
			call:     deleteBatch(strings.Split("abcdefghijk", "")...),
			want:     elevenEntries,
		},
		{
			name:     "MissingBodyIsMissingParameter",
			evidence: localStackTest("test_valid_action_with_missing_parameter_raises_exception"),
			call:     send(sqs.SendMessageInput{}),
			want:     missingParameter("MessageBody"),
		},
		{
			name:     "LongDelayIsInvalidParameterValue",
			evidence: queryErrors,
			call:     send(sqs.SendMessageInput{MessageBody: new("b"), DelaySeconds: 901}),
			want:     Error{Code: InvalidParameterValue, Text: "Value 901 for parameter DelaySeconds is invalid. Reason: DelaySeconds must be >= 0 and <= 900."},
		},
		{
			name:     "ListAttributeIsUnsupportedOperation",
			evidence: Inferred,
			call:     send(sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: messageAttributes{"a": {DataType: new("String"), StringListValues: []string{"x"}}}}),
			want:     Error{Code: UnsupportedOperation, InferredText: "Message attribute list values in SendMessage operation are not supported."},
		},
		{
			name:     "LongWaitIsInvalidParameterValue",
			evidence: recorded,
			want:     Error{Code: InvalidParameterValue},
			call: func(t *testing.T, e *Env, queue Queue) error {
				return errorOf(e.SQS.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &queue.URL, WaitTimeSeconds: 21}))
			},
		},
		{
			name:     "LongTimeoutIsInvalidAttributeValue",
			evidence: recorded.And(AWSTest("sqs/visibility_timeout_out_of_range_rejected")),
			call: func(t *testing.T, e *Env, queue Queue) error {
				return errorOf(e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: Attributes{"VisibilityTimeout": "99999"}}))
			},
			want: invalidQueueAttribute("VisibilityTimeout"),
		},
		{
			name:     "UnknownSourceIsResourceNotFound",
			evidence: SQSReference("ListMessageMoveTasks"),
			call: func(t *testing.T, e *Env, _ Queue) error {
				return errorOf(e.SQS.ListMessageMoveTasks(t.Context(), &sqs.ListMessageMoveTasksInput{SourceArn: new(e.MissingQueue().ARN)}))
			},
			want: Error{Code: ResourceNotFoundException, InferredText: "The resource that you specified for the SourceArn parameter doesn't exist."},
		},
		{
			name:     "EightWildcardsAreOverLimit",
			evidence: Inferred,
			local:    true,
			want:     tooManyActions,
			call: func(t *testing.T, e *Env, queue Queue) error {
				return addPermission(t, e, queue, ownPermission(e, "l", slices.Repeat([]string{"*"}, 8)...))
			},
		},
		{
			name:     "UnknownActionIsInvalidAction",
			evidence: recorded.And(queryErrors),
			local:    true,
			want:     Error{Code: InvalidAction},
			call: func(t *testing.T, e *Env, queue Queue) error {
				return e.RawSQS(t, "FooBar", request.Args{"QueueUrl": queue.URL}).Err()
			},
		},
	})

	s.BugReport(BugErrors).Local("BlamesParameterAtFault", Inferred, func(t *testing.T, e *Env) {
		_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{MessageBody: new("x")})
		e.WantError(t, err, e.NoSuchQueue())

		response := e.RawSQS(t, "ReceiveMessage", request.Args{"QueueUrl": e.CreateQueue(t, nil).URL, "MaxNumberOfMessages": "abc"})
		codes := map[Protocol]string{JSON: MalformedInput, Query: InvalidParameterValue}
		e.WantError(t, response.Err(), Error{Code: codes[e.Protocol]})
		wantResponseWithout(t, e, "Queue")
	})
}

func TestErrorFormat(t *testing.T) {
	s := SQS(t, AnyAction)

	lookUpMissingQueue := func(t *testing.T, e *Env) *Response {
		t.Helper()
		wantNoQueueNamed(t, e, e.NewName())
		return e.LastResponse()
	}

	s.Only(JSON).Portable("JSONHasOnlyTypeAndMessage", Inferred, func(t *testing.T, e *Env) {
		response := lookUpMissingQueue(t, e)

		WantEqual(t, "the response", response.Body, noSuchQueueJSON)
		wantProtocol(t, response, JSON)
		WantEqual(t, "x-amzn-query-error", response.Header.Get("X-Amzn-Query-Error"), NonExistentQueue+";Sender")
		WantMatch(t, "x-amzn-errortype", response.Header.Get("X-Amzn-Errortype"), "(com.amazonaws.sqs#QueueDoesNotExist)?")
	})

	s.Only(Query).Portable("XMLHasExactlyAWSsElements", Inferred, func(t *testing.T, e *Env) {
		response := lookUpMissingQueue(t, e)

		WantEqual(t, "the response", response.Body, `<?xml version="1.0"?><ErrorResponse xmlns="http://queue.amazonaws.com/doc/2012-11-05/"><Error>`+
			`<Type>Sender</Type><Code>AWS.SimpleQueueService.NonExistentQueue</Code><Message>The specified queue does not exist for this wsdl version.</Message>`+
			`<Detail/></Error><RequestId>`+response.Header.Get("X-Amzn-Requestid")+`</RequestId></ErrorResponse>`)
	})

	s.Only(Query).Portable("XMLBlamesSender", queryErrors, func(t *testing.T, e *Env) {
		wantInBody(t, lookUpMissingQueue(t, e), http.StatusBadRequest, "<ErrorResponse", "<Type>Sender</Type>")
	})

	s.Only(JSON).Portable("QueryErrorHeaderNeedsNoQueryMode", Inferred, func(t *testing.T, e *Env) {
		for _, header := range []http.Header{nil, {"X-Amzn-Query-Mode": {"true"}}} {
			response := postAction(t, e, "/", header, "GetQueueUrl", request.Args{"QueueName": e.NewName()})

			WantEqual(t, fmt.Sprint("x-amzn-query-error for the headers ", header), response.Header.Get("X-Amzn-Query-Error"), NonExistentQueue+";Sender")
		}
	})

	s.Portable("EachErrorHasOwnRequestID", Inferred, func(t *testing.T, e *Env) {
		first, second := lookUpMissingQueue(t, e), lookUpMissingQueue(t, e)

		wantDistinct(t, "request IDs", []string{first.Header.Get("X-Amzn-Requestid"), second.Header.Get("X-Amzn-Requestid")}, 2)
	})

	s.Only(Query).Portable("LineFeedInTextIsNotEscaped", Inferred, func(t *testing.T, e *Env) {
		response := postForm(t, e, queueForm("SendMessage", e.CreateQueue(t, nil), "MessageBody=b", "DelaySeconds=1%0A2"))

		WantEqual(t, "the status", response.Status, http.StatusBadRequest)
		wantResponseWithout(t, e, "&#")
	})

	s.Only(Query).Local("MarkupInTextIsEscaped", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: Attributes{`<a>&"`: "1"}})

		e.WantError(t, err, Error{Code: InvalidAttributeName})
		wantInBody(t, e.LastResponse(), http.StatusBadRequest, `<Message>Unknown Attribute &lt;a&gt;&amp;&quot;.</Message>`)
	})

	s.SimulatedTime().Local("ErrorDoesNotDelayNextRequest", Inferred, func(t *testing.T, e *Env) {
		lookUpMissingQueue(t, e)
		start := time.Now()

		wantListed(t, e, "")

		e.WantElapsed(t, start, 0)
	})
}

// TestErrorsThatClientsParse covers the parts of an error by which clients recognize it. In a local run,
// [Env.WantError] checks the content type, the member __type, the header x-amzn-query-error and the XML structure.
func TestErrorsThatClientsParse(t *testing.T) {
	s := SQS(t, AnyAction)

	// provoke returns the responses for a missing and a conflicting queue, whose JSON types differ from their codes.
	provoke := func(t *testing.T, e *Env) (missing, conflict *Response) {
		t.Helper()
		wantNoQueueNamed(t, e, e.NewName())
		missing = e.LastResponse()

		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "1"})
		_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Attributes: Attributes{"DelaySeconds": "2"}})
		e.WantError(t, err, attributeDiffers("DelaySeconds"))
		return missing, e.LastResponse()
	}
	recorded := localStackTest("test_non_existent_queue").And(localStackTest("test_create_queue_with_different_attributes_raises_exception"))

	s.BugReport(BugErrors).Portable("CodesAreSameInBothProtocols", recorded, func(t *testing.T, e *Env) { provoke(t, e) })

	s.BugReport(BugErrors).Portable("CodesAreInBodyOnlyInQuery", Inferred, func(t *testing.T, e *Env) {
		missing, conflict := provoke(t, e)

		for code, response := range map[string]*Response{NonExistentQueue: missing, QueueAlreadyExists: conflict} {
			WantEqual(t, "whether the body contains "+code, strings.Contains(response.Body, code), e.Protocol == Query)
		}
	})

	s.BugReport(BugErrors).Portable("ErrorForUnknownBareNameIsWellFormed", Inferred, func(t *testing.T, e *Env) {
		wantActionsToMiss(t, e, Queue{URL: e.NewName()}, "ReceiveMessage")
	})

	s.BugReport(BugDecoding).Local("MalformedRequestGetsErrorInItsProtocol", Inferred, func(t *testing.T, e *Env) {
		e.WantError(t, e.RawSQS(t, "GetQueueUrl", request.Args{"QueueName": "nope"}).Err(), e.NoSuchQueue())
		e.WantError(t, e.RawSQS(t, "NoSuchAction", request.Args{}).Err(), Error{Code: InvalidAction})

		truncated := postJSON(t, e, "CreateQueue", `{"QueueName":`)
		e.WantError(t, truncated.Err(), Error{Code: MalformedInput})
		wantProtocol(t, truncated, JSON)
	})

	s = s.AlsoOnBinary()

	s.RequiredBy("the AWS CLI, JavaScript v2, Go v1, Terraform, Shoryuken").Local("EveryErrorHasQueryCode", Inferred, func(t *testing.T, e *Env) {
		e.WantError(t, e.RawSQS(t, "GetQueueUrl", request.Args{"QueueName": "no"}).Err(), e.NoSuchQueue())
		e.WantError(t, e.RawSQS(t, "SendMessage", request.Args{"QueueUrl": e.MissingQueue().URL, "MessageBody": "b"}).Err(), e.NoSuchQueue())
		e.WantError(t, e.RawSQS(t, "NoSuch", request.Args{}).Err(), Error{Code: InvalidAction})
		e.WantError(t, e.RawSQS(t, "CreateQueue", request.Args{"QueueName": "!"}).Err(), Error{Code: InvalidParameterValue})
	})

	s.RequiredBy("Spring, MassTransit, all current SDKs").Portable("MissingQueueHasModeledType", localStackTest("test_non_existent_queue"), func(t *testing.T, e *Env) {
		wantNoQueueNamed(t, e, e.NewName())

		if e.Protocol == JSON {
			WantMatch(t, "__type", e.LastResponse().Value("__type"), ".*QueueDoesNotExist")
		}
	})

	s.RequiredBy("JavaScript v3, Go v1, Go v2").Local("ErrorOnAnyPathIsInRequestsProtocol", Inferred, func(t *testing.T, e *Env) {
		for _, path := range []string{"/", "/no/such/path/at/all", queuePath(e, e.MissingQueue())} {
			response := postAction(t, e, path, nil, "NoSuch", request.Args{})

			e.WantError(t, response.Err(), Error{Code: InvalidAction})
			wantProtocol(t, response, e.Protocol)
		}
	})
}
