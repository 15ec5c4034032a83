package integration

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// messageWith returns the arguments of a message with the given attributes.
func messageWith(a map[string]args) args { return args{"MessageBody": "b", "MessageAttributes": a} }

// value is an attribute of a type with a text.
func value(dataType, text string) args { return args{"DataType": dataType, "StringValue": text} }

func TestConformanceMessageAttributes(t *testing.T) {
	const action = "SendMessage"
	named := func(n string) args { return messageWith(map[string]args{n: value("String", "v")}) }
	one := func(a args) args { return messageWith(map[string]args{"a": a}) }
	rejectedName := func(name, n, text string) conformanceCase {
		return rejected(action, "AttributeName"+name, named(n), badParam, text)
	}
	rejectedOne := func(name string, a args, text string) conformanceCase {
		return rejected(action, "Attribute"+name, one(a), badParam, text)
	}
	some := func(n int) map[string]args {
		m := map[string]args{}
		for i := range n {
			m[fmt.Sprint("a", i)] = value("String", "v")
		}
		return m
	}
	const reserved = "You can't use message attribute names beginning with 'AWS.' or 'Amazon'. These strings are reserved for internal use."
	const longName = "Message (user) attribute name must be shorter than 256 bytes."
	const longType = "Message (user) attribute type must be shorter than 256 bytes."
	const badType = "The type of message (user) attribute 'a' is invalid. You must use only the following supported type prefixes: Binary, Number, String."
	const noType = "The message (user) attribute 'a' must contain a non-empty message attribute type."
	empty := func(of string) string {
		return "Message (user) attribute 'a' must contain a non-empty value of type '" + of + "'."
	}
	const notCast = "Can't cast the value of message (user) attribute 'a' to a number."
	cases := []conformanceCase{
		accepted(action, "AttributesTen", messageWith(some(10))),
		rejected(action, "AttributesEleven", messageWith(some(11)), badParam, "Number of message attributes [11] exceeds the allowed maximum [10]."),
		accepted(action, "AttributeNameOf256", named(strings.Repeat("n", 256))),
		rejectedName("Of257", strings.Repeat("n", 257), longName),
		rejectedName("Empty", "", "The request must contain non-empty message (user) attribute names."),
		rejectedName("AWSDot", "AWS.x", reserved), rejectedName("AWSDotInLowerCase", "aws.x", reserved), rejectedName("AmazonDot", "Amazon.x", reserved), rejectedName("AmazonDotInCapitals", "AMAZON.x", reserved),
		accepted(action, "AttributeNameThatBeginsWithAWSAlone", named("AWSx")),
		rejectedName("DotFirst", ".a", "Message (user) attribute name must not begin with character '.'."),
		rejectedName("DotLast", "a.", "Message (user) attribute name must not end with character '.'."),
		rejectedName("TwoDots", "a..b", "Message (user) attribute name must not have successive '.' characters."),
		accepted(action, "AttributeNameOfAllLegalCharacters", named("azAZ09_-.x")), accepted(action, "AttributeNameWithAccents", named("attr.1øßä")),
		rejectedOne("EmptyValueObject", args{}, "The message (user) attribute 'a' must contain a non-empty message attribute value."),
		rejectedOne("WithoutAType", args{"StringValue": "x"}, noType), rejectedOne("AnEmptyType", value("", "x"), noType),
		rejectedOne("AnUnknownType", value("Text", "x"), badType), rejectedOne("ATypeInLowerCase", value("string", "x"), badType), rejectedOne("ATypeThatGoesOn", value("Strings", "x"), badType),
		accepted(action, "AttributeTypeOf256", one(value("Number."+strings.Repeat("x", 249), "1"))),
		rejectedOne("ATypeOf257", value("Number."+strings.Repeat("x", 250), "1"), longType),
		rejectedOne("ATypeOf263", value("Number."+strings.Repeat("x", 256), "1"), longType),
		rejectedOne("AnEmptyString", value("String", ""), empty("String")), rejectedOne("AnEmptyNumber", value("Number", ""), empty("Number")),
		rejectedOne("EmptyBinary", args{"DataType": "Binary", "BinaryValue": ""}, empty("Binary")), rejectedOne("WithoutAValue", args{"DataType": "String"}, empty("String")),
		rejectedOne("TwoValues", args{"DataType": "String", "StringValue": "x", "BinaryValue": "AA=="}, "Message (user) attribute 'a' must have a single value."),
		rejectedOne("BytesForAString", args{"DataType": "String", "BinaryValue": "AA=="}, "Message (user) attribute 'a' with type 'String' must use field 'String'."),
		rejectedOne("ATextForBinary", value("Binary", "x"), "Message (user) attribute 'a' with type 'Binary' must use field 'Binary'."),
		rejectedOne("ControlCharactersInAValue", value("String", "a\x08b\x0bc"), anyText), rejectedOne("ANonCharacterInAValue", value("String", "\ufffe"), anyText),
	}
	for name, c := range map[string]string{"Exclamation": "!", "Quote": `"`, "Bracket": "(", "QuestionMark": "?", "SectionSign": "§", "Blank": " ", "Control": "\x01"} {
		cases = append(cases, rejectedName("With"+name, "x"+c+"y", anyText))
	}
	for name, v := range map[string]string{
		"NaN": "NaN", "Infinity": "Infinity", "Hexadecimal": "0x1F", "Underscore": "1_000", "BlankBefore": " 1", "BlankAfter": "1 ", "Letters": "abc",
		"Point": ".", "NoExponent": "1e", "TwoSigns": "--1", "Comma": "1,5", "OtherDigits": "٣",
	} {
		cases = append(cases, rejectedOne("Number"+name, value("Number", v), notCast))
	}
	for name, v := range map[string]string{"TooLarge": "1e127", "TooSmall": "-1e129", "Of39Digits": strings.Repeat("9", 39), "HugeExponent": "1e99999999999999"} {
		cases = append(cases, rejectedOne("Number"+name, value("Number", v), anyText))
	}
	for name, v := range map[string]string{
		"Plus": "+1", "LeadingPoint": ".5", "LastPoint": "1.", "Largest": "1e126", "Smallest": "-1e128", "Of38Digits": strings.Repeat("9", 38),
		"TrailingZeros": strings.Repeat("9", 38) + "00", "LeadingZeros": "007", "Tiny": "1e-128", "MinusZero": "-0", "Fraction": "230.000000000000000001",
	} {
		cases = append(cases, accepted(action, "AttributeNumber"+name, one(value("Number", v))))
	}
	cases = append(
		cases,
		roundTrips("String", map[string]messageAttribute{"a": text("String", "v")}),
		roundTrips("StringWithALabel", map[string]messageAttribute{"a": text("String.json", `{"a":"b"}`)}),
		roundTrips("StringWithMarkup", map[string]messageAttribute{"x": text("String", "<&>\"'\r\n\t 世 🚀")}),
		roundTrips("NumberWithALabel", map[string]messageAttribute{"a": text("Number.java.lang.Long", "1")}),
		roundTrips("Binary", map[string]messageAttribute{"a": blob("Binary", 0, 0xff, 0x10, 0x80)}),
		roundTrips("BinaryWithALabel", map[string]messageAttribute{"a": blob("Binary.png", []byte{0x89, 'P', 'N', 'G', '\r', '\n'}...)}),
		roundTrips("TenOfAllKinds", map[string]messageAttribute{
			"A.b-c_1": text("String", "1"), "a2": text("Number", "2"), "a3": blob("Binary", 3), "a4": text("String.x", "4"), "a5": text("Number.int", "5"),
			"a6": blob("Binary.y", 6), "a7": text("String", " "), "a8": text("Number", "-8.8"), "Z": text("String", "9"), "a": text("String", "10"),
		}),
		conformanceCase{action: "ReceiveMessage", name: "AttributesHaveOnlyTheirValuesMember", run: func(t *testing.T, e *env) {
			e.call(t, action, e.withFixtures(t, action, one(value("String", "v")))).wantOK(t)
			r := e.call(t, "ReceiveMessage", args{"QueueUrl": "q", "MessageAttributeNames": list{"a"}}).wantOK(t)
			if strings.Contains(r.Body, "Binary") || strings.Contains(r.Body, "List") {
				t.Errorf("the answer is %s", r.Body)
			}
		}},
	)
	runConformance(t, cases)
}

