package sqs_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

func TestJSONSyntaxErrors(t *testing.T) {
	s := SQS(t, AnyAction).Only(JSON)

	for _, tt := range []struct {
		name     string
		evidence Evidence
		action   string
		body     string
	}{
		{name: "RejectsTruncatedBody", evidence: pailRecording("sqs-errors"), action: "GetQueueUrl", body: `{"QueueName":`},
		{name: "RejectsForm", evidence: Inferred, action: "GetQueueUrl", body: `QueueName=q`},
		{name: "RejectsArray", evidence: Inferred, action: "GetQueueUrl", body: `[]`},
		{name: "RejectsString", evidence: Inferred, action: "GetQueueUrl", body: `"x"`},
		{name: "RejectsSecondObject", evidence: Inferred, action: "ListQueues", body: `{} {}`},
		{name: "RejectsDeepNesting", evidence: Inferred, action: "SendMessage", body: strings.Repeat(`{"a":`, 100_000)},
	} {
		s.Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateNamedQueue(t, "q", nil)

			response := postJSON(t, e, tt.action, tt.body)

			e.WantError(t, response.Err(), Error{Code: MalformedInput})
			wantProtocol(t, response, JSON)
			e.WantCounts(t, queue, Counts{})
		})
	}
}

// bodyWithAttribute returns the JSON members for the body "b" and a message attribute "a" with this value.
func bodyWithAttribute(value string) string {
	return `"MessageBody":"b","MessageAttributes":{"a":` + value + `}`
}

func TestJSONTypeErrors(t *testing.T) {
	s := SQS(t, AnyAction).Only(JSON)
	const (
		unexpectedList   = "Start of list found where not expected"
		unexpectedObject = "Start of structure or map found where not expected"
		unexpectedNumber = "NUMBER_VALUE cannot be converted to String"
		notAnInteger     = " cannot be converted to Integer"
	)

	for _, tt := range []struct {
		name     string
		action   string
		members  string
		wantText string
	}{
		{name: "RejectsListForString", action: "SendMessage", members: `"MessageBody":["b"]`, wantText: unexpectedList},
		{name: "RejectsObjectForString", action: "SendMessage", members: `"MessageBody":{"b":1}`, wantText: unexpectedObject},
		{name: "RejectsListForInteger", action: "ReceiveMessage", members: `"MaxNumberOfMessages":[1]`, wantText: unexpectedList},
		{name: "RejectsEmptyListForInteger", action: "ReceiveMessage", members: `"WaitTimeSeconds":[]`, wantText: unexpectedList},
		{name: "RejectsObjectForInteger", action: "ReceiveMessage", members: `"MaxNumberOfMessages":{}`, wantText: unexpectedObject},
		{
			name:     "RejectsWordForInteger",
			action:   "ReceiveMessage",
			members:  `"MaxNumberOfMessages":"abc"`,
			wantText: "STRING_VALUE" + notAnInteger,
		},
		{
			name:     "RejectsTrueForInteger",
			action:   "ReceiveMessage",
			members:  `"MaxNumberOfMessages":true`,
			wantText: "TRUE_VALUE" + notAnInteger,
		},
		{
			name:     "RejectsFalseForInteger",
			action:   "ReceiveMessage",
			members:  `"MaxNumberOfMessages":false`,
			wantText: "FALSE_VALUE" + notAnInteger,
		},
		{
			name:     "RejectsNumberForStringValue",
			action:   "SendMessage",
			members:  bodyWithAttribute(`{"DataType":"Number","StringValue":1}`),
			wantText: unexpectedNumber,
		},
		{
			name:     "RejectsNumberForDataType",
			action:   "SendMessage",
			members:  bodyWithAttribute(`{"DataType":1,"StringValue":"1"}`),
			wantText: unexpectedNumber,
		},
		{name: "RejectsInvalidBase64", action: "SendMessage", members: bodyWithAttribute(`{"DataType":"Binary","BinaryValue":"!"}`)},
		{
			name:     "RejectsListInMapOfStrings",
			action:   "SetQueueAttributes",
			members:  `"Attributes":{"DelaySeconds":["1"]}`,
			wantText: "Unrecognized collection type class java.lang.String",
		},
	} {
		s.Portable(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			response := postJSON(t, e, tt.action, queueJSON(queue, tt.members))

			e.WantError(t, response.Err(), Error{Code: MalformedInput, InferredText: tt.wantText})
			wantProtocol(t, response, JSON)
			e.WantUnchanged(t, before)
		})
	}

	wrongTypes := AWSTest("sqs/receive_message_attribute_names_wrong_json_type_rejected")
	for _, tt := range []struct {
		name     string
		value    string
		wantText string
	}{
		{name: "RejectsNumberInListOfNames", value: `[1]`, wantText: unexpectedNumber},
		{name: "RejectsObjectInListOfNames", value: `[{"k":"v"}]`, wantText: unexpectedObject},
		{name: "RejectsNumberForList", value: `1`, wantText: "Unexpected field type"},
	} {
		s.Action("ReceiveMessage").Portable(tt.name, wrongTypes, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			input := sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: messageAttributes{"a": textAttribute("String", "v")}}
			sent := e.SendWith(t, queue, input)

			response := postJSON(t, e, "ReceiveMessage", queueJSON(queue, `"MessageAttributeNames":`+tt.value))

			e.WantError(t, response.Err(), Error{Code: MalformedInput, Text: tt.wantText})
			var members map[string]string
			e.WantSuccess(t, json.Unmarshal([]byte(response.Body), &members))
			WantEqual(t, "the error's members", slices.Sorted(maps.Keys(members)), []string{"Message", "__type"})

			wantDeliveredIntact(t, e.ReceiveOne(t, queue), sent, input)
		})
	}

	for _, tt := range []struct {
		name    string
		action  string
		members string
	}{
		{name: "TagQueueRejectsNullTag", action: "TagQueue", members: `"Tags":{"b":"1","a":null}`},
		{name: "CreateQueueRejectsNullTag", action: "CreateQueue", members: `"tags":{"a":null}`},
		{name: "CreateQueueRejectsNullAttribute", action: "CreateQueue", members: `"Attributes":{"DelaySeconds":null}`},
		{
			name:    "SetQueueAttributesRejectsNullAttribute",
			action:  "SetQueueAttributes",
			members: `"Attributes":{"DelaySeconds":"7","VisibilityTimeout":null}`,
		},
		{name: "SendMessageRejectsNullAttribute", action: "SendMessage", members: bodyWithAttribute("null")},
		{
			name:    "SendMessageRejectsNullSystemAttribute",
			action:  "SendMessage",
			members: `"MessageBody":"b","MessageSystemAttributes":{"AWSTraceHeader":null}`,
		},
		{name: "BatchRejectsNullEntry", action: "SendMessageBatch", members: `"Entries":[{"Id":"a","MessageBody":"b"},null]`},
		{
			name:    "BatchRejectsNullAttribute",
			action:  "SendMessageBatch",
			members: `"Entries":[{"Id":"a",` + bodyWithAttribute("null") + `}]`,
		},
	} {
		s.Action(tt.action).Portable(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			body := queueJSON(queue, tt.members)
			if tt.action == "CreateQueue" {
				body = `{"QueueName":"` + e.NewName() + `",` + tt.members + `}`
			}
			before := e.Snapshot(t)

			response := postJSON(t, e, tt.action, body)

			e.WantError(t, response.Err(), Error{Code: InvalidParameterValue, InferredText: "the parameter 'value' may not be null"})
			e.WantUnchanged(t, before)
			wantTags(t, e, queue, nil)
		})
	}
}

