package sqs_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

// Error texts about message attributes. Where a text names an attribute, it is "a".
const (
	textElevenAttributes      = "Number of message attributes [11] exceeds the allowed maximum [10]."
	textReservedAttributeName = "You can't use message attribute names beginning with 'AWS.' or 'Amazon'. These strings are reserved for internal use."
	textUnknownAttributeType  = "The type of message (user) attribute 'a' is invalid. You must use only the following supported type prefixes: Binary, Number, String."
)

func textEmptyAttribute(dataType string) string {
	return "Message (user) attribute 'a' must contain a non-empty value of type '" + dataType + "'."
}

func textWrongField(dataType, field string) string {
	return "Message (user) attribute 'a' with type '" + dataType + "' must use field '" + field + "'."
}

// wantAttributesRejected checks that SendMessage rejects a message with these attributes, and stores nothing.
func wantAttributesRejected(t *testing.T, e *Env, attributes messageAttributes, want Error) {
	t.Helper()
	queue := e.CreateQueue(t, nil)
	before := e.Snapshot(t)

	_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("b"), MessageAttributes: attributes})

	e.WantError(t, err, want)
	e.WantUnchanged(t, before)
}

func TestMessageAttributeNames(t *testing.T) {
	s := SQS(t, "SendMessage")

	nameRules := AWSTest("sqs/message_attribute_name_rules_rejected")
	recording := LocalStackRecording("sqs/test_sqs.py", "test_send_message_with_invalid_string_attributes")

	for _, tt := range []struct {
		name          string
		evidence      Evidence
		attributeName string
	}{
		{name: "Accepts256Bytes", evidence: nameRules, attributeName: strings.Repeat("n", 256)},
		{name: "AcceptsAWSPrefixWithoutPeriod", evidence: nameRules, attributeName: "AWSx"},
		{name: "AcceptsAmazonPrefixWithoutPeriod", evidence: nameRules, attributeName: "amazonx"},
		{name: "AcceptsHyphenUnderscoreAndPeriod", evidence: nameRules, attributeName: "azAZ09_-.x"},
		{name: "AcceptsAccentedLetters", evidence: recording, attributeName: "attr.1øßä"},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			wantRoundTrip(t, e, "b", messageAttributes{tt.attributeName: textAttribute("String", "v")})
		})
	}

	for _, tt := range []struct {
		name          string
		evidence      Evidence
		attributeName string
		text          string
	}{
		{name: "RejectsEmptyName", evidence: metadataGuide, text: "The request must contain non-empty message (user) attribute names."},
		{
			name:          "Rejects257Bytes",
			evidence:      nameRules,
			attributeName: strings.Repeat("n", 257),
			text:          "Message (user) attribute name must be shorter than 256 bytes.",
		},
		{name: "RejectsAWSPrefix", evidence: nameRules, attributeName: "AWS.x", text: textReservedAttributeName},
		{name: "RejectsLowercaseAWSPrefix", evidence: nameRules, attributeName: "aws.x", text: textReservedAttributeName},
		{name: "RejectsMixedCaseAWSPrefix", evidence: metadataGuide, attributeName: "aWs.x", text: textReservedAttributeName},
		{name: "RejectsAmazonPrefix", evidence: nameRules, attributeName: "Amazon.x", text: textReservedAttributeName},
		{name: "RejectsLowercaseAmazonPrefix", evidence: metadataGuide, attributeName: "amazon.x", text: textReservedAttributeName},
		{name: "RejectsUppercaseAmazonPrefix", evidence: metadataGuide, attributeName: "AMAZON.x", text: textReservedAttributeName},
		{
			name:          "RejectsLeadingPeriod",
			evidence:      nameRules,
			attributeName: ".a",
			text:          "Message (user) attribute name must not begin with character '.'.",
		},
		{
			name:          "RejectsTrailingPeriod",
			evidence:      nameRules,
			attributeName: "a.",
			text:          "Message (user) attribute name must not end with character '.'.",
		},
		{
			name:          "RejectsSuccessivePeriods",
			evidence:      nameRules,
			attributeName: "a..b",
			text:          "Message (user) attribute name must not have successive '.' characters.",
		},
		{
			name:          "RejectsSpace",
			evidence:      nameRules,
			attributeName: "x y",
			text: "Message (user) attribute name contains invalid non-alphanumeric character '#x20'. " +
				"You can use only alphanumeric characters, hyphens (-), underscores (_), or periods (.).",
		},
		{name: "RejectsExclamationMark", evidence: metadataGuide, attributeName: "x!y"},
		{name: "RejectsQuote", evidence: metadataGuide, attributeName: `x"y`},
		{name: "RejectsParenthesis", evidence: metadataGuide, attributeName: "x(y"},
		{name: "RejectsQuestionMark", evidence: metadataGuide, attributeName: "x?y"},
		{name: "RejectsSectionSign", evidence: metadataGuide, attributeName: "x§y"},
		{name: "RejectsControlCharacter", evidence: metadataGuide, attributeName: "x\x01y"},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			wantAttributesRejected(t, e, messageAttributes{tt.attributeName: textAttribute("String", "v")}, Error{Code: InvalidParameterValue, Text: tt.text})
		})
	}
}

