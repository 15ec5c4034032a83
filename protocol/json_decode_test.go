package protocol_test

import (
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"weak"

	"github.com/google/go-cmp/cmp"

	"queues/protocol"
	"queues/protocol/sqs"
)

func TestJSONDecode(t *testing.T) {
	t.Parallel()
	type attribute = sqs.MessageAttributeValue
	for name, tc := range map[string]struct {
		action string
		body   string
		want   any
	}{
		"EmptyBodyHasNoMembers":  {"ListQueues", ``, &sqs.ListQueuesInput{}},
		"BlankBodyHasNoMembers":  {"ListQueues", " \r\n\t", &sqs.ListQueuesInput{}},
		"EmptyObject":            {"ListQueues", ` { } `, &sqs.ListQueuesInput{}},
		"UnknownMembersSkipped":  {"ListQueues", `{"a":[1,{"b":null}],"QueueNamePrefix":"q","z":{"y":[[]]}}`, &sqs.ListQueuesInput{QueueNamePrefix: new("q")}},
		"NamesAreCaseSensitive":  {"ListQueues", `{"queueNamePrefix":"q","QUEUENAMEPREFIX":"q"}`, &sqs.ListQueuesInput{}},
		"NullIsAbsent":           {"ReceiveMessage", `{"QueueUrl":null,"VisibilityTimeout":null,"AttributeNames":null}`, &sqs.ReceiveMessageInput{}},
		"LastDuplicateWins":      {"ListQueues", `{"QueueNamePrefix":"a","QueueNamePrefix":"b"}`, &sqs.ListQueuesInput{QueueNamePrefix: new("b")}},
		"LastDuplicateMayBeNull": {"ListQueues", `{"QueueNamePrefix":"a","QueueNamePrefix":null}`, &sqs.ListQueuesInput{}},
		"DuplicateMapReplaces":   {"TagQueue", `{"Tags":{"a":"1"},"Tags":{"b":"2"}}`, &sqs.TagQueueInput{Tags: map[string]string{"b": "2"}}},
		"DuplicateKeyReplaces": {
			"SendMessage", `{"MessageAttributes":{"a":{"StringValue":"x"},"a":{"DataType":"String"}}}`,
			&sqs.SendMessageInput{MessageAttributes: map[string]attribute{"a": {DataType: new("String")}}},
		},
		"EscapedNames":     {"ListQueues", `{"Queue\u004eamePrefix":"q"}`, &sqs.ListQueuesInput{QueueNamePrefix: new("q")}},
		"EmptyListIsGiven": {"ReceiveMessage", `{"AttributeNames":[]}`, &sqs.ReceiveMessageInput{AttributeNames: []string{}}},
		"EmptyMapIsGiven":  {"TagQueue", `{"Tags":{}}`, &sqs.TagQueueInput{Tags: map[string]string{}}},
		"NullInAnEntry":    {"DeleteMessageBatch", `{"Entries":[{"Id":null}]}`, &sqs.DeleteMessageBatchInput{Entries: []sqs.DeleteMessageBatchRequestEntry{{}}}},
		"EmptyEntry":       {"DeleteMessageBatch", `{"Entries":[{}]}`, &sqs.DeleteMessageBatchInput{Entries: []sqs.DeleteMessageBatchRequestEntry{{}}}},
		"TagsInLowerCase":  {"CreateQueue", `{"tags":{"a":"1"}}`, &sqs.CreateQueueInput{Tags: map[string]string{"a": "1"}}},
		"TagsInUpperCase":  {"CreateQueue", `{"Tags":{"a":"1"}}`, &sqs.CreateQueueInput{Tags: map[string]string{"a": "1"}}},
		"NumberAsBody":     {"SendMessage", `{"MessageBody":-1.50e+03}`, &sqs.SendMessageInput{MessageBody: new("-1.50e+03")}},
		"BooleanAsBody":    {"SendMessage", `{"MessageBody":true}`, &sqs.SendMessageInput{MessageBody: new("true")}},
		"NumberAsEntryId":  {"DeleteMessageBatch", `{"Entries":[{"Id":1}]}`, &sqs.DeleteMessageBatchInput{Entries: []sqs.DeleteMessageBatchRequestEntry{{ID: new("1")}}}},
		"ScalarsAsAttributeValues": {
			"CreateQueue", `{"Attributes":{"VisibilityTimeout":20,"FifoQueue":true,"Big":123456789012345678901}}`,
			&sqs.CreateQueueInput{Attributes: map[string]string{"VisibilityTimeout": "20", "FifoQueue": "true", "Big": "123456789012345678901"}},
		},
		"NumericStringAsInt":    {"ReceiveMessage", `{"MaxNumberOfMessages":"5","WaitTimeSeconds":"0"}`, &sqs.ReceiveMessageInput{MaxNumberOfMessages: new(int32(5)), WaitTimeSeconds: new(int32(0))}},
		"IntLimits":             {"ReceiveMessage", `{"MaxNumberOfMessages":2147483647,"WaitTimeSeconds":-2147483648}`, &sqs.ReceiveMessageInput{MaxNumberOfMessages: new(int32(1<<31 - 1)), WaitTimeSeconds: new(int32(-1 << 31))}},
		"WholeNumberWithPoint":  {"ReceiveMessage", `{"MaxNumberOfMessages":5.0,"WaitTimeSeconds":2e1}`, &sqs.ReceiveMessageInput{MaxNumberOfMessages: new(int32(5)), WaitTimeSeconds: new(int32(20))}},
		"EmptyBlobIsGiven":      {"SendMessage", `{"MessageAttributes":{"a":{"BinaryValue":""}}}`, &sqs.SendMessageInput{MessageAttributes: map[string]attribute{"a": {BinaryValue: []byte{}}}}},
		"EscapesAndRawUTF8":     {"SendMessage", `{"MessageBody":"\"\\\/\b\f\n\r\t\u00e9é\ud83d\ude80🚀\u0000\uffff"}`, &sqs.SendMessageInput{MessageBody: new("\"\\/\b\f\n\r\téé🚀🚀\x00\uffff")}},
		"LoneHighSurrogate":     {"SendMessage", `{"MessageBody":"a\ud800"}`, &sqs.SendMessageInput{MessageBody: new("a\uffff")}},
		"LoneLowSurrogate":      {"SendMessage", `{"MessageBody":"\udc00x"}`, &sqs.SendMessageInput{MessageBody: new("\uffffx")}},
		"TwoHighSurrogates":     {"SendMessage", `{"MessageBody":"\ud800\ud83d\ude80"}`, &sqs.SendMessageInput{MessageBody: new("\uffff🚀")}},
		"SurrogateThenLetter":   {"SendMessage", `{"MessageBody":"\uD800\u0041\n"}`, &sqs.SendMessageInput{MessageBody: new("\uffffA\n")}},
		"SurrogateThenEscape":   {"SendMessage", `{"MessageBody":"\udfff\n\udbff"}`, &sqs.SendMessageInput{MessageBody: new("\uffff\n\uffff")}},
		"HalfInUnknownMember":   {"SendMessage", `{"\ud800":"\ud800","MessageBody":"b"}`, &sqs.SendMessageInput{MessageBody: new("b")}},
		"ReplacementCharIsKept": {"SendMessage", "{\"MessageBody\":\"\ufffd\\ufffd\"}", &sqs.SendMessageInput{MessageBody: new("\ufffd\ufffd")}},
		"DELAndC1AreKept":       {"SendMessage", `{"MessageBody":"\u007f\u0080\u009f"}`, &sqs.SendMessageInput{MessageBody: new("\u007f\u0080\u009f")}},
		"DeepUnknownMember":     {"ListQueues", `{"x":` + strings.Repeat("[", 60) + strings.Repeat("]", 60) + `}`, &sqs.ListQueuesInput{}},
		"EscapesAcrossScratch":  {"UntagQueue", `{"TagKeys":["a\n","longer\tthan before","\r"]}`, &sqs.UntagQueueInput{TagKeys: []string{"a\n", "longer\tthan before", "\r"}}},
		"LongTextsWithEscapes": {
			"SendMessage", `{"MessageBody":"` + strings.Repeat("m", 1000) + `\n","MessageGroupId":"g\t","MessageDeduplicationId":"` + strings.Repeat("d", 200) + `\r","QueueUrl":"\/q"}`,
			&sqs.SendMessageInput{
				MessageBody:            new(strings.Repeat("m", 1000) + "\n"),
				MessageGroupID:         new("g\t"),
				MessageDeduplicationID: new(strings.Repeat("d", 200) + "\r"),
				QueueURL:               new("/q"),
			},
		},
		"EscapedKeyPlainValue":   {"TagQueue", `{"Tags":{"\u006b":"\u0076","\u006b2":"v2"}}`, &sqs.TagQueueInput{Tags: map[string]string{"k": "v", "k2": "v2"}}},
		"SlashEscapesOfPHP":      {"DeleteQueue", `{"QueueUrl":"http:\/\/x\/1\/q"}`, &sqs.DeleteQueueInput{QueueURL: new("http://x/1/q")}},
		"BodyIsOpaque":           {"SendMessage", `{"MessageBody":" {\"a\": "}`, &sqs.SendMessageInput{MessageBody: new(` {"a": `)}},
		"LeadingZerosInText":     {"ReceiveMessage", `{"MaxNumberOfMessages":"007"}`, &sqs.ReceiveMessageInput{MaxNumberOfMessages: new(int32(7))}},
		"NumbersInStringLists":   {"UntagQueue", `{"TagKeys":[1,true]}`, &sqs.UntagQueueInput{TagKeys: []string{"1", "true"}}},
		"ListItemsStartFromZero": {"DeleteMessageBatch", `{"Entries":[{"Id":"a","ReceiptHandle":"h"},{"Id":"b"}]}`, &sqs.DeleteMessageBatchInput{Entries: []sqs.DeleteMessageBatchRequestEntry{{ID: new("a"), ReceiptHandle: new("h")}, {ID: new("b")}}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			call, err := jsonCodec.Decode(jsonRequest(tc.action, tc.body))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(tc.want, call.Input); diff != "" {
				t.Errorf("Decode (-want +got):\n%s", diff)
			}
		})
	}
}