func TestDiff43NumbersKeepTheirSpelling(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		numbers := map[string]messageAttribute{}
		for i, v := range []string{"1e3", "5.", "0001.23000", "+1", ".5", "-0", "1e126", "1e-128"} {
			numbers[fmt.Sprint("n", i)] = text("Number", v)
		}
		wantRoundTrip(t, e, "b", "", numbers, attributeDigest(numbers))
	})
}

// roundTrips returns a case in which attributes are received exactly as they were sent.
func roundTrips(name string, a map[string]messageAttribute) conformanceCase {
	return conformanceCase{action: "ReceiveMessage", name: "AttributeComesBack" + name, timeless: true, run: func(t *testing.T, e *env) {
		url := e.create(t, nil)
		sent := e.send(t, url, "b", func(in *sqs.SendMessageInput) { in.MessageAttributes = a })
		got := e.receiveOne(t, url)
		if diff := cmp.Diff(a, got.MessageAttributes, cmpopts.IgnoreUnexported(messageAttribute{})); diff != "" {
			t.Errorf("attributes (-want +got):\n%s", diff)
		}
		want := attributeDigest(a)
		if aws.ToString(sent.MD5OfMessageAttributes) != want || aws.ToString(got.MD5OfMessageAttributes) != want {
			t.Errorf("digests are %s and %s, want %s", aws.ToString(sent.MD5OfMessageAttributes), aws.ToString(got.MD5OfMessageAttributes), want)
		}
	}}
}

