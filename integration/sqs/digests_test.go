package sqs_test

import (
	"crypto/md5"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

func md5Hex(text string) string { return fmt.Sprintf("%x", md5.Sum([]byte(text))) }

// attributeDigest returns the MD5 of message attributes, or nil if there are none. It follows the developer guide's
// algorithm, and shares no code with the server.
func attributeDigest(attributes messageAttributes) *string {
	if len(attributes) == 0 {
		return nil
	}

	withLength := func(field string) string {
		return string(binary.BigEndian.AppendUint32(nil, uint32(len(field)))) + field
	}

	var encoded string
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		value := attributes[name]
		encoded += withLength(name) + withLength(*value.DataType)
		if value.StringValue != nil {
			encoded += "\x01" + withLength(*value.StringValue)
		} else {
			encoded += "\x02" + withLength(string(value.BinaryValue))
		}
	}
	return new(md5Hex(encoded))
}

func TestBodyDigest(t *testing.T) {
	s := SQS(t, "SendMessage")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		body     string
		want     string
	}{
		{name: "MatchesRecording", evidence: attributesRecording, body: "hello", want: "5d41402abc4b2a76b9719d911017c592"},
		{name: "IsMD5OfASCII", evidence: SQSReference("SendMessage"), body: "a1", want: "8a8bb7cd343aa2ad99b7d762030857a2"},
		{name: "IsMD5OfUTF8", evidence: SQSReference("SendMessage"), body: "Zażółć", want: "f1607cd9abc293d131af748f41dc9556"},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)

			sent := e.Send(t, queue, tt.body)

			WantEqual(t, "MD5OfMessageBody", sent.MD5OfMessageBody, &tt.want)
			WantEqual(t, "MD5OfBody", e.ReceiveOne(t, queue).MD5OfBody, &tt.want)
		})
	}

	s.Action("ReceiveMessage").Portable("ContentBasedDeduplicationIDIsSHA256", SQSReference("SendMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"ContentBasedDeduplication": "true"})

		e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("same"), MessageGroupId: new("g")})

		got := e.ReceiveOne(t, queue).Attributes["MessageDeduplicationId"]
		WantEqual(t, "MessageDeduplicationId", got, "0967115f2813a3541eaef77de9d9d5773f1c0c04314b0bbfe4ff3b3b1c55b5d5")
	})
}

