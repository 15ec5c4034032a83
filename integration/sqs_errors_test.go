package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// The rows of the error table that a request can provoke, under the names of
// their JSON shapes. rejected and wantRejection check status, __type, header and
// form.
func TestConformanceErrorTable(t *testing.T) {
	tooMany := list{}
	for i := range 11 {
		tooMany = append(tooMany, args{"Id": fmt.Sprint(i), "MessageBody": "b"})
	}
	send := func(bodies ...string) args {
		entries := list{}
		for i, b := range bodies {
			entries = append(entries, args{"Id": fmt.Sprint(i), "MessageBody": b})
		}
		return args{"Entries": entries}
	}
	listed := args{"MessageBody": "b", "MessageAttributes": map[string]args{"a": {"DataType": "String", "StringListValues": list{"x"}}}}
	runConformance(t, []conformanceCase{
		rejected("SendMessage", "", args{"QueueUrl": "nowhere"}, noQueue, "").about(anyAction, "QueueDoesNotExist"),
		rejected("CreateQueue", "", args{"QueueName": "q", "Attributes": attrs{"DelaySeconds": "1"}}, alreadyThere, otherValue+"DelaySeconds").about(anyAction, "QueueNameExists"),
		{action: anyAction, name: "QueueDeletedRecently", run: func(t *testing.T, e *env) {
			e.deleteQueue(t, e.createNamed(t, "gone", nil))
			e.call(t, "CreateQueue", args{"QueueName": "gone"}).wantRejection(t, e, batchPrefix+"QueueDeletedRecently", deletedRecently)
		}},
		rejected("GetQueueAttributes", "", args{"AttributeNames": list{"Foobar"}}, badName, "Unknown Attribute Foobar.").about(anyAction, "InvalidAttributeName"),
		rejected("SetQueueAttributes", "", args{"Attributes": attrs{"VisibilityTimeout": "99999"}}, badAttr, "Invalid value for the parameter VisibilityTimeout.").about(anyAction, "InvalidAttributeValue"),
		rejected("SendMessage", "", args{"MessageBody": "a\x08b"}, "InvalidMessageContents", badBody).about(anyAction, "InvalidMessageContents"),
		rejected("SendMessage", "", listed, unsupported, listValues).about(anyAction, "UnsupportedOperation").only(onlyJSON),
		{action: anyAction, name: "UnsupportedOperationInAForm", in: onlyQuery, run: func(t *testing.T, e *env) {
			e.withFixtures(t, "SendMessage", args{})
			e.query(t, "Action=SendMessage&QueueUrl=q&MessageBody=b&MessageAttribute.1.Name=a&MessageAttribute.1.Value.DataType=String&MessageAttribute.1.Value.StringListValue.1=x").
				wantRejection(t, e, unsupported, listValues)
		}},
		rejected("SendMessageBatch", "", args{"Entries": list{}}, batchPrefix+"EmptyBatchRequest", "There should be at least one SendMessageBatchRequestEntry in the request.").about(anyAction, "EmptyBatchRequest"),
		rejected("SendMessageBatch", "", args{"Entries": tooMany}, batchPrefix+"TooManyEntriesInBatchRequest", "Maximum number of entries per request are 10. You have sent 11.").about(anyAction, "TooManyEntriesInBatchRequest"),
		rejected("SendMessageBatch", "", args{"Entries": list{tooMany[1], tooMany[1]}}, batchPrefix+"BatchEntryIdsNotDistinct", "Id 1 repeated.").about(anyAction, "BatchEntryIdsNotDistinct"),
		rejected("DeleteMessageBatch", "", args{"Entries": list{args{"Id": "a!", "ReceiptHandle": "h"}}}, batchPrefix+"InvalidBatchEntryId", anyText).about(anyAction, "InvalidBatchEntryId"),
		rejected("SendMessageBatch", "", send(strings.Repeat("x", 1<<20), "x"), batchPrefix+"BatchRequestTooLong", anyText).about(anyAction, "BatchRequestTooLong"),
		rejected("DeleteMessage", "", args{"ReceiptHandle": "garbage"}, badHandle, anyText).about(anyAction, "ReceiptHandleIsInvalid"),
		{action: anyAction, name: "PurgeQueueInProgress", run: func(t *testing.T, e *env) {
			e.withFixtures(t, "PurgeQueue", args{})
			e.purge(t, "q")
			e.call(t, "PurgeQueue", args{"QueueUrl": "q"}).wantRejection(t, e, batchPrefix+"PurgeQueueInProgress", "Only one PurgeQueue operation on q is allowed every 60 seconds.")
		}},
		rejected("AddPermission", "", permission(args{"Actions": list{"*", "*", "*", "*", "*", "*", "*", "*"}}), "OverLimit", "8 Actions were found, maximum allowed is 7.").about(anyAction, "OverLimit"),
		rejected("ListMessageMoveTasks", "", args{"SourceArn": nobodysARN}, unknownARN, noSource).about(anyAction, "ResourceNotFoundException"),
		rejected("ReceiveMessage", "", args{"WaitTimeSeconds": 21}, badParam, anyText).about(anyAction, "InvalidParameterValueException"),
		rejected("SendMessage", "", args{}, noParam, anyText).about(anyAction, "MissingRequiredParameterException"),
		rejected("ReceiveMessage", "", args{"WaitTimeSeconds": list{}}, malformed, anyText).about(anyAction, "SerializationException").only(onlyJSON),
		rejected("FooBar", "", args{}, "InvalidAction", anyText).about(anyAction, "UnknownOperationException"),
		{action: anyAction, name: "AccessDeniedException", run: func(t *testing.T, e *env) {
			h := jsonHeader("ListQueues")
			body := "{}"
			if e.wire.query {
				h = formHeader.Clone()
				body = "Action=ListQueues"
			}
			h.Set("Origin", "https://elsewhere.example")
			// In JSON this one error spells its text with a capital.
			r := e.post(t, "/", h, body)
			if r.Status != 403 || r.Code != "AccessDenied" || !e.wire.query && (r.Shape != "com.amazon.coral.service#AccessDeniedException" || !strings.Contains(r.Body, `"Message":"`)) {
				t.Errorf("the answer is %d %s", r.Status, r.Body)
			}
		}},
	})
}

