package sns_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	"queues/cmd/queues/server"
	"queues/gateway/awsapi"
	. "queues/integration/internal/conformance"
)

func invalidAttribute(text string) Error { return Error{Code: ParameterValueInvalid, Text: text} }

// attributeRejection is a message attribute that fails both Publish and a whole PublishBatch.
type attributeRejection struct {
	name string
	// evidence is for Publish, and batchEvidence for PublishBatch, where the zero value means inferred.
	evidence      Evidence
	batchEvidence Evidence
	attributes    messageAttributes
	want          Error
}

func (r attributeRejection) run(s Suite) {
	s.Portable(r.name, r.evidence, func(t *testing.T, e *Env) {
		topic, queue := topicWithQueue(t, e, rawDelivery)

		_, err := e.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new("m"), MessageAttributes: r.attributes})

		e.WantError(t, err, r.want)
		e.WantNoMessage(t, queue)
	})

	s.Action("PublishBatch").Portable(r.name+"InBatch", r.batchEvidence, func(t *testing.T, e *Env) {
		topic, queue := topicWithQueue(t, e, rawDelivery)
		entries := batchOf("valid", "invalid")
		entries[1].MessageAttributes = r.attributes

		_, err := e.SNS.PublishBatch(t.Context(), &sns.PublishBatchInput{TopicArn: &topic.ARN, PublishBatchRequestEntries: entries})

		e.WantError(t, err, r.want)
		e.WantNoMessage(t, queue)
	})
}

// wrongAttributes records the responses of both Publish and PublishBatch.
var wrongAttributes = recorded("test_empty_or_wrong_message_attributes")

func TestMessageAttributeNames(t *testing.T) {
	s := SNS(t, "Publish")

	lengthAndDots := AWSTest("sns/message_attribute_name_length_and_period_rules_rejected")
	reserved := invalidAttribute("Message attribute names starting with 'AWS.' or 'Amazon.' are reserved for use by Amazon.")
	invalidCharacter := func(code string) Error {
		return invalidAttribute("Invalid non-alphanumeric character '" + code + "' was found in the message attribute name. " +
			"Can only include alphanumeric characters, hyphens, underscores, or dots.")
	}

	for _, tt := range []attributeRejection{
		{
			name:          "RejectsNameOver256Characters",
			evidence:      lengthAndDots,
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{letters(257): stringValue("v")},
			want:          invalidAttribute("Length of message attribute name must be less than 256 bytes."),
		},
		{
			name:          "RejectsLeadingDot",
			evidence:      lengthAndDots,
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{".a": stringValue("v")},
			want:          invalidAttribute("Invalid message attribute name starting with character '.' was found."),
		},
		{
			name:          "RejectsTrailingDot",
			evidence:      lengthAndDots,
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{"a.": stringValue("v")},
			want:          invalidAttribute("Invalid message attribute name ending with character '.' was found."),
		},
		{
			name:          "RejectsSuccessiveDots",
			evidence:      lengthAndDots,
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{"a..b": stringValue("v")},
			want:          invalidAttribute("Message attribute name can not have successive '.' character."),
		},
		{
			name:          "RejectsCaret",
			evidence:      wrongAttributes,
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{"a^": stringValue("v")},
			want:          invalidCharacter("#x5E"),
		},
		{
			name:       "RejectsAWSPrefix",
			evidence:   AWSTest("sns/publish_with_a_reserved_attribute_name_prefix_rejected"),
			attributes: messageAttributes{"AWS.a": stringValue("v")},
			want:       reserved,
		},
		{name: "RejectsAmazonPrefix", evidence: Inferred, attributes: messageAttributes{"Amazon.a": stringValue("v")}, want: reserved},
	} {
		tt.run(s)
	}

	s.Portable("NamesInvalidCharacterInHexadecimal", AWSTest(
		"sns__sqs/message_attribute_name_outside_the_allowed_charset_rejected",
	), func(t *testing.T, e *Env) {
		topic, queue := topicWithQueue(t, e, nil)

		for name, code := range map[string]string{"a b": "#x20", "a\tb": "#x9", "a#b": "#x23", "a/b": "#x2F", "a:b": "#x3A", "a~b": "#x7E"} {
			_, err := e.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new("m"), MessageAttributes: messageAttributes{name: stringValue("v")}})
			e.WantError(t, err, invalidCharacter(code))
		}

		e.WantNoMessage(t, queue)
	})
}