func TestJSONDecoding(t *testing.T) {
	s := SQS(t, "SendMessage").Only(JSON)

	for _, tt := range []struct {
		name     string
		members  string
		wantBody string
	}{
		{name: "AcceptsQuotedInteger", members: `"MessageBody":"b","DelaySeconds":"0"`, wantBody: "b"},
		{name: "AcceptsNumberAsBody", members: `"MessageBody":12`, wantBody: "12"},
		{name: "AcceptsBooleanAsBody", members: `"MessageBody":true`, wantBody: "true"},
		{name: "IgnoresUnknownMembers", members: `"MessageBody":"b","Future":{"a":[1,{}]},"messagebody":"no"`, wantBody: "b"},
		{
			name:     "IgnoresNullMembers",
			members:  `"MessageBody":"b","DelaySeconds":null,"MessageAttributes":null,"MessageGroupId":null,"MessageDeduplicationId":null,"MessageSystemAttributes":null`,
			wantBody: "b",
		},
	} {
		s.Portable(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)

			response := postJSON(t, e, "SendMessage", queueJSON(queue, tt.members))

			e.WantSuccess(t, response.Err())
			e.WantMessages(t, queue, tt.wantBody)
		})
	}

	s.Portable("AcceptsUnnecessaryEscapes", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		response := postJSON(t, e, "SendMessage", strings.ReplaceAll(queueJSON(queue, `"MessageBody":"\u0062"`), "/", `\/`))

		e.WantSuccess(t, response.Err())
		e.WantMessages(t, queue, "b")
	})

	s.Portable("MemberNamesAreCaseSensitive", Inferred, func(t *testing.T, e *Env) {
		response := postJSON(t, e, "SendMessage", queueJSON(e.CreateQueue(t, nil), `"messageBody":"b"`))

		e.WantError(t, response.Err(), missingParameter("MessageBody"))
	})

	s.Action("SendMessageBatch").Portable("AcceptsNumberAsEntryID", Inferred, func(t *testing.T, e *Env) {
		response := postJSON(t, e, "SendMessageBatch", queueJSON(e.CreateQueue(t, nil), `"Entries":[{"Id":7,"MessageBody":"b"}]`))

		wantInBody(t, response, http.StatusOK, `"Id":"7"`, `"MessageId"`)
	})

	s.Action("SetQueueAttributes").Portable("AcceptsNumberAndBooleanAsAttributes", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		response := postJSON(t, e, "SetQueueAttributes", queueJSON(queue, `"Attributes":{"DelaySeconds":7,"SqsManagedSseEnabled":false}`))

		e.WantSuccess(t, response.Err())
		e.WantQueueAttributes(t, queue, Attributes{"DelaySeconds": "7", "SqsManagedSseEnabled": "false"})
	})

	s.Action("ReceiveMessage").Local("EmptyBodyHasNoMembers", Inferred, func(t *testing.T, e *Env) {
		e.WantError(t, postJSON(t, e, "ReceiveMessage", "").Err(), e.NoSuchQueue())
	})

	s.BugReport(BugDecoding).Local("ConvertsBetweenStringsAndOtherScalars", Inferred, func(t *testing.T, e *Env) {
		const unquoted = `"Attributes":{"VisibilityTimeout":20,"FifoQueue":true}`
		e.WantError(t, postJSON(t, e, "CreateQueue", `{"QueueName":"n",`+unquoted+`}`).Err(), Error{Code: InvalidParameterValue})
		e.WantError(t, postJSON(t, e, "CreateQueue", `{"QueueName":"n","Attributes":{"VisibilityTimeout":[20]}}`).Err(), Error{Code: MalformedInput})

		e.WantSuccess(t, postJSON(t, e, "CreateQueue", `{"QueueName":"n.fifo",`+unquoted+`}`).Err())
		e.WantQueueAttributes(t, Queue{URL: "n.fifo"}, Attributes{"VisibilityTimeout": "20", "FifoQueue": "true"})

		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		fillQueue(t, e, queue, Counts{Visible: 6})
		response := postJSON(t, e, "ReceiveMessage", queueJSON(queue, `"MaxNumberOfMessages":"5","WaitTimeSeconds":"0","VisibilityTimeout":null,"MessageAttributeNames":null`))

		WantEqual(t, "the number of received messages", strings.Count(response.Body, `"MessageId"`), 5)
		e.WantCounts(t, queue, Counts{Visible: 1, InFlight: 5})
	})

	s.AlsoOnBinary().RequiredBy("sqs-consumer, AWS's newer SDKs").Local("AcceptsEmptyNullAndUnknownMembers", Inferred, func(t *testing.T, e *Env) {
		args := request.Args{"QueueUrl": e.CreateQueue(t, nil).URL, "AttributeNames": request.List{}, "MessageAttributeNames": nil, "NoSuchMember": request.Args{"a": request.List{1}}}

		for _, contentType := range []string{"application/x-amz-json-1.0", "application/x-amz-json-1.1", "application/x-amz-json-1.0; charset=utf-8"} {
			e.WantSuccess(t, postAction(t, e, "/", http.Header{"Content-Type": {contentType}}, "ReceiveMessage", args).Err())
		}
		e.WantSuccess(t, postJSON(t, e, "ListQueues", "").Err())
	})
}