func TestMessageAttributeValidation(t *testing.T) {
	s := SQS(t, "SendMessage")

	typeRules := AWSTest("sqs/message_attribute_type_and_number_value_validated")
	fieldRules := AWSTest("sqs/message_attribute_value_in_the_wrong_field_for_its_data_type_rejected")
	labelRules := AWSTest("sqs/custom_type_message_attribute_value_errors_use_different_type_names")
	const (
		textNoType   = "The message (user) attribute 'a' must contain a non-empty message attribute type."
		textLongType = "Message (user) attribute type must be shorter than 256 bytes."
	)

	for _, tt := range []struct {
		name     string
		evidence Evidence
		value    types.MessageAttributeValue
		text     string
	}{
		{
			name:     "RejectsMissingTypeAndValue",
			evidence: metadataGuide,
			text:     "The message (user) attribute 'a' must contain a non-empty message attribute value.",
		},
		{
			name:     "RejectsMissingType",
			evidence: metadataGuide,
			value:    types.MessageAttributeValue{StringValue: new("x")},
			text:     textNoType,
		},
		{name: "RejectsEmptyType", evidence: metadataGuide, value: textAttribute("", "x"), text: textNoType},
		{name: "RejectsUnknownType", evidence: typeRules, value: textAttribute("Text", "x"), text: textUnknownAttributeType},
		{name: "RejectsLowercaseType", evidence: metadataGuide, value: textAttribute("string", "x"), text: textUnknownAttributeType},
		{name: "RejectsLabelWithoutPeriod", evidence: Inferred, value: textAttribute("Strings", "x"), text: textUnknownAttributeType},
		{name: "RejectsEmptyLabel", evidence: typeRules, value: textAttribute("Number.", "1"), text: textUnknownAttributeType},
		{
			name:     "RejectsTypeOf257Bytes",
			evidence: AWSTest("sqs/message_attribute_type_length_bounds_rejected"),
			value:    textAttribute("Number."+strings.Repeat("x", 250), "1"),
			text:     textLongType,
		},
		{
			name:     "RejectsLabelOf256Bytes",
			evidence: metadataGuide,
			value:    textAttribute("Number."+strings.Repeat("x", 256), "1"),
			text:     textLongType,
		},
		{
			name:     "RejectsEmptyString",
			evidence: AWSTest("sqs/empty_vs_absent_message_attribute_preserved"),
			value:    textAttribute("String", ""),
			text:     textEmptyAttribute("String"),
		},
		{name: "RejectsEmptyNumber", evidence: metadataGuide, value: textAttribute("Number", ""), text: textEmptyAttribute("Number")},
		{
			name:     "RejectsEmptyBinary",
			evidence: metadataGuide,
			value:    types.MessageAttributeValue{DataType: new("Binary"), BinaryValue: []byte{}},
			text:     textEmptyAttribute("Binary"),
		},
		{
			name:     "RejectsMissingValue",
			evidence: fieldRules,
			value:    types.MessageAttributeValue{DataType: new("String")},
			text:     textEmptyAttribute("String"),
		},
		{
			name:     "RejectsMissingValueOfLabeledString",
			evidence: labelRules,
			value:    types.MessageAttributeValue{DataType: new("String.json")},
			text:     textEmptyAttribute("String.json"),
		},
		{
			name:     "RejectsMissingValueOfLabeledBinary",
			evidence: labelRules,
			value:    types.MessageAttributeValue{DataType: new("Binary.png")},
			text:     textEmptyAttribute("Binary.png"),
		},
		{
			name:     "RejectsTwoValues",
			evidence: Inferred,
			value:    types.MessageAttributeValue{DataType: new("String"), StringValue: new("x"), BinaryValue: []byte{0}},
			text:     "Message (user) attribute 'a' must have a single value.",
		},
		{
			name:     "RejectsBytesForString",
			evidence: fieldRules,
			value:    binaryAttribute("String", 0),
			text:     textWrongField("String", "String"),
		},
		{
			name:     "RejectsBytesForNumber",
			evidence: fieldRules,
			value:    binaryAttribute("Number", '1'),
			text:     textWrongField("Number", "String"),
		},
		{
			name:     "RejectsTextForBinary",
			evidence: fieldRules,
			value:    textAttribute("Binary", "x"),
			text:     textWrongField("Binary", "Binary"),
		},
		{
			name:     "RejectsBytesForLabeledString",
			evidence: labelRules,
			value:    binaryAttribute("String.json", 'x'),
			text:     textWrongField("String", "String"),
		},
		{
			name:     "RejectsTextForLabeledBinary",
			evidence: labelRules,
			value:    textAttribute("Binary.png", "x"),
			text:     textWrongField("Binary", "Binary"),
		},
		{
			name:     "RejectsControlCharactersInValue",
			evidence: LocalStackRecording("sqs/test_sqs.py", "test_invalid_string_attributes_cause_invalid_parameter_value_error"),
			value:    textAttribute("String", "a\x08b\x0bc"),
		},
		{name: "RejectsNoncharacterInValue", evidence: Inferred, value: textAttribute("String", "\ufffe")},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			wantAttributesRejected(t, e, messageAttributes{"a": tt.value}, Error{Code: InvalidParameterValue, Text: tt.text})
		})
	}

	s.Portable("RejectsElevenAttributes", AWSTest("sqs/more_than_ten_message_attributes_rejected"), func(t *testing.T, e *Env) {
		wantAttributesRejected(t, e, numberedAttributes(11), Error{Code: InvalidParameterValue, Text: textElevenAttributes})
	})

	listsUnsupported := Error{Code: UnsupportedOperation, InferredText: "Message attribute list values in SendMessage operation are not supported."}

	s.Portable("RejectsStringList", Inferred, func(t *testing.T, e *Env) {
		wantAttributesRejected(t, e, messageAttributes{"a": {DataType: new("String"), StringListValues: []string{"x"}}}, listsUnsupported)
	})

	s.Portable("RejectsBinaryList", Inferred, func(t *testing.T, e *Env) {
		wantAttributesRejected(t, e, messageAttributes{"a": {DataType: new("Binary"), BinaryListValues: [][]byte{{0}}}}, listsUnsupported)
	})
}

