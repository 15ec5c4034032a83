package sqs_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

// invalidBodyCharacter returns the error for a body with a code point such as "#x1F".
func invalidBodyCharacter(codePoint string) Error {
	return Error{
		Code: InvalidMessageContents,
		Text: "Invalid binary character '" + codePoint + "' was found in the message body, " +
			"the set of allowed characters is #x9 | #xA | #xD | [#x20-#xD7FF] | [#xE000-#xFFFD] | [#x10000-#x10FFFF].",
	}
}

// wantRoundTrip sends a message to a new queue, and checks that it arrives unchanged and with the right digests. A
// local run receives it in both protocols.
func wantRoundTrip(t *testing.T, e *Env, body string, attributes messageAttributes) {
	t.Helper()
	queue := e.CreateQueue(t, nil)

	sent, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: &body, MessageAttributes: attributes})
	e.WantSuccess(t, err)
	WantEqual(t, "the sent MD5OfMessageBody", aws.ToString(sent.MD5OfMessageBody), md5Hex(body))
	WantEqual(t, "the sent MD5OfMessageAttributes", sent.MD5OfMessageAttributes, attributeDigest(attributes))

	received := e.ReceiveOne(t, queue)
	wantContent(t, received, sent.MessageId, body, attributes)
	if e.Remote() {
		return
	}

	e.Release(t, queue, received)
	other := e.WithProtocol(t, map[Protocol]Protocol{JSON: Query, Query: JSON}[e.Protocol])
	wantContent(t, other.ReceiveOne(t, queue), sent.MessageId, body, attributes)
}

// wantContent checks a received message's ID, body, message attributes and digests.
func wantContent(t *testing.T, got types.Message, id *string, body string, attributes messageAttributes) {
	t.Helper()

	want := got
	want.MessageId = id
	want.Body, want.MD5OfBody = &body, new(md5Hex(body))
	want.MessageAttributes, want.MD5OfMessageAttributes = attributes, attributeDigest(attributes)
	WantEqual(t, "the received message", got, want)

	if len(attributes) == 0 && got.MessageAttributes != nil {
		t.Error("the received message has the member MessageAttributes; want it to be omitted")
	}
}

func TestMessageBody(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	allowedCharacters := SQSReference("SendMessage")
	randomBodies := AWSTest("sqs/random_body_roundtrip")
	rangeEnds := AWSTest("sqs/send_message_invalid_body_character_rejected")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		body     string
		bug      BugKind
	}{
		{
			name:     "KeepsPlainText",
			evidence: AWSTest("sqs/send_receive_delete_lifecycle", "sqs/empty_vs_absent_message_attribute_preserved"),
			body:     "hello",
		},
		{name: "KeepsSingleSpace", evidence: Inferred, body: " "},
		{name: "KeepsSurroundingWhiteSpace", evidence: Inferred, body: "  in the middle \n"},
		{name: "KeepsBodyOfOnlyWhiteSpace", evidence: Inferred, body: "\t\n\r \r\n\t"},
		{name: "KeepsTabsAndLineBreaks", evidence: rangeEnds, body: "a\tb\nc\r"},
		{
			name:     "KeepsCarriageReturn",
			evidence: LocalStackRecording("sqs/test_sqs.py", "test_message_with_carriage_return"),
			body:     "a\r\nb",
			bug:      BugAlteredText,
		},
		{name: "KeepsEnDash", evidence: allowedCharacters, body: "Toolbox – reset"},
		{name: "KeepsUnicode", evidence: randomBodies, body: "héllo – 世界 🚀", bug: BugAlteredText},
		{name: "KeepsLongMixedText", evidence: randomBodies, body: strings.Repeat("aZ9 \t\r\nñΩ€語한😀"+idPunctuation, 1400)},
		{name: "KeepsMarkup", evidence: allowedCharacters, body: `<a>&"'</a>`, bug: BugAlteredText},
		{name: "KeepsEndOfCDATA", evidence: allowedCharacters, body: "]]>"},
		{name: "KeepsCDATADelimiters", evidence: allowedCharacters, body: "]]><![CDATA["},
		{name: "KeepsXMLDocument", evidence: allowedCharacters, body: `<?xml version="1.0"?><x y="1">&amp;&#13;</x>`},
		{
			name:     "KeepsXMLEncodingDeclaration",
			evidence: allowedCharacters,
			body:     `<?xml version="1.0" encoding="UTF-8"?><a b="c">&amp;</a>`,
		},
		{name: "KeepsHTMLEntities", evidence: allowedCharacters, body: "&lt;&#xD;&nbsp;<script>"},
		{name: "KeepsJSONDocument", evidence: allowedCharacters, body: `{"a":[1,2,"\u00e9"],"b":"c\\d\/"}`},
		{name: "KeepsTruncatedJSON", evidence: allowedCharacters, body: `{"a":`},
		{name: "KeepsJSONNull", evidence: allowedCharacters, body: "null"},
		{name: "KeepsJSONNumber", evidence: allowedCharacters, body: "1e400"},
		{name: "KeepsFormEncoding", evidence: allowedCharacters, body: "a+b c%20d&e=f"},
		{name: "KeepsC1Controls", evidence: allowedCharacters, body: "\u007f\u0080\u009f", bug: BugAlteredText},
		{name: "KeepsC1ControlsBesideLatin1Letter", evidence: allowedCharacters, body: "\u007f\u0080\u009f Ã"},
		{name: "KeepsByteOrderMark", evidence: allowedCharacters, body: "\ufeffx"},
		{name: "KeepsReplacementCharacter", evidence: rangeEnds, body: "\ufffd"},
		{name: "KeepsEndsOfAllowedRanges", evidence: rangeEnds, body: "\ud7ff\ue000\ufffd\U00010000\U0010ffff"},
		{name: "KeepsLineSeparators", evidence: allowedCharacters, body: "a\u2028b\u2029c\u0085d"},
		{name: "KeepsCombiningCharacters", evidence: allowedCharacters, body: "e\u0301 \u200d\U0001F468\u200d\U0001F469"},
	} {
		s.BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			wantRoundTrip(t, e, tt.body, nil)
		})
	}
}