func TestMessageAttributeTypes(t *testing.T) {
	s := SNS(t, "Publish")

	invalidType := invalidAttribute("The message attribute 'a' has an invalid message attribute type, the set of supported type prefixes is Binary, Number, and String.")

	for _, tt := range []attributeRejection{
		{
			name:          "RejectsUnknownType",
			evidence:      wrongAttributes,
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{"a": typedValue("Text", "v")},
			want:          invalidType,
		},
		{
			name:       "RejectsEmptyLabel",
			evidence:   recorded("test_message_attributes_prefixes"),
			attributes: messageAttributes{"a": typedValue("String.", "v")},
			want:       invalidType,
		},
		{
			name:       "RejectsLabelWithoutDot",
			evidence:   recorded("test_message_attributes_prefixes"),
			attributes: messageAttributes{"a": typedValue("Stringx", "v")},
			want:       invalidType,
		},
	} {
		tt.run(s)
	}

	untyped := messageAttributes{"a": {StringValue: new("v")}}
	missingType := func(path string) Error {
		return Error{Code: ValidationError, Text: "1 validation error detected: Value null at '" + path + "' failed to satisfy constraint: Member must not be null"}
	}

	s.Portable("RejectsMissingType", wrongAttributes, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)

		_, err := e.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new("m"), MessageAttributes: untyped})

		e.WantError(t, err, missingType("messageAttributes.a.member.dataType"))
	})

	s.Action("PublishBatch").Portable("RejectsMissingTypeInBatch", wrongAttributes, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		entries := batchOf("valid", "invalid")
		entries[1].MessageAttributes = untyped

		_, err := e.SNS.PublishBatch(t.Context(), &sns.PublishBatchInput{TopicArn: &topic.ARN, PublishBatchRequestEntries: entries})

		e.WantError(t, err, missingType("publishBatchRequestEntries.2.member.messageAttributes.a.member.dataType"))
	})
}

func TestMessageAttributeValues(t *testing.T) {
	s := SNS(t, "Publish")

	wrongField := AWSTest("sns/message_attribute_value_in_the_wrong_field_for_its_data_type_rejected")
	bounds := AWSTest("sns/number_attribute_beyond_the_precision_or_scale_bounds_rejected")
	emptyValue := func(dataType string) Error {
		return invalidAttribute("The message attribute 'a' must contain non-empty message attribute value for message attribute type '" + dataType + "'.")
	}
	outOfRange := func(number string) Error {
		return invalidAttribute("Message attribute 'a' number value [" + number + "] scale must be 10^-128 and 10^126.")
	}

	for _, tt := range []attributeRejection{
		{
			name:          "RejectsEmptyString",
			evidence:      AWSTest("sns/empty_vs_absent_message_attribute_rejected"),
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{"a": stringValue("")},
			want:          emptyValue("String"),
		},
		{
			name:          "RejectsStringWithoutValue",
			evidence:      wrongField,
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{"a": {DataType: new("String")}},
			want:          emptyValue("String"),
		},
		{
			name:       "RejectsNumberWithoutValue",
			evidence:   wrongField,
			attributes: messageAttributes{"a": {DataType: new("Number")}},
			want:       emptyValue("Number"),
		},
		{
			name:          "RejectsStringInBinaryField",
			evidence:      wrongField,
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{"a": {DataType: new("String"), BinaryValue: []byte("1")}},
			want:          invalidAttribute("The message attribute 'a' with type 'String' must use field 'String'."),
		},
		{
			name:          "RejectsNumberInBinaryField",
			evidence:      wrongAttributes,
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{"a": {DataType: new("Number"), BinaryValue: []byte("1")}},
			want:          invalidAttribute("The message attribute 'a' with type 'Number' must use field 'String'."),
		},
		{
			name:          "RejectsBinaryInStringField",
			evidence:      wrongField,
			batchEvidence: wrongAttributes,
			attributes:    messageAttributes{"a": {DataType: new("Binary"), StringValue: new("v")}},
			want:          invalidAttribute("The message attribute 'a' with type 'Binary' must use field 'Binary'."),
		},
		{
			name:       "RejectsCharacterAboveFFFF",
			evidence:   AWSTest("sns/publish_non_bmp_message_attribute_value_rejected"),
			attributes: messageAttributes{"a": stringValue("😀")},
			want:       withInferredText(invalidParameter("Invalid attribute value was passed in for message attribute a")),
		},
		{
			name:          "RejectsMalformedNumber",
			evidence:      Inferred,
			batchEvidence: AWSTest("sns/publish_batch_validation_is_request_level"),
			attributes:    messageAttributes{"a": numberValue("one")},
			want:          invalidAttribute("Could not cast message attribute 'a' value to number."),
		},
		{
			name:       "RejectsNumberOf39Digits",
			evidence:   bounds,
			attributes: messageAttributes{"a": numberValue(strings.Repeat("7", 39))},
			want:       invalidAttribute("Message attribute 'a' number value [" + strings.Repeat("7", 39) + "] must have less than 38 precision digits."),
		},
		{
			name:       "RejectsNumberAtUpperBound",
			evidence:   bounds,
			attributes: messageAttributes{"a": numberValue("1E+126")},
			want:       outOfRange("1E+126"),
		},
		{
			name:       "RejectsNumberAboveUpperBound",
			evidence:   bounds,
			attributes: messageAttributes{"a": numberValue("1e127")},
			want:       outOfRange("1e127"),
		},
		{
			name:       "RejectsNumberTooCloseToZero",
			evidence:   bounds,
			attributes: messageAttributes{"a": numberValue("1e-129")},
			want:       outOfRange("1e-129"),
		},
	} {
		tt.run(s)
	}
}

