package sqs_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

func TestProtocolsShareState(t *testing.T) {
	s := SQS(t, AnyAction)

	s.Portable("MessageAndAttributeCrossProtocols", AWSTest("sqs/query_and_json_protocol_clients_share_one_queue"), func(t *testing.T, e *Env) {
		other := inOtherProtocol(t, e)
		queue := e.CreateQueue(t, nil)
		input := sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: messageAttributes{"s": textAttribute("String", "v"), "n": textAttribute("Number", "7")}}

		sent := e.SendWith(t, queue, input)
		if e.Protocol == Query {
			wantInBody(t, e.LastResponse(), http.StatusOK, "<SendMessageResponse", "<SendMessageResult")
		}
		received := other.ReceiveOne(t, queue)
		wantDeliveredIntact(t, received, sent, input)

		other.Delete(t, queue, received)
		e.WantCounts(t, queue, Counts{})

		e.SetQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "45"})
		other.WantQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "45"})
	})

	s.AlsoOnBinary().Local("UnusualTextsCrossProtocols", Inferred, func(t *testing.T, e *Env) {
		other := inOtherProtocol(t, e)
		queue := e.CreateQueue(t, nil)

		for _, text := range []string{
			"hello", " ", "  in the middle \n", "a\r\nb", "\t\n\r \r\n\t", "a+b c%20d&e=f",
			`<a>&"'</a>`, "]]><![CDATA[", `<?xml version="1.0"?><x y="1">&amp;&#13;</x>`, "&lt;&#xD;&nbsp;<script>",
			`{"a":[1,2,"\u00e9"],"b":"c\\d\/"}`, `{"a":`, "null", "1e400",
			"Toolbox – reset", "héllo – 世界 🚀", "\u007f\u0080\u009f", "\u007f\u0080\u009f Ã", "\ufeffx", "\ufffd",
			"\ud7ff\ue000\ufffd\U00010000\U0010ffff", "a\u2028b\u2029c\u0085d", "e\u0301 \u200d\U0001F468\u200d\U0001F469",
		} {
			input := sqs.SendMessageInput{
				MessageBody: &text,
				MessageAttributes: messageAttributes{
					"text":   textAttribute("String.x", text),
					"number": textAttribute("Number", "230.000000000000000001"),
					"bytes":  binaryAttribute("Binary", 0, 1, 2, 0xff, '\r', '\n'),
				},
			}

			sent := e.SendWith(t, queue, input)
			received := other.ReceiveOne(t, queue)

			wantDeliveredIntact(t, received, sent, input)
			e.Delete(t, queue, received)
		}

		e.WantCounts(t, queue, Counts{})
	})

	s.AlsoOnBinary().Local("TagsPolicyAndHandlesCrossProtocols", Inferred, func(t *testing.T, e *Env) {
		other := inOtherProtocol(t, e)
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600", "Policy": `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"sqs:*","Resource":"<&>"}]}`})
		WantEqual(t, "the queues in the other protocol", other.Snapshot(t), e.Snapshot(t))

		tagQueue(t, e, queue, queueTags{"k": "a+b=c @:/."})
		wantTags(t, other, queue, queueTags{"k": "a+b=c @:/."})

		e.Send(t, queue, "b")
		e.Release(t, queue, other.ReceiveOne(t, queue))
		other.Delete(t, queue, e.ReceiveOne(t, queue))
		e.WantCounts(t, queue, Counts{})
	})
}

