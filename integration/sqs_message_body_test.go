package integration

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

// texts are bodies that must come back as they went in. Their digests, where
// given, are those that clients computed.
var texts = map[string]struct{ body, digest string }{
	"Plain":             {"hello", "5d41402abc4b2a76b9719d911017c592"},
	"OneBlank":          {" ", ""},
	"BlanksAround":      {"  in the middle \n", ""},
	"EnDash":            {"Toolbox – reset", "47eabceba6e365fa68b699c79d3c4584"},
	"Unicode":           {"héllo – 世界 🚀", "0ad8b7968ab46ae1fe60656ff1e9fcc6"},
	"CarriageReturn":    {"a\r\nb", "65d5f03c46e62e3f2babbe712d2ce464"},
	"AllWhiteSpace":     {"\t\n\r \r\n\t", ""},
	"Markup":            {`<a>&"'</a>`, "d272f11d37883acbe615a88510a14bc0"},
	"EndOfCData":        {"]]><![CDATA[", ""},
	"XMLDocument":       {`<?xml version="1.0"?><x y="1">&amp;&#13;</x>`, ""},
	"JSONDocument":      {`{"a":[1,2,"\u00e9"],"b":"c\\d\/"}`, ""},
	"CutJSON":           {`{"a":`, ""},
	"Form":              {"a+b c%20d&e=f", "ae26cd911ea767c7cf6a5bdc4ded1eaa"},
	"DeleteAndC1":       {"\u007f\u0080\u009f", "fcd82c11e3ccf6d09b20b7a8099f4cc9"},
	"DeleteC1AndLetter": {"\u007f\u0080\u009f Ã", ""},
	"ByteOrderMark":     {"\ufeffx", ""},
	"ReplacementChar":   {"\ufffd", ""},
	"LastOfPlane":       {"\ud7ff\ue000\ufffd\U00010000\U0010ffff", ""},
	"LineSeparators":    {"a\u2028b\u2029c\u0085d", ""},
	"Combining":         {"e\u0301 \u200d\U0001F468\u200d\U0001F469", ""},
	"HTML":              {"&lt;&#xD;&nbsp;<script>", ""},
	"Null":              {"null", ""},
	"Number":            {"1e400", ""},
}