// The form of errors.
func TestConformanceErrors(t *testing.T) {
	failing := func(t *testing.T, e *env) *reply { return e.call(t, "GetQueueUrl", args{"QueueName": "nowhere"}) }
	runConformance(t, []conformanceCase{
		{action: anyAction, name: "TheWholeErrorInJSON", in: onlyJSON, run: func(t *testing.T, e *env) {
			r := failing(t, e)
			if want := `{"__type":"com.amazonaws.sqs#QueueDoesNotExist","message":"The specified queue does not exist."}`; r.Body != want {
				t.Errorf("the body is %s, want %s", r.Body, want)
			}
			for name, want := range map[string]string{"Content-Type": "application/x-amz-json-1.0", "X-Amzn-Query-Error": noQueue + ";Sender"} {
				if got := r.Header.Get(name); got != want {
					t.Errorf("%s is %q, want %q", name, got, want)
				}
			}
			if got := r.Header.Get("X-Amzn-Errortype"); got != "" && got != r.Shape {
				t.Errorf("x-amzn-errortype is %q, __type %q", got, r.Shape)
			}
		}},
		{action: anyAction, name: "TheWholeErrorInXML", in: onlyQuery, run: func(t *testing.T, e *env) {
			r := failing(t, e)
			want := `<?xml version="1.0"?><ErrorResponse xmlns="http://queue.amazonaws.com/doc/2012-11-05/"><Error><Type>Sender</Type><Code>AWS.SimpleQueueService.NonExistentQueue</Code><Message>The specified queue does not exist for this wsdl version.</Message><Detail/></Error><RequestId>` +
				r.Header.Get("X-Amzn-Requestid") + `</RequestId></ErrorResponse>`
			if r.Body != want {
				t.Errorf("the body is\n%s, want\n%s", r.Body, want)
			}
		}},
		{action: anyAction, name: "TheQueryErrorComesUnaskedToo", in: onlyJSON, run: func(t *testing.T, e *env) {
			for _, mode := range []string{"", "true"} {
				h := jsonHeader("GetQueueUrl")
				if mode != "" {
					h.Set("X-Amzn-Query-Mode", mode)
				}
				if got := e.post(t, "/", h, `{"QueueName":"nowhere"}`).Header.Get("X-Amzn-Query-Error"); got != noQueue+";Sender" {
					t.Errorf("with query mode %q x-amzn-query-error is %q", mode, got)
				}
			}
		}},
		{action: anyAction, name: "EveryErrorHasARequestIdOfItsOwn", run: func(t *testing.T, e *env) {
			if a, b := failing(t, e).Header.Get("X-Amzn-Requestid"), failing(t, e).Header.Get("X-Amzn-Requestid"); a == b || len(a) != 36 {
				t.Errorf("the ids are %q and %q", a, b)
			}
		}},
		{action: anyAction, name: "LineBreaksInTextsAreLiteral", in: onlyQuery, run: func(t *testing.T, e *env) {
			e.withFixtures(t, "SendMessage", args{})
			r := e.query(t, "Action=SendMessage&QueueUrl=q&MessageBody=b&DelaySeconds=1%0A2")
			if r.Status != 400 || strings.Contains(r.Body, "&#") {
				t.Errorf("%d %s", r.Status, r.Body)
			}
		}},
		{action: anyAction, name: "MarkupInTextsIsEscaped", in: onlyQuery, run: func(t *testing.T, e *env) {
			e.withFixtures(t, "DeleteMessage", args{})
			r := e.query(t, "Action=DeleteMessage&QueueUrl=q&ReceiptHandle=%3Ca%3E%26%22")
			if want := `<Message>The input receipt handle &quot;&lt;a&gt;&amp;&quot;&quot; is not a valid receipt handle.</Message>`; !strings.Contains(r.Body, want) {
				t.Errorf("%s is not in %s", want, r.Body)
			}
		}},
		{action: anyAction, name: "AfterAnErrorTheConnectionServesOn", run: func(t *testing.T, e *env) {
			failing(t, e)
			start := time.Now()
			e.call(t, "ListQueues", args{}).wantOK(t)
			e.wantElapsed(t, start, 0)
		}},
	})
}