var rawJSONPost = AWSTest("sqs/raw_json_post_missing_target_or_mismatched_content_type_rejected")

func TestJSONRequestHeaders(t *testing.T) {
	s := SQS(t, AnyAction).Only(JSON)

	for _, tt := range []struct {
		name        string
		evidence    Evidence
		contentType string
		onQueuePath bool
	}{
		{
			name:        "AcceptsVersion10",
			evidence:    rawJSONPost.And(SQSReference("GetQueueAttributes")),
			contentType: "application/x-amz-json-1.0",
		},
		{name: "AcceptsVersion11", evidence: Inferred, contentType: "application/x-amz-json-1.1"},
		{name: "AcceptsCharset", evidence: Inferred, contentType: "application/x-amz-json-1.0; charset=utf-8"},
		{
			name:        "AcceptsQueuePath",
			evidence:    localStackTest("test_send_message_via_queue_url_with_json_protocol"),
			contentType: "application/x-amz-json-1.0",
			onQueuePath: true,
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			path := "/"
			if tt.onQueuePath {
				path = queuePath(e, queue)
			}

			response := postAction(t, e, path, http.Header{"Content-Type": {tt.contentType}}, "GetQueueAttributes", request.Args{"QueueUrl": queue.URL})

			e.WantSuccess(t, response.Err())
			wantProtocol(t, response, JSON)
			WantEqual(t, "the response", response.Body, "{}")
		})
	}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		target   string
	}{
		{name: "RejectsUnknownTarget", evidence: pailRecording("sqs-errors"), target: "AmazonSQS.NoSuchAction"},
		{name: "RejectsTargetOfOtherService", evidence: Inferred, target: "DynamoDB_20120810.ListTables"},
		{name: "RejectsTargetWithoutPrefix", evidence: Inferred, target: "SendMessage"},
		{name: "TargetIsCaseSensitive", evidence: Inferred, target: "AmazonSQS.sendMessage"},
	} {
		s.Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			response := e.RawHTTP(t, http.MethodPost, "/", http.Header{"Content-Type": {contentTypes[JSON]}, "X-Amz-Target": {tt.target}}, "{}")

			e.WantError(t, response.Err(), Error{Code: InvalidAction})
			wantProtocol(t, response, JSON)
		})
	}

	s.Local("RejectsMissingTarget", rawJSONPost, func(t *testing.T, e *Env) {
		response := postAction(t, e, "/", http.Header{"X-Amz-Target": nil}, "CreateQueue", request.Args{"QueueName": "q"})

		WantEqual(t, "the status", response.Status, http.StatusBadRequest)
		WantEqual(t, "the response", response.Body, `{"__type":"com.amazon.coral.service#UnknownOperationException"}`)
		WantEqual(t, "x-amzn-query-error", response.Header.Get("X-Amzn-Query-Error"), "InvalidAction;Sender")
		wantProtocol(t, response, JSON)
		wantNoQueueNamed(t, e, "q")
	})

	s.Portable("RejectsPlainJSONContentType", rawJSONPost, func(t *testing.T, e *Env) {
		name := e.NewName()

		response := postAction(t, e, "/", http.Header{"Content-Type": {"application/json"}}, "CreateQueue", request.Args{"QueueName": name})

		WantEqual(t, "the status", response.Status, http.StatusNotFound)
		WantEqual(t, "the response", response.Body, "<UnknownOperationException/>\n")
		wantNoQueueNamed(t, e, name)
	})

	s.BugReport(BugDecoding).Local("AcceptsAnyCapitalizationAndChunks", Inferred, func(t *testing.T, e *Env) {
		for _, target := range []string{"x-amz-target", "X-AMZ-TARGET", "X-Amz-Target"} {
			for _, framing := range []string{"Connection: keep-alive", "Transfer-Encoding: chunked"} {
				name := e.NameOfLength(73)
				head := []string{
					"POST / HTTP/1.1", "Host: " + e.Host(), jsonContentType, framing,
					target + ": AmazonSQS.CreateQueue", "Authorization: " + fakeAuthorization(e.Account, e.Region, "sqs"),
				}

				response := writtenRequest{head: head, body: `{"QueueName":"` + name + `"}`}.send(t, e.Dial(t))

				e.WantSuccess(t, response.Err())
				wantQueueFound(t, e, Queue{Name: name, URL: response.Value("QueueUrl")})
			}
		}
	})
}