func TestConformanceMessageBodies(t *testing.T) {
	const action = "SendMessage"
	var cases []conformanceCase
	for name, tt := range texts {
		cases = append(cases, conformanceCase{action: "ReceiveMessage", name: "BodyComesBack" + name, timeless: true, run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			sent := e.send(t, url, tt.body)
			got := e.receiveOne(t, url)
			digest := bodyDigest(tt.body)
			if tt.digest != "" && tt.digest != digest {
				t.Errorf("the table says %s, MD5 is %s", tt.digest, digest)
			}
			if *got.Body != tt.body || *sent.MD5OfMessageBody != digest || *got.MD5OfBody != digest || *sent.MessageId != *got.MessageId {
				t.Errorf("sent %q as %s %s, received %q as %s %s, want the digest %s", tt.body, *sent.MessageId, *sent.MD5OfMessageBody, *got.Body, *got.MessageId, *got.MD5OfBody, digest)
			}
			if sent.MD5OfMessageAttributes != nil || got.MD5OfMessageAttributes != nil || got.MessageAttributes != nil {
				t.Errorf("attributes came of nothing: %v", got.MessageAttributes)
			}
		}})
	}
	for name, c := range map[string]string{"U0000": "\x00", "U0008": "\x08", "U000B": "\x0b", "U0013": "\x13", "U001F": "\x1f", "UFFFE": "\ufffe", "UFFFF": "\uffff"} {
		cases = append(cases, rejected(action, "BodyWith"+name, args{"MessageBody": "a" + c + "b"}, "InvalidMessageContents", badBody))
	}
	cases = append(
		cases,
		conformanceCase{action: action, name: "BodyWithALoneSurrogate", in: onlyJSON, timeless: true, run: func(t *testing.T, e *env) {
			e.withFixtures(t, action, args{})
			for _, body := range []string{`\ud83d`, `\ude80x`, `\ud83d\ud83d`} {
				if r := e.post(t, "/", jsonHeader(action), `{"QueueUrl":"q","MessageBody":"`+body+`"}`); r.Status != 400 || r.Code != "InvalidMessageContents" && r.Code != malformed {
					t.Errorf("%s: %d %s", body, r.Status, r.Code)
				}
			}
			e.wantCounts(t, "q", counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		conformanceCase{action: action, name: "BodyWithASurrogatePair", in: onlyJSON, timeless: true, run: func(t *testing.T, e *env) {
			e.withFixtures(t, action, args{})
			e.post(t, "/", jsonHeader(action), `{"QueueUrl":"q","MessageBody":"\ud83d\ude80"}`).wantOK(t)
			wantBodies(t, e.receive(t, "q"), "🚀")
		}},
	)
	runConformance(t, cases)
}

// wantRoundTrip sends a body and reads it back in both protocols. An empty digest
// is that of the body as UTF-8.
func wantRoundTrip(t *testing.T, e *env, body, digest string, attributes map[string]messageAttribute, attributesDigest string) {
	t.Helper()
	if digest == "" {
		digest = bodyDigest(body)
	}
	u := e.create(t, nil)
	sent := e.send(t, u, body, func(in *sqs.SendMessageInput) { in.MessageAttributes = attributes })
	for _, w := range wires {
		m := e.withProtocol(t, w).receiveOneAgain(t, u)
		if *m.Body != body || *m.MD5OfBody != digest || *sent.MD5OfMessageBody != digest {
			t.Errorf("%s: %q as %s, want %q as %s", w.name, *m.Body, *m.MD5OfBody, body, digest)
		}
		for k, v := range attributes {
			if got := m.MessageAttributes[k]; aws.ToString(got.StringValue) != aws.ToString(v.StringValue) || string(got.BinaryValue) != string(v.BinaryValue) || aws.ToString(got.DataType) != *v.DataType {
				t.Errorf("%s: attribute %s is %+v", w.name, k, got)
			}
		}
		if got := aws.ToString(m.MD5OfMessageAttributes); got != attributesDigest || got != aws.ToString(sent.MD5OfMessageAttributes) {
			t.Errorf("%s: digest %s, want %s", w.name, got, attributesDigest)
		}
	}
}

var reportsOfText = []bugReport{
	{5, "NonAsciiBodies", func(t *testing.T, e *env) {
		wantRoundTrip(t, e, "Toolbox – reset", "47eabceba6e365fa68b699c79d3c4584", nil, "")
		wantRoundTrip(t, e, "héllo – 世界 🚀", "0ad8b7968ab46ae1fe60656ff1e9fcc6", nil, "")
	}, nil},
	{5, "CarriageReturns", func(t *testing.T, e *env) {
		crlf := map[string]messageAttribute{"x": text("String", "a\r\nb")}
		wantRoundTrip(t, e, "a\r\nb", "65d5f03c46e62e3f2babbe712d2ce464", crlf, attributeDigest(crlf))
	}, nil},
	{5, "Markup", func(t *testing.T, e *env) {
		markup := map[string]messageAttribute{"x": text("String", "<&>")}
		wantRoundTrip(t, e, `<a>&"'</a>`, "d272f11d37883acbe615a88510a14bc0", markup, attributeDigest(markup))
		wantRoundTrip(t, e, `]]>`, "", nil, "")
		wantRoundTrip(t, e, `<?xml version="1.0" encoding="UTF-8"?><a b="c">&amp;</a>`, "", nil, "")
		u := e.create(t, nil)
		// AWS's tags hold no markup, so that there is nothing to escape in them.
		e.call(t, "TagQueue", args{"QueueUrl": u, "Tags": attrs{"k": "<&>"}}).wantStatus(t, 400).wantCode(t, "InvalidParameterValue")
		e.wantTags(t, u, nil)
	}, nil},
	{5, "ControlCharacters", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		for _, bad := range []string{`a\u0000b`, `\u0008`, `\u000b`, `\u001f`, `\ufffe`, `\uffff`, `\ud800`, `\udc00x`, `\ud800\ud800`} {
			e.post(t, "/", jsonHeader("SendMessage"), `{"QueueUrl":"`+u+`","MessageBody":"`+bad+`"}`).wantStatus(t, 400).wantCode(t, "InvalidMessageContents").wantShape(t, sqsShape+"InvalidMessageContents")
		}
		for _, bad := range []string{"a%00b", "%08", "%0b", "%1f", "%ef%bf%be", "%ef%bf%bf"} {
			e.query(t, "Action=SendMessage&QueueUrl="+u+"&MessageBody="+bad).wantStatus(t, 400).wantCode(t, "InvalidMessageContents")
		}
		e.wantCounts(t, u, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		e.post(t, "/", jsonHeader("SendMessageBatch"), `{"QueueUrl":"`+u+`","Entries":[{"Id":"half","MessageBody":"\ud800"},{"Id":"good","MessageBody":"b"}]}`).
			wantOutcome(t, outcome{OK: []string{"good"}, Failed: []string{"half InvalidMessageContents"}})
		wantBodies(t, e.receive(t, u), "b")
		for _, good := range []string{`\u0009\u000a\u000d`, `\u007f\u0085`, `\ud83d\ude80`} {
			e.post(t, "/", jsonHeader("SendMessage"), `{"QueueUrl":"`+u+`","MessageBody":"`+good+`"}`).wantOK(t)
		}
		wantBodies(t, e.receive(t, u), "\t\n\r", "\u007f\u0085", "🚀")
	}, nil},
	{5, "PlusInForms", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		for _, body := range []string{"a%2Bb+c%2520d%26e%3Df", "a%2Bb%20c%2520d%26e%3Df"} {
			e.query(t, "Action=SendMessage&QueueUrl="+u+"&MessageBody="+body).wantOK(t)
		}
		ms := e.receive(t, u)
		wantBodies(t, ms, "a+b c%20d&e=f", "a+b c%20d&e=f")
		for _, m := range ms {
			if *m.MD5OfBody != "ae26cd911ea767c7cf6a5bdc4ded1eaa" {
				t.Errorf("digest %s", *m.MD5OfBody)
			}
		}
	}, nil},
	{5, "UnusualCodePoints", func(t *testing.T, e *env) {
		wantRoundTrip(t, e, "\u007f\u0080\u009f", "fcd82c11e3ccf6d09b20b7a8099f4cc9", nil, "")
		wantRoundTrip(t, e, "\u007f\u0080\u009f Ã", "", nil, "")
	}, nil},
}
