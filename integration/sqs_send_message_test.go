package integration

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

const (
	badIDText  = " can only include alphanumeric and punctuation characters. 1 to 128 in length."
	noDedup    = "The queue should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided explicitly"
	notForFIFO = "The request include parameter that is not valid for this queue type."
	tooLong    = "One or more parameters are invalid. Reason: Message must be shorter than 1048576 bytes."
	badBody    = "Invalid characters found. Valid unicode characters are #x9 | #xA | #xD | #x20 to #xD7FF | #xE000 to #xFFFD | #x10000 to #x10FFFF"
	listValues = "Message attribute list values in SendMessage operation are not supported."
	// punctuation is every legal character of group and deduplication IDs that
	// is neither a letter nor a digit.
	punctuation = "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"
)

// badID is the text about a bad group or deduplication ID.
func badID(value, member string) string {
	return "Value " + value + " for parameter " + member + " is invalid. Reason: " + member + badIDText
}

// toFIFO is a message for "q.fifo", with some members replaced.
func toFIFO(with args) args {
	in := args{"QueueUrl": "q.fifo", "MessageBody": "b", "MessageGroupId": "g", "MessageDeduplicationId": "d"}
	for k, v := range with {
		in[k] = v
		if v == nil {
			delete(in, k)
		}
	}
	return in
}