func TestMessageBodyValidation(t *testing.T) {
	s := SQS(t, "SendMessage")

	invalidCharacters := AWSTest("sqs/send_message_invalid_body_character_rejected")

	for _, tt := range []struct {
		name      string
		evidence  Evidence
		body      string
		codePoint string
	}{
		{name: "RejectsU0000", evidence: invalidCharacters, body: "a\x00b", codePoint: "#x0"},
		{name: "RejectsU0001", evidence: invalidCharacters, body: "a\x01b", codePoint: "#x1"},
		{name: "RejectsU0008", evidence: SQSReference("SendMessage"), body: "a\x08b", codePoint: "#x8"},
		{name: "RejectsU000B", evidence: SQSReference("SendMessage"), body: "a\x0bb", codePoint: "#xB"},
		{name: "RejectsU0013", evidence: SQSReference("SendMessage"), body: "a\x13b", codePoint: "#x13"},
		{name: "RejectsU001F", evidence: invalidCharacters, body: "a\x1fb", codePoint: "#x1F"},
		{name: "RejectsUFFFE", evidence: invalidCharacters, body: "a\ufffeb", codePoint: "#xFFFE"},
		{name: "RejectsUFFFF", evidence: invalidCharacters, body: "a\uffffb", codePoint: "#xFFFF"},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: &tt.body})

			e.WantError(t, err, invalidBodyCharacter(tt.codePoint))
			e.WantUnchanged(t, before)
		})
	}
}

// These cases use escape sequences that the SDK does not produce.
func TestMessageBodyEscapes(t *testing.T) {
	s := SQS(t, "SendMessage")

	sendJSON := func(t *testing.T, e *Env, queue Queue, escapedBody string) error {
		return e.RawHTTP(t, http.MethodPost, "/", JSONHeader("SendMessage"), `{"QueueUrl":"`+queue.URL+`","MessageBody":"`+escapedBody+`"}`).Err()
	}
	sendForm := func(t *testing.T, e *Env, queue Queue, escapedBody string) error {
		return e.RawHTTP(t, http.MethodPost, "/", FormHeader(), "Action=SendMessage&Version=2012-11-05&QueueUrl="+queue.URL+"&MessageBody="+escapedBody).Err()
	}

	s.Portable("DecodesJSONEscapesAndSurrogatePairs", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, body := range []string{`\u0009\u000a\u000d`, `\u007f\u0085`, `\ud83d\ude80`} {
			e.WantSuccess(t, sendJSON(t, e, queue, body))
		}

		e.WantMessages(t, queue, "\t\n\r", "\u007f\u0085", "🚀")
	})

	s.BugReport(BugAlteredText).Portable("DecodesPlusAsSpaceInForm", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.WantSuccess(t, sendForm(t, e, queue, "a%2Bb+c%2520d%26e%3Df"))
		e.WantSuccess(t, sendForm(t, e, queue, "a%2Bb%20c%2520d%26e%3Df"))

		for _, message := range e.WantMessages(t, queue, "a+b c%20d&e=f", "a+b c%20d&e=f") {
			WantEqual(t, "MD5OfBody", aws.ToString(message.MD5OfBody), "ae26cd911ea767c7cf6a5bdc4ded1eaa")
		}
	})

	s.BugReport(BugAlteredText).Portable("RejectsEscapedInvalidCharacters", SQSReference("SendMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		if e.Protocol == JSON {
			for _, body := range []string{`a\u0000b`, `\u0008`, `\u000b`, `\u001f`, `\ufffe`, `\uffff`} {
				e.WantError(t, sendJSON(t, e, queue, body), Error{Code: InvalidMessageContents})
			}
		} else {
			for _, body := range []string{"a%00b", "%08", "%0b", "%1f", "%ef%bf%be", "%ef%bf%bf"} {
				e.WantError(t, sendForm(t, e, queue, body), Error{Code: InvalidMessageContents})
			}
		}

		e.WantCounts(t, queue, Counts{})
	})

	s.Only(JSON).Portable("RejectsLoneSurrogate", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, body := range []string{`\ud83d`, `\ude80x`, `\ud83d\ud83d`, `\ud800`, `\udc00x`, `\ud800\ud800`} {
			e.WantError(t, sendJSON(t, e, queue, body), Error{Code: InvalidMessageContents})
		}

		e.WantCounts(t, queue, Counts{})
	})

	s.Action("SendMessageBatch").Only(JSON).Portable("LoneSurrogateFailsAlone", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		response := e.RawSQS(t, "SendMessageBatch", request.Args{
			"QueueUrl": queue.URL,
			"Entries": []request.Args{
				{"Id": "invalid", "MessageBody": json.RawMessage(`"\ud800"`)},
				{"Id": "valid", "MessageBody": "b"},
			},
		})
		e.WantSuccess(t, response.Err())

		var out sqs.SendMessageBatchOutput
		e.WantSuccess(t, json.Unmarshal([]byte(response.Body), &out))
		wantBatchResult(t, e, &out, []string{"valid"}, entryFailure{id: "invalid", err: Error{Code: InvalidMessageContents}})
		e.WantMessages(t, queue, "b")
	})
}