func TestAttributeDigest(t *testing.T) {
	s := SQS(t, "SendMessage")

	// Where a row cites a recording, AWS returned its digest. We computed the other digests.
	for _, tt := range []struct {
		name       string
		evidence   Evidence
		attributes messageAttributes
		want       string
		bug        BugKind
	}{
		{
			name:       "CoversString",
			evidence:   attributesRecording,
			attributes: messageAttributes{"color": textAttribute("String", "blue")},
			want:       "da1b33cc3cbfe8b1630921e78e6b9880",
		},
		{
			name:       "CoversNumber",
			evidence:   LocalStackRecording("sqs/test_sqs.py", "test_aws_trace_header_propagation"),
			attributes: messageAttributes{"timestamp": textAttribute("Number", "1493147359900")},
			want:       "235c5c510d26fb653d073faed50ae77c",
		},
		{
			name:       "CoversBinary",
			evidence:   LocalStackRecording("sqs/test_sqs.py", "test_send_message_with_binary_attributes"),
			attributes: messageAttributes{"attr1": binaryAttribute("Binary", []byte("traceparent\x1e00-774062d6c37081a5a0b9b5b88e30627c-2d2482211f6489da-01")...)},
			want:       "8cbe4db156db8a94db8b801b7addb984",
		},
		{
			name:       "CoversAllThreeTypes",
			evidence:   attributesRecording,
			attributes: messageAttributes{"color": textAttribute("String", "blue"), "count": textAttribute("Number", "3"), "blob": binaryAttribute("Binary", 1, 2, 3)},
			want:       "d838729972a4b70e2d2acd9d59ac847c",
		},
		{name: "SortsByName", evidence: selectionRecording, attributes: recordedAttributes, want: "4c360f3fdafd970e05fae2f149d997f5"},
		{
			name:       "SortsPrefixBeforeLongerName",
			evidence:   metadataGuide,
			attributes: messageAttributes{"test-key": textAttribute("String", "test-value"), "test-key-alt": textAttribute("String", "test-value-alt")},
			want:       "2256c3b617e2b4b3ae4f2d455dcf54d0",
		},
		{
			name:       "KeepsCaseOfName",
			evidence:   metadataGuide,
			attributes: messageAttributes{"MyAttribute": textAttribute("String", "foobar")},
			want:       "adb59cd4678ea5a855436b949cd07ab6",
		},
		{
			name:       "KeepsCaseOfValue",
			evidence:   LocalStackRecording("sqs/test_sqs.py", "test_receive_message_attribute_names_filters"),
			attributes: messageAttributes{"Foo": textAttribute("String", "Bar")},
			want:       "ae7155c6026991b6d54b11589678bf9c",
		},
		{
			name:       "CoversSingleCharacters",
			evidence:   LocalStackRecording("sqs/test_sqs.py", "test_send_message_batch_with_oversized_contents_with_updated_maximum_message_size"),
			attributes: messageAttributes{"k": textAttribute("String", "x")},
			want:       "a45daa70926828a2f0a1db3418e6feb4",
		},
		{
			name:       "CoversTypeLabel",
			evidence:   metadataGuide,
			attributes: messageAttributes{"timestamp": textAttribute("Number.java.lang.Long", "1493147359900")},
			want:       "2e2e4876d8e0bd6b8c2c8f556831c349",
		},
		{
			name:       "CoversTypeLabelOfShortNumber",
			evidence:   metadataGuide,
			attributes: messageAttributes{"ts": textAttribute("Number.java.lang.Long", "1")},
			want:       "c87e5c97ccd59d6b9bd1aaeaf34b4aa6",
			bug:        BugMessageAttributes,
		},
		{
			name:       "CountsLengthsInBytes",
			evidence:   Inferred,
			attributes: messageAttributes{"ключ": textAttribute("String", "значение")},
			want:       "8b94baa4455f6b416898e3a31f9c6792",
		},
		{
			name:       "CoversHyphens",
			evidence:   metadataGuide,
			attributes: messageAttributes{"test-key": textAttribute("String", "test-value")},
			want:       "befa18540a897f7d022bf07057754a03",
		},
		{
			name:       "CoversNameOfHTTPHeader",
			evidence:   metadataGuide,
			attributes: messageAttributes{"content-encoding": textAttribute("String", "lz4")},
			want:       "d5b1c8868f6406a7a6a8f4cebc4fcc94",
			bug:        BugMessageAttributes,
		},
		{
			name:       "CoversZeroByte",
			evidence:   metadataGuide,
			attributes: messageAttributes{"bin": binaryAttribute("Binary", 0, 0xff, 0x10, 0x80)},
			want:       "c2a29fcd5ed53b78fd5ce1def3de9b6a",
		},
		{
			name:     "CoversEveryDigitOfLongNumbers",
			evidence: metadataGuide,
			attributes: messageAttributes{
				"big": textAttribute("Number", "12345678901234567890123456789012345678"),
				"f":   textAttribute("Number", "230.000000000000000001"),
			},
			want: "b7cb2c225008d7c7bc15e3e7cf649919",
			bug:  BugMessageAttributes,
		},
	} {
		s.BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			WantEqual(t, "the digest that the round trip expects", attributeDigest(tt.attributes), &tt.want)
			wantRoundTrip(t, e, "b", tt.attributes)
		})
	}

	s.Portable("ChangesWithOneByte", AWSTest("sqs/message_digests_recomputed_from_the_documented_canonical_encoding"), func(t *testing.T, e *Env) {
		for _, first := range []byte{0, 0xff} {
			wantRoundTrip(t, e, "b", messageAttributes{"s": textAttribute("String.url", "v"), "n": textAttribute("Number", "3"), "b": binaryAttribute("Binary.zip", first, 1)})
		}
	})

	s.Only(JSON).Portable("IgnoresOrderInRequest", AWSTest("sqs/message_digests_recomputed_from_the_documented_canonical_encoding"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		// The SDK takes a map, which has no order.
		reversed := json.RawMessage(`{"a1":{"DataType":"String","StringValue":"v"},"a0":{"DataType":"String","StringValue":"v"}}`)
		response := e.RawSQS(t, "SendMessage", request.Args{"QueueUrl": queue.URL, "MessageBody": "b", "MessageAttributes": reversed})
		e.WantSuccess(t, response.Err())

		want := attributeDigest(numberedAttributes(2))
		WantEqual(t, "the sent digest", response.Value("MD5OfMessageAttributes"), *want)
		WantEqual(t, "the received digest", e.ReceiveOne(t, queue).MD5OfMessageAttributes, want)
	})

	s.Portable("ChangesWithOneByteOnFIFOQueue", AWSTest("sqs/fifo_message_attribute_digest_sensitivity_across_types"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"ContentBasedDeduplication": "false"})

		for _, first := range []byte{0, 0xff} {
			attributes := messageAttributes{
				"s": textAttribute("String", "v"),
				"l": textAttribute("String.url", "v"),
				"n": textAttribute("Number", "3"),
				"b": binaryAttribute("Binary", first, 1),
			}
			sent := e.SendWith(t, queue, sqs.SendMessageInput{
				MessageBody:            new("b"),
				MessageGroupId:         new("g"),
				MessageDeduplicationId: new(e.NewName()),
				MessageAttributes:      attributes,
			})
			WantEqual(t, "MD5OfMessageAttributes", sent.MD5OfMessageAttributes, attributeDigest(attributes))

			message := e.ReceiveOne(t, queue)
			wantContent(t, message, sent.MessageId, "b", attributes)
			e.Delete(t, queue, message)
		}
	})

	s.BugReport(BugMessageAttributes).Portable("IsOmittedWithoutAttributes", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, args := range []request.Args{{}, {"MessageAttributes": request.Args{}}, {"MessageAttributes": nil}} {
			args["QueueUrl"], args["MessageBody"] = queue.URL, "b"
			e.WantSuccess(t, e.RawSQS(t, "SendMessage", args).Err())
			wantResponseWithout(t, e, "MD5OfMessageAttributes")

			e.ReceiveOne(t, queue)
			wantResponseWithout(t, e, "MD5OfMessageAttributes")
		}
	})

	s.BugReport(BugMessageAttributes).Portable("DuplicateGetsItsOwnDigests", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		attributes := messageAttributes{"k": textAttribute("String", "v")}
		original := e.SendWith(t, queue, sqs.SendMessageInput{
			MessageBody:            new("hi"),
			MessageGroupId:         new("g"),
			MessageDeduplicationId: new("d"),
			MessageAttributes:      attributes,
		})
		WantEqual(t, "the original's MD5OfMessageAttributes", original.MD5OfMessageAttributes, attributeDigest(attributes))

		duplicate := e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("other"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")})
		WantEqual(t, "the duplicate's MessageId", duplicate.MessageId, original.MessageId)
		WantEqual(t, "the duplicate's SequenceNumber", duplicate.SequenceNumber, original.SequenceNumber)
		WantEqual(t, "the duplicate's MD5OfMessageBody", duplicate.MD5OfMessageBody, new(md5Hex("other")))
		WantEqual(t, "the duplicate's MD5OfMessageAttributes", duplicate.MD5OfMessageAttributes, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: new("other"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")},
			},
		})
		e.WantSuccess(t, err)
		WantEqual(t, "the duplicate in a batch", out.Successful, []types.SendMessageBatchResultEntry{
			{Id: new("a"), MessageId: original.MessageId, SequenceNumber: original.SequenceNumber, MD5OfMessageBody: new(md5Hex("other"))},
		})

		wantContent(t, e.ReceiveOne(t, queue), original.MessageId, "hi", attributes)
	})
}