var reportsOfMessageAttributes = []bugReport{
	{6, "CustomLabelIsHashed", func(t *testing.T, e *env) {
		wantRoundTrip(t, e, "b", "", map[string]messageAttribute{"ts": text("Number.java.lang.Long", "1")}, "c87e5c97ccd59d6b9bd1aaeaf34b4aa6")
	}, nil},
	{6, "DigestOfAttributes", func(t *testing.T, e *env) {
		wantRoundTrip(t, e, "b", "", map[string]messageAttribute{"content-encoding": text("String", "lz4")}, "d5b1c8868f6406a7a6a8f4cebc4fcc94")
	}, nil},
	{6, "NoDigestOfNothing", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		for _, given := range []string{``, `,"MessageAttributes":{}`, `,"MessageAttributes":null`, "query"} {
			r := e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": "b"})
			if given != "query" {
				r = e.post(t, "/", jsonHeader("SendMessage"), `{"QueueUrl":"`+u+`","MessageBody":"b"`+given+`}`)
				e.delete(t, u, e.receiveOne(t, u, upTo(1)))
			}
			got := e.call(t, "ReceiveMessage", args{"QueueUrl": u, "MessageAttributeNames": list{"All"}}).wantOK(t)
			if n := len(got.messages(t)); n != 1 || strings.Contains(r.wantOK(t).Body+got.Body, "MD5OfMessageAttributes") {
				t.Errorf("%q: %d messages, %s, %s", given, n, r.Body, got.Body)
			}
		}
	}, nil},
	{6, "DigestsOfADuplicateAreItsOwn", func(t *testing.T, e *env) {
		u := e.createFIFO(t, nil)
		kv := map[string]messageAttribute{"k": text("String", "v")}
		first := e.send(t, u, "hi", inGroup("g"), withDedupID("d1"), func(in *sqs.SendMessageInput) { in.MessageAttributes = kv })
		if aws.ToString(first.MD5OfMessageAttributes) != attributeDigest(kv) {
			t.Errorf("digest %s", aws.ToString(first.MD5OfMessageAttributes))
		}
		second := e.send(t, u, "other", inGroup("g"), withDedupID("d1"))
		if *second.MessageId != *first.MessageId || *second.SequenceNumber != *first.SequenceNumber ||
			*second.MD5OfMessageBody != "795f3202b17cb6bc3d4b771d8c6c9eaf" || second.MD5OfMessageAttributes != nil {
			t.Errorf("the first is %s %s, the second %s %s with %s %v", *first.MessageId, *first.SequenceNumber, *second.MessageId, *second.SequenceNumber,
				*second.MD5OfMessageBody, second.MD5OfMessageAttributes)
		}
		ok, _ := e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{
			args{"Id": "a", "MessageBody": "other", "MessageGroupId": "g", "MessageDeduplicationId": "d1"},
		}}).entries(t)
		if len(ok) != 1 || ok[0].MessageId != *first.MessageId || ok[0].SequenceNumber != *first.SequenceNumber ||
			ok[0].MD5OfMessageBody != "795f3202b17cb6bc3d4b771d8c6c9eaf" || ok[0].MD5OfMessageAttributes != "" {
			t.Errorf("in a batch: %+v", ok)
		}
		m := e.receiveOne(t, u)
		if *m.Body != "hi" || *m.MD5OfBody != bodyDigest("hi") || aws.ToString(m.MD5OfMessageAttributes) != attributeDigest(kv) {
			t.Errorf("received %s as %s with %s", *m.Body, *m.MD5OfBody, aws.ToString(m.MD5OfMessageAttributes))
		}
	}, nil},
	{6, "BinaryOverQuery", func(t *testing.T, e *env) {
		const senders = 20
		each := fullOrShort(50, 5)
		u := e.create(t, nil)
		var work sync.WaitGroup
		for range senders {
			work.Go(func() {
				for range each {
					r := e.query(t, "Action=SendMessage&QueueUrl="+u+"&MessageBody=b&MessageAttribute.1.Name=bin&MessageAttribute.1.Value.DataType=Binary&MessageAttribute.1.Value.BinaryValue=AP8QgA%3D%3D")
					if r.Status != 200 || !strings.Contains(r.Body, "<MD5OfMessageAttributes>c2a29fcd5ed53b78fd5ce1def3de9b6a</MD5OfMessageAttributes>") {
						t.Errorf("%s", r.Body)
					}
				}
			})
		}
		work.Wait()
		for i := range senders * each / 10 {
			ms := e.withProtocol(t, wires[i%2]).receive(t, u)
			if len(ms) != 10 {
				t.Fatalf("received %d", len(ms))
			}
			for _, m := range ms {
				got := m.MessageAttributes["bin"]
				if string(got.BinaryValue) != "\x00\xff\x10\x80" || *got.DataType != "Binary" || *m.MD5OfMessageAttributes != "c2a29fcd5ed53b78fd5ce1def3de9b6a" {
					t.Errorf("%v %s", m.MessageAttributes, *m.MD5OfMessageAttributes)
				}
			}
		}
	}, nil},
	{6, "NumbersStayText", func(t *testing.T, e *env) {
		wantRoundTrip(t, e, "b", "", map[string]messageAttribute{
			"big": text("Number", "12345678901234567890123456789012345678"), "f": text("Number", "230.000000000000000001"),
		}, "b7cb2c225008d7c7bc15e3e7cf649919")
	}, nil},
	{6, "DigestOfSystemAttributes", func(t *testing.T, e *env) {
		const (
			system = "5ae4d5d7636402d80f4eb6d213245a88"
			user   = "235c5c510d26fb653d073faed50ae77c"
		)
		u := e.create(t, nil)
		header := map[string]args{"AWSTraceHeader": {"DataType": "String", "StringValue": trace}}
		stamp := map[string]args{"timestamp": {"DataType": "Number", "StringValue": "1493147359900"}}
		out := e.send(t, u, "b", func(in *sqs.SendMessageInput) {
			in.MessageAttributes = map[string]messageAttribute{"timestamp": text("Number", "1493147359900")}
			in.MessageSystemAttributes = map[string]types.MessageSystemAttributeValue{"AWSTraceHeader": {DataType: aws.String("String"), StringValue: aws.String(trace)}}
		})
		if *out.MD5OfMessageSystemAttributes != system || *out.MD5OfMessageAttributes != user {
			t.Errorf("%s %s", *out.MD5OfMessageSystemAttributes, *out.MD5OfMessageAttributes)
		}
		ok, _ := e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{
			args{"Id": "a", "MessageBody": "b", "MessageAttributes": stamp, "MessageSystemAttributes": header}, args{"Id": "b", "MessageBody": "b", "MessageAttributes": stamp},
		}}).entries(t)
		if len(ok) != 2 || ok[0].MD5OfMessageSystemAttributes != system || ok[0].MD5OfMessageAttributes != user ||
			ok[1].MD5OfMessageSystemAttributes != "" || ok[1].MD5OfMessageAttributes != user {
			t.Errorf("in a batch: %+v", ok)
		}
		r := e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": "b"}).wantOK(t)
		if strings.Contains(r.Body, "SystemAttributes") {
			t.Errorf("a digest of nothing: %s", r.Body)
		}
		for i, m := range e.receive(t, u) {
			if want := []string{trace, trace, "", ""}[i]; m.Attributes["AWSTraceHeader"] != want || i < 3 && *m.MD5OfMessageAttributes != user {
				t.Errorf("message %d: %v", i, m.Attributes)
			}
		}
	}, nil},
	{6, "EmptyAttributeValue", func(t *testing.T, e *env) {
		const says = "Message (user) attribute 'piyo' must contain a non-empty value of type 'String'."
		u := e.create(t, nil)
		empty := map[string]args{"piyo": {"DataType": "String", "StringValue": ""}}
		e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": "b", "MessageAttributes": empty}).wantStatus(t, 400).wantCode(t, "InvalidParameterValue").wantMessage(t, says)
		r := e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{
			args{"Id": "a", "MessageBody": "1"}, args{"Id": "b", "MessageBody": "2", "MessageAttributes": empty}, args{"Id": "c", "MessageBody": "3"},
		}}).wantOutcome(t, outcome{OK: []string{"a", "c"}, Failed: []string{"b InvalidParameterValue"}})
		if _, failed := r.entries(t); failed[0].Message != says {
			t.Errorf("%s", failed[0].Message)
		}
		wantBodies(t, e.receive(t, u), "1", "3")
	}, nil},
	{6, "NamesAndTypesOfAttributes", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		for name, dataType := range map[string]string{
			"AWS.x": "String", "amazon.x": "String", "aWs.x": "String", "x.": "String", ".x": "String", "x..y": "String", "a!": "String", "a b": "String",
			strings.Repeat("n", 257): "String", "type": "Text", "bare": "", "lower": "string", "long": "Number." + strings.Repeat("x", 256), "no": "Number",
		} {
			e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": name, "MessageAttributes": map[string]args{name: {"DataType": dataType, "StringValue": "v"}}}).
				wantStatus(t, 400).wantCode(t, "InvalidParameterValue")
		}
		many := map[string]args{"A.b-c_1": {"DataType": "Number", "StringValue": "1"}, strings.Repeat("n", 256): {"DataType": "String", "StringValue": "v"}}
		for i := range 8 {
			many[fmt.Sprint("a", i)] = []args{
				{"DataType": "String", "StringValue": "v"}, {"DataType": "Number.int", "StringValue": "7"}, {"DataType": "Binary", "BinaryValue": "AP8QgA=="},
			}[i%3]
		}
		e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": "ten", "MessageAttributes": many}).wantOK(t)
		many["eleventh"] = args{"DataType": "String", "StringValue": "v"}
		e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": "eleven", "MessageAttributes": many}).wantStatus(t, 400).wantCode(t, "InvalidParameterValue")
		if m := e.receiveOne(t, u); *m.Body != "ten" || len(m.MessageAttributes) != 10 || string(m.MessageAttributes["a2"].BinaryValue) != "\x00\xff\x10\x80" {
			t.Errorf("%s with %v", *m.Body, m.MessageAttributes)
		}
	}, nil},
}