// allByteValues returns the bytes from 0 to 255.
func allByteValues() string {
	all := make([]byte, 256)
	for i := range all {
		all[i] = byte(i)
	}
	return string(all)
}

// labeledAttributes have each base type with a custom label.
var labeledAttributes = messageAttributes{
	"long":  typedValue("Number.java.lang.Long", "1"),
	"json":  typedValue("String.json", `{"k":1}`),
	"image": typedValue("Binary.png", "\x89PNG\x00"),
	"list":  arrayValue(`["x",2,false,null]`),
}

func TestMessageAttributesInEnvelope(t *testing.T) {
	s := SNS(t, "Publish")

	for _, tt := range []struct {
		name       string
		evidence   Evidence
		attributes messageAttributes
	}{
		{
			name: "KeepsNameOf256Characters",
			evidence: AWSTest(
				"sns/message_attribute_name_length_and_period_rules_rejected",
				"sns__sqs/message_attribute_name_outside_the_allowed_charset_rejected",
			),
			attributes: messageAttributes{"aZ09_.-" + letters(249): stringValue("v"), "x.y.z": stringValue("w")},
		},
		{
			name:       "KeepsNonASCIILetterInName",
			evidence:   AWSTest("sns__sqs/message_attribute_name_outside_the_allowed_charset_rejected"),
			attributes: messageAttributes{"café": stringValue("v")},
		},
		{
			name:       "KeepsCustomLabels",
			evidence:   AWSTest("sns/custom_attribute_type_labels_and_string_array_survive_both_delivery_modes"),
			attributes: labeledAttributes,
		},
		{name: "KeepsLabelOfAnyCharacters", evidence: Inferred, attributes: messageAttributes{"a": typedValue("String. a..^ä.", "v")}},
		{
			name:       "KeepsMalformedArray",
			evidence:   AWSTest("sns/custom_attribute_type_labels_and_string_array_survive_both_delivery_modes"),
			attributes: messageAttributes{"a": arrayValue("[x")},
		},
		{
			name: "KeepsBinaryTextAndArrayValues",
			evidence: AWSTest(
				"sns/message_attributes_survive_delivery_byte_for_byte",
				"sns/publish_non_bmp_message_attribute_value_rejected",
				"sns/string_array_message_attribute_matches_a_member_and_binary_is_ignored",
			),
			attributes: messageAttributes{"b": binaryValue(allByteValues()), "s": stringValue("e\u0301 東京 हिन्दी"), "a": arrayValue(`["y", "x"]`)},
		},
		{
			name: "KeepsSpellingOfNumbers",
			evidence: AWSTest(
				"sns/message_attributes_survive_delivery_byte_for_byte",
				"sns/raw_delivery_normalises_number_attributes_the_envelope_carries_verbatim",
			),
			attributes: messageAttributes{"a": numberValue("+5"), "b": numberValue(".5"), "c": numberValue("1."), "d": numberValue("1.500")},
		},
		{
			name:       "KeepsNumbersAtBounds",
			evidence:   AWSTest("sns/number_attribute_beyond_the_precision_or_scale_bounds_rejected"),
			attributes: messageAttributes{"a": numberValue(strings.Repeat("7", 38)), "b": numberValue("9e125"), "c": numberValue("1e-128")},
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			topic, queue := topicWithQueue(t, e, nil)

			_, err := e.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new("m"), MessageAttributes: tt.attributes})
			e.WantSuccess(t, err)

			WantEqual(t, "MessageAttributes", receiveEnvelope(t, e, queue).MessageAttributes, asTexts(tt.attributes))
		})

		s.Action("PublishBatch").Portable(tt.name+"InBatch", Inferred, func(t *testing.T, e *Env) {
			topic, queue := topicWithQueue(t, e, nil)
			entries := batchOf("without", "with")
			entries[1].MessageAttributes = tt.attributes

			publishEntries(t, e, topic, entries...)

			got := map[string]attributeTexts{}
			for _, notification := range consumeEnvelopes(t, e, queue, 2) {
				got[notification.Message] = notification.MessageAttributes
			}
			WantEqual(t, "MessageAttributes by message", got, map[string]attributeTexts{"without": nil, "with": asTexts(tt.attributes)})
		})
	}
}

func TestPublishLikeLocalStack(t *testing.T) {
	s := SNS(t, "Publish").WithServer(server.Config{Like: awsapi.LocalStack})

	s.Run("AcceptsEveryNumberThatQueuesAccept", func(t *testing.T, e *Env) {
		topic, queue := topicWithQueue(t, e, rawDelivery)
		attributes := messageAttributes{"large": numberValue("1E+126"), "small": numberValue("1e-129")}

		_, err := e.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new("m"), MessageAttributes: attributes})
		e.WantSuccess(t, err)

		wantQueueMessageAttributes(t, e.ReceiveOne(t, queue), attributes)
	})
}