func TestConformanceSendMessage(t *testing.T) {
	const action = "SendMessage"
	const (
		noGroup = "The request must contain the parameter MessageGroupId."
		noBody  = "The request must contain the parameter MessageBody."
	)
	const delay = " for parameter DelaySeconds is invalid. Reason: DelaySeconds must be >= 0 and <= 900."
	long := strings.Repeat("i", 129)
	body := func(with args) args {
		with["MessageBody"] = "b"
		return with
	}
	// shows returns a case that checks which optional members a response has.
	shows := func(name string, in args, members ...string) conformanceCase {
		return conformanceCase{action: action, name: name, run: func(t *testing.T, e *env) {
			r := e.call(t, action, e.withFixtures(t, action, in)).wantOK(t)
			for _, m := range append([]string{"MessageId", "MD5OfMessageBody"}, members...) {
				if !strings.Contains(r.Body, m) {
					t.Errorf("no %s in %s", m, r.Body)
				}
			}
			for _, m := range []string{"MD5OfMessageAttributes", "MD5OfMessageSystemAttributes", "SequenceNumber"} {
				if strings.Contains(r.Body, m) != strings.Contains(strings.Join(members, " "), m) {
					t.Errorf("%s is wrongly there, or not there, in %s", m, r.Body)
				}
			}
		}}
	}
	cases := []conformanceCase{
		shows("TheLeastAnswer", body(args{})),
		shows("WithAttributes", body(args{"MessageAttributes": map[string]args{"a": {"DataType": "String", "StringValue": "v"}}}), "MD5OfMessageAttributes"),
		shows("WithSystemAttributes", body(args{"MessageSystemAttributes": map[string]args{"AWSTraceHeader": {"DataType": "String", "StringValue": trace}}}), "MD5OfMessageSystemAttributes"),
		shows("NoSequenceNumberForGroupsOnAStandardQueue", body(args{"MessageGroupId": "g"})),
		shows("FIFOWithASequenceNumber", toFIFO(nil), "SequenceNumber"),
		{action: action, name: "TheFormOfItsAnswer", run: func(t *testing.T, e *env) {
			r := e.call(t, action, e.withFixtures(t, action, body(args{})))
			id := *e.receiveOne(t, "q").MessageId
			r.wantResponse(t, e, action, `{"MD5OfMessageBody":"92eb5ffee6ae2fec3ad71c777531578f","MessageId":"`+id+`"}`,
				"<SendMessageResult><MD5OfMessageBody>92eb5ffee6ae2fec3ad71c777531578f</MD5OfMessageBody><MessageId>"+id+"</MessageId></SendMessageResult>")
		}},
		rejected(action, "WithoutABody", args{}, noParam, noBody),
		rejected(action, "AnEmptyBody", args{"MessageBody": ""}, noParam, noBody),
		rejected(action, "FIFOWithoutABody", toFIFO(args{"MessageBody": nil}), noParam, noBody),
		rejected(action, "AnIllegalCharacterInTheBody", args{"MessageBody": "a\x01b"}, "InvalidMessageContents", badBody),
		rejected(action, "FIFOWithoutAGroup", toFIFO(args{"MessageGroupId": nil}), noParam, noGroup).reportedAs(2),
		rejected(action, "FIFOWithoutGroupAndId", toFIFO(args{"MessageGroupId": nil, "MessageDeduplicationId": nil}), noParam, noGroup),
		rejected(action, "FIFOAnEmptyGroup", toFIFO(args{"MessageGroupId": ""}), badParam, badID("", "MessageGroupId")),
		rejected(action, "FIFOAGroupWithABlank", toFIFO(args{"MessageGroupId": "a b"}), badParam, badID("a b", "MessageGroupId")),
		rejected(action, "FIFOAGroupOf129", toFIFO(args{"MessageGroupId": long}), badParam, badID(long, "MessageGroupId")),
		accepted(action, "FIFOAGroupOf128", toFIFO(args{"MessageGroupId": long[1:]})),
		accepted(action, "FIFOAllPunctuation", toFIFO(args{"MessageGroupId": punctuation, "MessageDeduplicationId": punctuation})),
		rejected(action, "AnEmptyGroupOnAStandardQueue", body(args{"MessageGroupId": ""}), badParam, badID("", "MessageGroupId")),
		rejected(action, "ABlankInAGroupOnAStandardQueue", body(args{"MessageGroupId": "a b"}), badParam, badID("a b", "MessageGroupId")),
		rejected(action, "AGroupOf129OnAStandardQueue", body(args{"MessageGroupId": long}), badParam, badID(long, "MessageGroupId")),
		{action: action, name: "AGroupOnAStandardQueueIsALabel", run: func(t *testing.T, e *env) {
			in := e.withFixtures(t, action, body(args{"MessageGroupId": "tenant-1"}))
			for range 2 {
				e.call(t, action, in).wantOK(t)
			}
			for range 2 {
				m := e.receiveOne(t, "q", upTo(1))
				if m.Attributes["MessageGroupId"] != "tenant-1" || m.Attributes["SequenceNumber"] != "" {
					t.Errorf("attributes %v", m.Attributes)
				}
			}
		}},
		rejected(action, "FIFOWithoutAnId", toFIFO(args{"MessageDeduplicationId": nil}), badParam, noDedup),
		{action: action, name: "FIFOWithoutAnIdByContent", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, attrs{"ContentBasedDeduplication": "true"})
			e.call(t, action, toFIFO(args{"QueueUrl": url, "MessageDeduplicationId": nil})).wantOK(t)
			e.call(t, action, toFIFO(args{"QueueUrl": url, "MessageDeduplicationId": ""})).wantRejection(t, e, badParam, badID("", "MessageDeduplicationId"))
		}},
		rejected(action, "FIFOAnEmptyId", toFIFO(args{"MessageDeduplicationId": ""}), badParam, badID("", "MessageDeduplicationId")),
		rejected(action, "FIFOAnIdWithABlank", toFIFO(args{"MessageDeduplicationId": "a b"}), badParam, badID("a b", "MessageDeduplicationId")),
		rejected(action, "FIFOAnIdOf129", toFIFO(args{"MessageDeduplicationId": long}), badParam, badID(long, "MessageDeduplicationId")),
		rejected(action, "AnIdOnAStandardQueue", body(args{"MessageDeduplicationId": "d"}), badParam, "Value d for parameter MessageDeduplicationId is invalid. Reason: "+notForFIFO),
		rejected(action, "FIFOADelay", toFIFO(args{"DelaySeconds": 2}), badParam, "Value 2 for parameter DelaySeconds is invalid. Reason: "+notForFIFO),
		{action: action, name: "FIFOADelayOfZeroIsTheQueues", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, attrs{"DelaySeconds": "5"})
			e.call(t, action, toFIFO(args{"QueueUrl": url, "DelaySeconds": 0})).wantOK(t)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "1"})
		}},
		rejected(action, "ADelayOf901", body(args{"DelaySeconds": 901}), badParam, "Value 901"+delay),
		rejected(action, "ANegativeDelay", body(args{"DelaySeconds": -1}), badParam, "Value -1"+delay),
		accepted(action, "ADelayOf900", body(args{"DelaySeconds": 900})),
		{action: action, name: "ADelayOfZeroInPlaceOfTheQueues", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"DelaySeconds": "10"})
			e.call(t, action, body(args{"QueueUrl": url, "DelaySeconds": 0})).wantOK(t)
			e.send(t, url, "queue's")
			e.wantCounts(t, url, counts{Visible: "1", InFlight: "0", Delayed: "1"})
		}},
		rejected(action, "AListOfTexts", body(args{"MessageAttributes": map[string]args{"a": {"DataType": "String", "StringListValues": list{"x"}}}}), unsupported, listValues).only(onlyJSON),
		rejected(action, "AListOfBytes", body(args{"MessageAttributes": map[string]args{"a": {"DataType": "Binary", "BinaryListValues": list{"AA=="}}}}), unsupported, listValues).only(onlyJSON),
		{action: action, name: "AListInAForm", in: onlyQuery, run: func(t *testing.T, e *env) {
			e.withFixtures(t, action, args{})
			const form = "Action=SendMessage&QueueUrl=q&MessageBody=b&MessageAttribute.1.Name=a&MessageAttribute.1.Value.DataType=String&MessageAttribute.1.Value."
			e.query(t, form+"StringListValue.1=x").wantRejection(t, e, unsupported, listValues)
			e.query(t, form+"BinaryListValue.1=AA==").wantRejection(t, e, unsupported, listValues)
		}},
		rejected(action, "OneByteTooMany", args{"MessageBody": strings.Repeat("x", 1<<20+1)}, badParam, tooLong),
		accepted(action, "ExactlyTheMost", args{"MessageBody": strings.Repeat("x", 1<<20)}),
		{action: action, name: "TheQueuesOwnMost", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"MaximumMessageSize": "1024"})
			e.call(t, action, args{"QueueUrl": url, "MessageBody": strings.Repeat("x", 1024)}).wantOK(t)
			e.call(t, action, args{"QueueUrl": url, "MessageBody": strings.Repeat("x", 1025)}).
				wantRejection(t, e, badParam, "One or more parameters are invalid. Reason: Message must be shorter than 1024 bytes.")
		}},
		{action: action, name: "TheTraceOfTheRequestBecomesTheMessages", run: func(t *testing.T, e *env) {
			e.withFixtures(t, action, args{})
			header := jsonHeader(action)
			text := `{"QueueUrl":"q","MessageBody":"b"}`
			if e.wire.query {
				header = formHeader.Clone()
				text = "Action=SendMessage&QueueUrl=q&MessageBody=b"
			}
			header.Set("X-Amzn-Trace-Id", trace)
			e.post(t, "/", header, text).wantOK(t)
			if got := e.receiveOne(t, "q").Attributes["AWSTraceHeader"]; got != trace {
				t.Errorf("AWSTraceHeader is %q, want %q", got, trace)
			}
		}},
		{action: action, name: "MD5OfTheSentIsThatOfTheReceived", run: func(t *testing.T, e *env) {
			e.withFixtures(t, action, args{})
			sent := e.send(t, "q", "b", func(in *sqs.SendMessageInput) {
				in.MessageAttributes = map[string]messageAttribute{"a": text("String", "v")}
			})
			got := e.receiveOne(t, "q")
			if *sent.MD5OfMessageBody != *got.MD5OfBody || *sent.MD5OfMessageAttributes != *got.MD5OfMessageAttributes || *sent.MessageId != *got.MessageId {
				t.Errorf("sent %v, received %v", sent, got)
			}
		}},
	}
	runConformance(t, cases)
}