var reportsOfErrors = []bugReport{
	{2, "DeleteOfAMissingQueue", func(t *testing.T, e *env) {
		r := e.post(t, "/", jsonHeader("DeleteQueue"), `{"QueueUrl":"`+e.url+`/000000000000/never"}`)
		if r.Status != 400 || r.Body != `{"__type":"com.amazonaws.sqs#QueueDoesNotExist","message":"The specified queue does not exist."}` ||
			r.Header.Get("X-Amzn-Query-Error") != noQueue+";Sender" {
			t.Errorf("%d %v %s", r.Status, r.Header, r.Body)
		}
		e.call(t, "DeleteQueue", args{"QueueUrl": e.url + "/000000000000/never"}).wantStatus(t, 400).wantCode(t, noQueue)
	}, nil},
	{2, "ShapesInJSON", func(t *testing.T, e *env) {
		r := e.post(t, "/", jsonHeader("GetQueueUrl"), `{"QueueName":"nope"}`).wantCode(t, noQueue).wantShape(t, sqsShape+"QueueDoesNotExist")
		e.createNamed(t, "q", attrs{"VisibilityTimeout": "1"})
		s := e.post(t, "/", jsonHeader("CreateQueue"), `{"QueueName":"q","Attributes":{"VisibilityTimeout":"2"}}`).wantCode(t, "QueueAlreadyExists").wantShape(t, sqsShape+"QueueNameExists")
		if strings.Contains(r.Body, r.Code) || strings.Contains(s.Body, s.Code) {
			t.Errorf("legacy codes in %s or %s", r.Body, s.Body)
		}
	}, nil},
	{2, "CodesInQuery", func(t *testing.T, e *env) {
		e.query(t, "Action=GetQueueUrl&QueueName=nope").wantStatus(t, 400).wantCode(t, noQueue).wantMessage(t, "The specified queue does not exist for this wsdl version.")
		e.createNamed(t, "q", attrs{"DelaySeconds": "1"})
		e.query(t, "Action=CreateQueue&QueueName=q&Attribute.1.Name=DelaySeconds&Attribute.1.Value=2").wantStatus(t, 400).wantCode(t, "QueueAlreadyExists")
	}, nil},
	{2, "SchemaOfErrorsInXML", func(t *testing.T, e *env) {
		e.query(t, "Action=ReceiveMessage&QueueUrl=nope").wantStatus(t, 400).wantCode(t, noQueue).wantErrorFormat(t, wireQuery)
	}, nil},
	{2, "ErrorsNameTheTrueFault", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		e.query(t, "Action=SendMessage&MessageBody=x").wantStatus(t, 400).wantCode(t, noQueue)
		e.post(t, "/", jsonHeader("SendMessage"), `{"MessageBody":"x"}`).wantStatus(t, 400).wantCode(t, noQueue)
		r := e.query(t, "Action=ReceiveMessage&MaxNumberOfMessages=abc&QueueUrl="+u).wantStatus(t, 400)
		s := e.post(t, "/", jsonHeader("ReceiveMessage"), `{"MaxNumberOfMessages":"abc","QueueUrl":"`+u+`"}`).wantStatus(t, 400).wantCode(t, "MalformedInput")
		if r.Code != "InvalidParameterValue" && r.Code != "MalformedInput" {
			t.Errorf("code %s", r.Code)
		}
		for _, r := range []*reply{r, s} {
			if strings.Contains(r.Message, "Queue") {
				t.Errorf("another parameter is blamed: %s", r.Message)
			}
		}
	}, nil},
	{2, "UnknownAndMisplacedActions", func(t *testing.T, e *env) {
		e.createNamed(t, "q", nil)
		path := "/" + e.account + "/q"
		for _, action := range []string{"FooBar", "ListQueues", "CreateQueue"} {
			e.get(t, path+"?Action="+action, nil).wantStatus(t, 400).wantCode(t, "InvalidAction").wantMessage(t, "The action "+action+" is not valid for this endpoint.")
		}
		if r := e.get(t, path, nil).wantStatus(t, 404); !strings.Contains(r.Body, "UnknownOperationException") {
			t.Errorf("a bare GET: %s", r.Body)
		}
	}, nil},
}