// A null in any map or list is rejected rather than dropped silently.
func TestJSONNullValue(t *testing.T) {
	t.Parallel()
	const want = "400 application/x-amz-json-1.0\n" + "x-amzn-query-error: InvalidParameterValue;Sender\n" +
		`{"__type":"com.amazon.coral.service#InvalidParameterValueException","message":"the parameter 'value' may not be null"}`
	for name, tc := range map[string]struct {
		action string
		body   string
	}{
		"Tag":              {"TagQueue", `{"Tags":{"b":"","a":null}}`},
		"Repeated":         {"TagQueue", `{"Tags":{"a":null,"a":"1"}}`},
		"Attribute":        {"SetQueueAttributes", `{"Attributes":{"DelaySeconds":null}}`},
		"MessageAttribute": {"SendMessage", `{"MessageAttributes":{"a":null}}`},
		"Entry":            {"SendMessageBatch", `{"Entries":[{"Id":"a"},null]}`},
		"InAnEntry":        {"SendMessageBatch", `{"Entries":[{"MessageAttributes":{"a":null}}]}`},
		"Name":             {"ReceiveMessage", `{"AttributeNames":[null,"All"]}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := jsonCodec.Decode(jsonRequest(tc.action, tc.body))
			if err == nil {
				t.Fatalf("Decode(%s) succeeded, want an error", tc.body)
			}
			if got := renderResponse(jsonCodec.EncodeError(err, testRequestID)); got != want {
				t.Errorf("the error of Decode:\n got %s\nwant %s", got, want)
			}
		})
	}
}

// TestJSONRejected holds the texts of values of the wrong type, word for word,
// and the code of everything malformed.
func TestJSONRejected(t *testing.T) {
	t.Parallel()
	const malformed = "The request body is not valid JSON: "
	for name, tc := range map[string]struct {
		action string
		body   string
		text   string
	}{
		"CutOff":               {"SendMessage", `{"QueueUrl":`, malformed + "unexpected end at byte 12."},
		"CutOffString":         {"SendMessage", `{"QueueUrl":"a`, malformed + "unexpected end at byte 14."},
		"CutOffEscape":         {"SendMessage", `{"QueueUrl":"\`, malformed + "unexpected end at byte 14."},
		"NotJSON":              {"SendMessage", `Action=SendMessage`, malformed + "unexpected character at byte 0."},
		"BodyIsAList":          {"SendMessage", `[]`, "Start of list found where not expected"},
		"BodyIsAString":        {"SendMessage", `"x"`, "STRING_VALUE cannot be converted to Structure"},
		"BodyIsNull":           {"SendMessage", `null`, "NULL_VALUE cannot be converted to Structure"},
		"TextAfterTheObject":   {"SendMessage", `{} x`, malformed + "unexpected character after the value at byte 3."},
		"TrailingComma":        {"SendMessage", `{"a":1,}`, malformed + "unexpected character at byte 7."},
		"TrailingCommaInList":  {"SendMessage", `{"a":[1,]}`, malformed + "unexpected character at byte 8."},
		"MissingComma":         {"SendMessage", `{"a":1 "b":2}`, malformed + "unexpected character at byte 7."},
		"MissingColon":         {"SendMessage", `{"a" 1}`, malformed + "unexpected character at byte 5."},
		"UnquotedName":         {"SendMessage", `{a:1}`, malformed + "unexpected character at byte 1."},
		"WrongBracket":         {"SendMessage", `{"a":[1}}`, malformed + "unexpected character at byte 7."},
		"LeadingZero":          {"SendMessage", `{"a":01}`, malformed + "unexpected character at byte 6."},
		"BareMinus":            {"SendMessage", `{"a":-}`, malformed + "unexpected character at byte 6."},
		"BarePoint":            {"SendMessage", `{"a":1.}`, malformed + "unexpected character at byte 7."},
		"BareExponent":         {"SendMessage", `{"a":1e+}`, malformed + "unexpected character at byte 8."},
		"MisspeltWord":         {"SendMessage", `{"a":nul}`, malformed + "unexpected character at byte 8."},
		"MisspeltNullInMap":    {"TagQueue", `{"Tags":{"a":nul}}`, malformed + "unexpected character at byte 16."},
		"UnknownEscape":        {"SendMessage", `{"a":"\x"}`, malformed + "unknown escape at byte 6."},
		"ShortEscape":          {"SendMessage", `{"a":"\u12"}`, malformed + "malformed \\u escape at byte 6."},
		"RawLineFeed":          {"SendMessage", "{\"a\":\"\n\"}", malformed + "unescaped control character at byte 6."},
		"BrokenUTF8":           {"SendMessage", "{\"MessageBody\":\"\xff\"}", malformed + "invalid UTF-8 in the string at byte 16."},
		"BrokenUTF8AfterEsc":   {"SendMessage", "{\"MessageBody\":\"\\n\xc3\"}", malformed + "invalid UTF-8 in the string at byte 16."},
		"SurrogateInUTF8":      {"SendMessage", "{\"MessageBody\":\"\xed\xa0\x80\"}", malformed + "invalid UTF-8 in the string at byte 16."},
		"SurrogateThenCutOff":  {"SendMessage", `{"MessageBody":"\ud800\u12`, malformed + "malformed \\u escape at byte 16."},
		"TooDeep":              {"SendMessage", `{"x":` + strings.Repeat("[", 100), malformed + "nesting too deep at byte 68."},
		"ListForString":        {"SendMessage", `{"MessageBody":[]}`, "Start of list found where not expected"},
		"ObjectForString":      {"SendMessage", `{"MessageBody":{}}`, "Start of structure or map found where not expected"},
		"ListForInt":           {"SendMessage", `{"DelaySeconds":[]}`, "Start of list found where not expected"},
		"ObjectForInt":         {"SendMessage", `{"DelaySeconds":{}}`, "Start of structure or map found where not expected"},
		"ListInStringMap":      {"TagQueue", `{"Tags":{"a":[]}}`, "Unrecognized collection type class java.lang.String"},
		"ObjectInStringMap":    {"TagQueue", `{"Tags":{"a":{}}}`, "Start of structure or map found where not expected"},
		"TextForInt":           {"SendMessage", `{"DelaySeconds":"abc"}`, "STRING_VALUE cannot be converted to Integer"},
		"EmptyTextForInt":      {"SendMessage", `{"DelaySeconds":""}`, "STRING_VALUE cannot be converted to Integer"},
		"TrueForInt":           {"SendMessage", `{"DelaySeconds":true}`, "TRUE_VALUE cannot be converted to Integer"},
		"FalseForInt":          {"SendMessage", `{"DelaySeconds":false}`, "FALSE_VALUE cannot be converted to Integer"},
		"FractionForInt":       {"SendMessage", `{"DelaySeconds":1.5}`, "NUMBER_VALUE cannot be converted to Integer"},
		"IntTooLarge":          {"SendMessage", `{"DelaySeconds":2147483648}`, "NUMBER_VALUE cannot be converted to Integer"},
		"IntTextTooLarge":      {"SendMessage", `{"DelaySeconds":"2147483648"}`, "STRING_VALUE cannot be converted to Integer"},
		"EndlessInt":           {"SendMessage", `{"DelaySeconds":` + "0." + strings.Repeat("0", 100) + `}`, "NUMBER_VALUE cannot be converted to Integer"},
		"HugeExponent":         {"SendMessage", `{"DelaySeconds":1e999999999}`, "NUMBER_VALUE cannot be converted to Integer"},
		"NumberInAttribute":    {"SendMessage", `{"MessageAttributes":{"a":{"StringValue":1}}}`, "NUMBER_VALUE cannot be converted to String"},
		"TrueInAttribute":      {"SendMessage", `{"MessageAttributes":{"a":{"DataType":true}}}`, "TRUE_VALUE cannot be converted to String"},
		"NumberInAttrList":     {"SendMessage", `{"MessageAttributes":{"a":{"StringListValues":[1]}}}`, "NUMBER_VALUE cannot be converted to String"},
		"TextForAttribute":     {"SendMessage", `{"MessageAttributes":{"a":"b"}}`, "STRING_VALUE cannot be converted to Structure"},
		"ListForAttributes":    {"SendMessage", `{"MessageAttributes":[]}`, "Start of list found where not expected"},
		"TextForMap":           {"TagQueue", `{"Tags":"a"}`, "STRING_VALUE cannot be converted to Map"},
		"TextForList":          {"UntagQueue", `{"TagKeys":"a"}`, "Unexpected field type"},
		"ObjectForList":        {"UntagQueue", `{"TagKeys":{}}`, "Start of structure or map found where not expected"},
		"TextForEntry":         {"DeleteMessageBatch", `{"Entries":["a"]}`, "STRING_VALUE cannot be converted to Structure"},
		"BadBase64":            {"SendMessage", `{"MessageAttributes":{"a":{"BinaryValue":"A"}}}`, "A binary value is not valid base64."},
		"UnpaddedBase64":       {"SendMessage", `{"MessageAttributes":{"a":{"BinaryValue":"AQ"}}}`, "A binary value is not valid base64."},
		"NumberForBlob":        {"SendMessage", `{"MessageAttributes":{"a":{"BinaryValue":1}}}`, "NUMBER_VALUE cannot be converted to Blob"},
		"TooManyEntries":       {"DeleteMessageBatch", `{"Entries":[` + strings.Repeat(`{},`, 10_000) + `{}]}`, "The request has more than 10000 list items and map entries."},
		"TooManyEntriesInAll":  {"CreateQueue", `{"tags":{"k":"v"` + strings.Repeat(`,"k":"v"`, 6000) + `},"Attributes":{"k":"v"` + strings.Repeat(`,"k":"v"`, 6000) + `}}`, "The request has more than 10000 list items and map entries."},
		"ByteOrderMark":        {"ListQueues", "\ufeff{}", malformed + "unexpected character at byte 0."},
		"NulByteAfterTheWhole": {"ListQueues", "{}\x00", malformed + "unexpected character after the value at byte 2."},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			call, err := jsonCodec.Decode(jsonRequest(tc.action, tc.body))
			if diff := cmp.Diff(protocol.Serialization.New(tc.text), err); diff != "" {
				t.Errorf("the error of Decode (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(protocol.Call{Operation: protocol.Operation(tc.action)}, call); diff != "" {
				t.Errorf("call (-want +got):\n%s", diff)
			}
		})
	}
}

// Strings stay intact when a batch has more than one allocation holds.
func TestDecodeManyStrings(t *testing.T) {
	t.Parallel()
	var body strings.Builder
	var want sqs.DeleteMessageBatchInput
	for i := range 200 {
		id := strconv.Itoa(i)
		handle := strings.Repeat("h\n", i)
		fmt.Fprintf(&body, `,{"Id":%q,"ReceiptHandle":%q}`, id, handle)
		want.Entries = append(want.Entries, sqs.DeleteMessageBatchRequestEntry{ID: &id, ReceiptHandle: &handle})
	}

	call, err := jsonCodec.Decode(jsonRequest("DeleteMessageBatch", `{"Entries":[`+body.String()[1:]+`]}`))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(&want, call.Input); diff != "" {
		t.Errorf("Decode (-want +got):\n%s", diff)
	}
}

// A short retained string does not pin the whole request body. The test runs alone: the
// collector may take a stale word on the stack of a preempted goroutine for a pointer.
func TestSmallStringDoesNotRetainRequestBody(t *testing.T) {
	for name, text := range map[string]string{"Plain": "/000000000000/q", "Escaped": `\/000000000000\/q`} {
		t.Run(name, func(t *testing.T) {
			r := jsonRequest("DeleteQueue", `{"ignored":"`+strings.Repeat("x", 1<<20)+`","QueueUrl":"`+text+`"}`)
			body := weak.Make(&r.Body[0])
			call, err := jsonCodec.Decode(r)
			if err != nil {
				t.Fatal(err)
			}

			r = nil
			runtime.GC()
			if body.Value() != nil {
				t.Error("the request body is still reachable after GC, want it freed")
			}
			if got := *call.Input.(*sqs.DeleteQueueInput).QueueURL; got != "/000000000000/q" {
				t.Errorf("QueueURL = %q, want \"/000000000000/q\"", got)
			}
		})
	}
}