func TestHTTP(t *testing.T) {
	s := SQS(t, AnyAction)

	s.AlsoOnBinary().RequiredBy("Amazon::SQS::Simple").Local("ContentTypeSelectsProtocol", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		args := request.Args{"QueueUrl": queue.URL, "MessageBody": "b"}
		headers := map[Protocol]http.Header{Query: {"X-Amz-Target": {"AmazonSQSv20121105.SendMessage"}}}

		for _, client := range []*Env{e, inOtherProtocol(t, e)} {
			for _, path := range []string{"/", queuePath(e, queue), "/any/other"} {
				response := postAction(t, client, path, headers[client.Protocol], "SendMessage", args)

				e.WantSuccess(t, response.Err())
				wantProtocol(t, response, client.Protocol)
			}
		}

		e.WantCounts(t, queue, Counts{Visible: 6})
	})

	s.Action("SendMessage").Portable("AcceptsLargestBodyWithEveryByteEscaped", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		if e.Protocol == Query {
			e.WantSuccess(t, postForm(t, e, queueForm("SendMessage", queue, "MessageBody="+strings.Repeat("%61", mebibyte))).Err())
		} else {
			e.WantSuccess(t, postJSON(t, e, "SendMessage", queueJSON(queue, `"MessageBody":"`+strings.Repeat(`\u0061`, mebibyte)+`"`)).Err())
		}

		e.WantMessages(t, queue, strings.Repeat("a", mebibyte))
	})

	s.Portable("RequestIDsAreDistinctUUIDs", Inferred, func(t *testing.T, e *Env) {
		ids := []string{"00000000-0000-0000-0000-000000000000"}

		for range 5 {
			wantListed(t, e, e.Prefix)
			id := e.LastResponse().Header.Get("X-Amzn-Requestid")
			WantMatch(t, "the request ID", id, UUIDPattern)
			ids = append(ids, id)
		}

		wantDistinct(t, "request IDs", ids, len(ids))
	})

	s.AlsoOnBinary().RequiredBy("Go, JavaScript, botocore").Portable("ResponseHasTypeLengthDateAndRequestID", Inferred, func(t *testing.T, e *Env) {
		wantListed(t, e, e.Prefix)
		response := e.LastResponse()

		wantProtocol(t, response, e.Protocol)
		WantEqual(t, "Content-Length", response.Header.Get("Content-Length"), strconv.Itoa(len(response.Body)))
		WantMatch(t, "the request ID", response.Header.Get("X-Amzn-Requestid"), UUIDPattern)

		// Clients correct their clocks by the date.
		_, err := http.ParseTime(response.Header.Get("Date"))
		e.WantSuccess(t, err)
	})

	s.Only(JSON).SimulatedTime().AlsoOnBinary().Local("ConnectionSurvivesErrorsAndLongPoll", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		conn := e.Dial(t)
		post := func(action, body string) *Response {
			authorization := "Authorization: " + fakeAuthorization(e.Account, e.Region, "sqs")
			head := []string{"POST / HTTP/1.1", "Host: " + e.Host(), jsonContentType, "X-Amz-Target: AmazonSQS." + action, authorization}
			return writtenRequest{head: head, body: body}.send(t, conn)
		}

		e.WantSuccess(t, post("SendMessage", queueJSON(queue, `"MessageBody":"b"`)).Err())
		e.WantError(t, post("SendMessage", queueJSON(queue)).Err(), Error{Code: MissingParameter})
		e.WantError(t, post("NoSuchAction", "{}").Err(), Error{Code: InvalidAction})
		e.WantError(t, post("SendMessage", "{").Err(), Error{Code: MalformedInput})
		wantValueInBody(t, post("ReceiveMessage", queueJSON(queue)), "b")

		wait := time.Second
		if e.SimulatedTime() {
			wait = 20 * time.Second
		}
		start := time.Now()
		WantEqual(t, "the long poll's response", post("ReceiveMessage", queueJSON(queue, fmt.Sprint(`"WaitTimeSeconds":`, wait.Seconds()))).Body, "{}")
		e.WantElapsed(t, start, wait)

		e.WantSuccess(t, post("PurgeQueue", queueJSON(queue)).Err())
	})
}