func TestJSONResponses(t *testing.T) {
	s := SQS(t, "ReceiveMessage").Only(JSON)
	withAttributes := sqs.ReceiveMessageInput{MessageAttributeNames: []string{"All"}}

	s.Action(AnyAction).Portable("AreCompactAndUncompressed", Inferred, func(t *testing.T, e *Env) {
		args := request.Args{"QueueUrl": e.CreateQueue(t, nil).URL, "AttributeNames": request.List{"All"}}

		response := postAction(t, e, "/", http.Header{"Accept-Encoding": {"gzip"}}, "GetQueueAttributes", args)

		e.WantSuccess(t, response.Err())
		wantResponseWithout(t, e, " ", "\n", "\t")
		WantEqual(t, "Content-Encoding", response.Header.Get("Content-Encoding"), "")
	})

	s.Portable("MessageHasNoEmptyMembers", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.Send(t, queue, "b")

		e.ReceiveWith(t, queue, 1, withAttributes)

		var got struct{ Messages []map[string]any }
		e.WantSuccess(t, json.Unmarshal([]byte(e.LastResponse().Body), &got))
		WantEqual(t, "the message's members", slices.Sorted(maps.Keys(got.Messages[0])), []string{"Body", "MD5OfBody", "MessageId", "ReceiptHandle"})
	})

	s.Portable("BinaryValueIsPaddedBase64", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.WantSuccess(t, postJSON(t, e, "SendMessage", queueJSON(queue, bodyWithAttribute(`{"DataType":"Binary","BinaryValue":"AQ=="}`))).Err())

		e.ReceiveWith(t, queue, 1, withAttributes)

		wantInBody(t, e.LastResponse(), http.StatusOK, `"MessageAttributes":{"a":{"BinaryValue":"AQ==","DataType":"Binary"}}`)
	})
}
