package sqs_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

type messageAttributes = map[string]types.MessageAttributeValue

// textAttribute returns an attribute that has a StringValue.
func textAttribute(dataType, value string) types.MessageAttributeValue {
	return types.MessageAttributeValue{DataType: &dataType, StringValue: &value}
}

// binaryAttribute returns an attribute that has a BinaryValue.
func binaryAttribute(dataType string, value ...byte) types.MessageAttributeValue {
	return types.MessageAttributeValue{DataType: &dataType, BinaryValue: value}
}

// numberedAttributes returns n valid attributes.
func numberedAttributes(n int) messageAttributes {
	attributes := messageAttributes{}
	for i := range n {
		attributes[fmt.Sprint("a", i)] = textAttribute("String", "v")
	}
	return attributes
}

func TestMessageAttributeValues(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	everyByte := make([]byte, 256)
	for i := range everyByte {
		everyByte[i] = byte(i)
	}
	validValues := AWSTest("sqs/message_attribute_type_and_number_value_validated")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		value    types.MessageAttributeValue
	}{
		{name: "KeepsString", evidence: AWSTest("sqs/message_attributes_roundtrip"), value: textAttribute("String", "v")},
		{
			name:     "KeepsUnicodeString",
			evidence: AWSTest("sqs/message_attributes_roundtrip"),
			value:    textAttribute("String", "a ñ € 語 🚀"),
		},
		{
			name:     "KeepsStringWithLabel",
			evidence: AWSTest("sqs/custom_type_message_attribute_value_errors_use_different_type_names"),
			value:    textAttribute("String.json", `{"a":"b"}`),
		},
		{name: "KeepsMarkupAndLineBreaks", evidence: metadataGuide, value: textAttribute("String", "<&>\"'\r\n\t 世 🚀")},
		{
			name:     "KeepsStringTypeOf256Bytes",
			evidence: AWSTest("sqs/message_attribute_type_length_bounds_rejected"),
			value:    textAttribute("String."+strings.Repeat("x", 249), "v"),
		},
		{name: "KeepsNumberTypeOf256Bytes", evidence: metadataGuide, value: textAttribute("Number."+strings.Repeat("x", 249), "1")},
		{name: "KeepsNumberWithLabel", evidence: metadataGuide, value: textAttribute("Number.java.lang.Long", "1")},
		{name: "KeepsNegativeNumber", evidence: validValues, value: textAttribute("Number", "-8.5")},
		{name: "KeepsSmallFraction", evidence: validValues, value: textAttribute("Number.float", "0.000001")},
		{
			name:     "KeepsPrecisionOfNumber",
			evidence: AWSTest("sqs/numeric_message_attribute_precision_preserved"),
			value:    textAttribute("Number", "230.000000000000000001"),
		},
		{name: "KeepsBinary", evidence: AWSTest("sqs/binary_message_attribute"), value: binaryAttribute("Binary", 0, 0xff, 0x10, 0x80)},
		{
			name:     "KeepsEveryByteValue",
			evidence: AWSTest("sqs/binary_message_attribute"),
			value:    binaryAttribute("Binary", everyByte...),
		},
		{name: "KeepsBinaryWithLabel", evidence: validValues, value: binaryAttribute("Binary.png", 0x89, 'P', 'N', 'G', '\r', '\n')},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			wantRoundTrip(t, e, "b", messageAttributes{"a": tt.value})
		})
	}

	s.Portable("OmitsUnusedValueFields", attributesRecording, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: messageAttributes{"a": textAttribute("String", "v")}})

		e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{MessageAttributeNames: []string{"a"}})

		wantResponseWithout(t, e, "Binary", "ListValue")
	})

	s.BugReport(BugMessageAttributes).Local("KeepsBinaryFromConcurrentQuerySenders", Inferred, func(t *testing.T, e *Env) {
		const senders = 20
		messagesPerSender := 50
		if testing.Short() {
			messagesPerSender = 5
		}
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		attributes := messageAttributes{"bin": binaryAttribute("Binary", 0, 0xff, 0x10, 0x80)}

		client := e.WithProtocol(t, Query).SQS
		var group sync.WaitGroup
		for range senders {
			group.Go(func() {
				for range messagesPerSender {
					out, err := client.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("b"), MessageAttributes: attributes})
					if err != nil {
						t.Errorf("SendMessage: %v", err)
						return
					}
					WantEqual(t, "MD5OfMessageAttributes", out.MD5OfMessageAttributes, attributeDigest(attributes))
				}
			})
		}
		group.Wait()

		for range senders * messagesPerSender / 10 {
			for _, message := range e.Receive(t, queue, 10) {
				WantEqual(t, "MessageAttributes", message.MessageAttributes, attributes)
				WantEqual(t, "MD5OfMessageAttributes", message.MD5OfMessageAttributes, attributeDigest(attributes))
			}
		}
	})
}

func TestSeveralMessageAttributes(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	for _, tt := range []struct {
		name       string
		evidence   Evidence
		attributes messageAttributes
		bug        BugKind
	}{
		{
			name:       "KeepsAllThreeTypes",
			evidence:   AWSTest("sqs/message_attributes_round_trip_types", "sqs/message_attributes_round_trip_with_md5"),
			attributes: messageAttributes{"s": textAttribute("String", "v"), "n": textAttribute("Number", "12"), "b": binaryAttribute("Binary", 0, 1, 0xff)},
		},
		{
			name:       "KeepsStringAndNumber",
			evidence:   AWSTest("sqs/md5_of_message_attributes", "sqs/message_attributes_roundtrip"),
			attributes: messageAttributes{"s": textAttribute("String", "v"), "n": textAttribute("Number", "1234567")},
		},
		{
			name:       "KeepsNamesThatDifferOnlyInCase",
			evidence:   AWSTest("sqs/message_attribute_names_differing_only_in_case_are_distinct"),
			attributes: messageAttributes{"id": textAttribute("String", "1"), "Id": textAttribute("String", "2"), "ID": textAttribute("String", "3")},
		},
		{
			name:       "KeepsTenAttributes",
			evidence:   AWSTest("sqs/more_than_ten_message_attributes_rejected"),
			attributes: numberedAttributes(10),
		},
		{
			name:     "KeepsTenAttributesOfMixedTypes",
			evidence: Inferred,
			attributes: messageAttributes{
				"A.b-c_1": textAttribute("String", "1"),
				"a2":      textAttribute("Number", "2"),
				"a3":      binaryAttribute("Binary", 3),
				"a4":      textAttribute("String.x", "4"),
				"a5":      textAttribute("Number.int", "5"),
				"a6":      binaryAttribute("Binary.y", 6),
				"a7":      textAttribute("String", " "),
				"a8":      textAttribute("Number", "-8.8"),
				"Z":       textAttribute("String", "9"),
				"a":       textAttribute("String", "10"),
			},
			bug: BugMessageAttributes,
		},
	} {
		s.BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			wantRoundTrip(t, e, "b", tt.attributes)
		})
	}
}

// AWS returns 1e3 as 1000.
func TestDifferenceNumbersKeepTheirSpelling(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	s.AlsoOnBinary().Run("ReturnsNumbersAsSent", func(t *testing.T, e *Env) {
		numbers := messageAttributes{}
		for i, number := range []string{"1e3", "5.", "0001.23000", "+1", ".5", "-0", "1e126", "1e-128"} {
			numbers[fmt.Sprint("n", i)] = textAttribute("Number", number)
		}

		wantRoundTrip(t, e, "b", numbers)
	})
}