// TestResponsesThatClientsNeed has a minimal check of each property of a response that some client relies on.
// The tests in integration/clients run the real clients.
func TestResponsesThatClientsNeed(t *testing.T) {
	s := SQS(t, AnyAction).AlsoOnBinary()

	digestPages := SQSReference("SendMessage").And(SQSReference("Message")).And(SQSReference("SendMessageBatchResultEntry"))
	s.RequiredBy("the SDKs of JavaScript, Go, Java, Ruby, .NET, PHP").Portable("EveryBodyHasDigest", digestPages, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		input := sqs.SendMessageInput{MessageBody: new("é\r\n\t\"<&>")}

		sent := e.SendWith(t, queue, input)
		wantDeliveredIntact(t, e.ReceiveOne(t, queue), sent, input)

		entries := []types.SendMessageBatchRequestEntry{{Id: new("a"), MessageBody: input.MessageBody}}
		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: &queue.URL, Entries: entries})
		e.WantSuccess(t, err)
		e.WantSuccess(t, Diff("the number of successful entries", len(out.Successful), 1))
		WantEqual(t, "the entry's MD5OfMessageBody", out.Successful[0].MD5OfMessageBody, sent.MD5OfMessageBody)
	})

	s.RequiredBy("the SDKs of Java, .NET, Ruby, PHP").Portable("DigestCoversOnlyReturnedAttributes", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "0"})
		all := messageAttributes{"a": textAttribute("String", "x"), "b": textAttribute("Number", "1")}
		e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: all})

		for requested, want := range map[string]messageAttributes{"a": {"a": all["a"]}, "b": {"b": all["b"]}, "All": all, "none": nil, "": nil} {
			message := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{MessageAttributeNames: slices.Collect(strings.FieldsSeq(requested))})[0]

			WantEqual(t, fmt.Sprintf("the attributes for %q", requested), message.MessageAttributes, want)
			WantEqual(t, fmt.Sprintf("the digest for %q", requested), message.MD5OfMessageAttributes, attributeDigest(want))
		}
	})

	s.Only(Query).RequiredBy("botocore").Portable("EmptyXMLResultHasElement", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, action := range []string{"ListQueueTags", "ReceiveMessage", "ListDeadLetterSourceQueues"} {
			wantInBody(t, postForm(t, e, queueForm(action, queue)), http.StatusOK, "<"+action+"Result")
		}
	})

	emptyResults := AWSTest("sqs/nonexistent_queue").And(pailRecording("sqs-errors")).And(localStackTest("test_list_queues"))
	s.Only(JSON).RequiredBy("the AWS CLI").Portable("EmptyJSONResultHasNoMembers", emptyResults, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.WantNoMessage(t, queue)
		WantEqual(t, "the response to ReceiveMessage", e.LastResponse().Body, "{}")

		wantTags(t, e, queue, nil)
		WantEqual(t, "the response to ListQueueTags", e.LastResponse().Body, "{}")

		wantListed(t, e, e.Prefix+"nothing")
		WantEqual(t, "the response to ListQueues", e.LastResponse().Body, "{}")
	})

	s.RequiredBy("Go v1, Go v2").Portable("SenderFaultIsBoolean", SQSReference("BatchResultErrorEntry"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.WantSuccess(t, callQueueAction(t, e, "DeleteMessageBatch", &queue.URL, new("nonsense")))

		want := map[Protocol]string{JSON: `"SenderFault":true`, Query: "<SenderFault>true</SenderFault>"}
		wantInBody(t, e.LastResponse(), http.StatusOK, want[e.Protocol])
	})

	const clients = "sqs-consumer, JavaScript's AbortSignal, Go's contexts, Spring"
	s.SimulatedTime().RequiredBy(clients).Local("CanceledPollTakesNoMessage", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "1"})

		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if _, err := e.SQS.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: &queue.URL, WaitTimeSeconds: 20}); err == nil {
			t.Fatal("the long poll succeeded; want it to be canceled")
		}
		if e.SimulatedTime() {
			synctest.Wait() // the server has noticed
		}

		e.Send(t, queue, "next")
		message := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{WaitTimeSeconds: 20, MessageSystemAttributeNames: []types.MessageSystemAttributeName{"All"}})[0]

		// In real time the server may respond to the canceled poll before it notices, which counts as a receive.
		if e.SimulatedTime() {
			WantEqual(t, "ApproximateReceiveCount", message.Attributes["ApproximateReceiveCount"], "1")
		}
	})
}