func TestSystemAttributeDigest(t *testing.T) {
	s := SQS(t, "SendMessage").AlsoOnBinary()
	attributes := messageAttributes{"timestamp": textAttribute("Number", "1493147359900")}
	const traceDigest = "5ae4d5d7636402d80f4eb6d213245a88"

	s.BugReport(BugMessageAttributes).Portable("IsSeparateFromAttributeDigest", AWSTest(
		"sqs/message_digests_recomputed_from_the_documented_canonical_encoding",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		sent := e.SendWith(t, queue, sqs.SendMessageInput{
			MessageBody:             new("b"),
			MessageAttributes:       attributes,
			MessageSystemAttributes: traceAttribute(validTraceHeader),
		})
		WantEqual(t, "MD5OfMessageSystemAttributes", aws.ToString(sent.MD5OfMessageSystemAttributes), traceDigest)
		WantEqual(t, "MD5OfMessageAttributes", sent.MD5OfMessageAttributes, attributeDigest(attributes))

		message := e.ReceiveOne(t, queue)
		wantContent(t, message, sent.MessageId, "b", attributes)
		WantEqual(t, "AWSTraceHeader", message.Attributes["AWSTraceHeader"], validTraceHeader)
	})

	s.Action("SendMessageBatch").Portable("BelongsToItsBatchEntry", SQSReference("SendMessageBatchResultEntry"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{
					Id:                      new("a"),
					MessageBody:             new("a"),
					MessageAttributes:       attributes,
					MessageSystemAttributes: traceAttribute(validTraceHeader),
				},
				{Id: new("b"), MessageBody: new("b"), MessageAttributes: attributes},
			},
		})
		e.WantSuccess(t, err)

		var want []types.SendMessageBatchResultEntry
		for _, message := range e.WantMessages(t, queue, "a", "b") {
			WantEqual(t, "the received MD5OfMessageAttributes", message.MD5OfMessageAttributes, attributeDigest(attributes))
			want = append(want, types.SendMessageBatchResultEntry{
				Id:                     message.Body,
				MessageId:              message.MessageId,
				MD5OfMessageBody:       message.MD5OfBody,
				MD5OfMessageAttributes: attributeDigest(attributes),
			})
		}
		want[0].MD5OfMessageSystemAttributes = new(traceDigest)
		WantEqual(t, "the successful entries", sortedByEntryID(out.Successful), want)
	})
}