func TestNumberAttributes(t *testing.T) {
	s := SQS(t, "SendMessage")

	numberRules := AWSTest("sqs/message_attribute_type_and_number_value_validated")
	const notANumber = "Can't cast the value of message (user) attribute 'a' to a number."

	for _, tt := range []struct {
		name     string
		evidence Evidence
		number   string
	}{
		{name: "AcceptsExponent", evidence: numberRules, number: "1e3"},
		{name: "AcceptsPlusSign", evidence: Inferred, number: "+1"},
		{name: "AcceptsLeadingPoint", evidence: Inferred, number: ".5"},
		{name: "AcceptsTrailingPoint", evidence: Inferred, number: "1."},
		{name: "AcceptsLargestNumber", evidence: Inferred, number: "1e126"},
		{name: "AcceptsSmallestFraction", evidence: Inferred, number: "1e-128"},
		{name: "AcceptsLowestNumber", evidence: Inferred, number: "-1e128"},
		{name: "Accepts38Digits", evidence: metadataGuide, number: strings.Repeat("9", 38)},
		{name: "AcceptsZerosAfter38Digits", evidence: Inferred, number: strings.Repeat("9", 38) + "00"},
		{name: "AcceptsLeadingZeros", evidence: metadataGuide, number: "007"},
		{name: "AcceptsNegativeZero", evidence: Inferred, number: "-0"},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)

			_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{
				QueueUrl:          &queue.URL,
				MessageBody:       new("b"),
				MessageAttributes: messageAttributes{"a": textAttribute("Number", tt.number)},
			})
			e.WantSuccess(t, err)
		})
	}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		number   string
		text     string
	}{
		{name: "RejectsLetters", evidence: numberRules, number: "abc", text: notANumber},
		{name: "RejectsLeadingSpace", evidence: numberRules, number: " 1", text: notANumber},
		{name: "RejectsTrailingSpace", evidence: Inferred, number: "1 ", text: notANumber},
		{name: "RejectsNaN", evidence: Inferred, number: "NaN", text: notANumber},
		{name: "RejectsInfinity", evidence: Inferred, number: "Infinity", text: notANumber},
		{name: "RejectsHexadecimal", evidence: Inferred, number: "0x1F", text: notANumber},
		{name: "RejectsUnderscore", evidence: Inferred, number: "1_000", text: notANumber},
		{name: "RejectsLonePoint", evidence: Inferred, number: ".", text: notANumber},
		{name: "RejectsEmptyExponent", evidence: Inferred, number: "1e", text: notANumber},
		{name: "RejectsTwoSigns", evidence: Inferred, number: "--1", text: notANumber},
		{name: "RejectsComma", evidence: Inferred, number: "1,5", text: notANumber},
		{name: "RejectsNonASCIIDigit", evidence: Inferred, number: "٣", text: notANumber},
		{name: "RejectsNumberAboveRange", evidence: metadataGuide, number: "1e127"},
		{name: "RejectsNumberBelowRange", evidence: Inferred, number: "-1e129"},
		{name: "RejectsHugeExponent", evidence: metadataGuide, number: "1e99999999999999"},
		{
			name:     "Rejects39Digits",
			evidence: numberRules,
			number:   strings.Repeat("9", 39),
			text:     "Message (user) attribute 'a' number value [" + strings.Repeat("9", 39) + "] must contain fewer than 38 precision digits.",
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			wantAttributesRejected(t, e, messageAttributes{"a": textAttribute("Number", tt.number)}, Error{Code: InvalidParameterValue, Text: tt.text})
		})
	}
}
