package compat

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// The base types of message attributes. A label may follow after a dot.
const (
	typeString = "String"
	typeNumber = "Number"
	typeBinary = "Binary"
)

// attributeRules are the checks of message attributes that depend on the caller.
type attributeRules struct {
	// operation appears in the error for list values.
	operation protocol.Operation
	// lenient accepts a type with an empty label, as LocalStack does.
	lenient bool
	// publishOptions accepts the reserved names of [IsPublishOption].
	publishOptions bool
}

// checkMessageAttributes validates attributes and returns them sorted by name.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-message-metadata.html
func checkMessageAttributes(given map[string]sqs.MessageAttributeValue, rules attributeRules) ([]engine.Attribute, *protocol.Error) {
	names := sortedNames(given)
	for _, name := range names {
		if v := given[name]; len(v.StringListValues) > 0 || len(v.BinaryListValues) > 0 {
			return nil, sqs.UnsupportedOperation.New("Message attribute list values in " + string(rules.operation) + " operation are not supported.")
		}
	}
	if len(given) > MaxMessageAttributes {
		return nil, protocol.InvalidParameterValue.New(fmt.Sprintf("Number of message attributes [%d] exceeds the allowed maximum [%d].", len(given), MaxMessageAttributes))
	}

	var list []engine.Attribute
	for _, name := range names {
		v := given[name]
		text := attributeNameProblem(name, rules)
		if text == "" {
			text = attributeValueProblem("message (user)", name, v, rules.lenient)
		}
		if text != "" {
			return nil, protocol.InvalidParameterValue.New(text)
		}
		list = append(list, engine.Attribute{Name: name, Type: *v.DataType, Value: attributeBytes(v)})
	}
	return list, nil
}

// sortedNames returns the sorted attribute names. Most messages have none, and the
// early return saves six of a send's sixteen allocations (BenchmarkSend).
func sortedNames(given map[string]sqs.MessageAttributeValue) []string {
	if len(given) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(given))
}

// attributeNameProblem returns the error text for an invalid name, or "".
func attributeNameProblem(name string, rules attributeRules) string {
	isAcceptedOption := rules.publishOptions && IsPublishOption(name)
	switch {
	case name == "":
		return "The request must contain non-empty message (user) attribute names."
	case len(name) > MaxAttributeName:
		return "Message (user) attribute name must be shorter than 256 bytes."
	case IsReservedAttributeName(name) && !isAcceptedOption:
		return "You can't use message attribute names beginning with 'AWS.' or 'Amazon'. These strings are reserved for internal use."
	case name[0] == '.':
		return "Message (user) attribute name must not begin with character '.'."
	case name[len(name)-1] == '.':
		return "Message (user) attribute name must not end with character '.'."
	case strings.Contains(name, ".."):
		return "Message (user) attribute name must not have successive '.' characters."
	}

	for _, r := range name {
		if IsInvalidAttributeNameRune(r) {
			return fmt.Sprintf("Message (user) attribute name contains invalid non-alphanumeric character '#x%X'. "+
				"You can use only alphanumeric characters, hyphens (-), underscores (_), or periods (.).", r)
		}
	}
	return ""
}

// IsReservedAttributeName reports whether the name of a message attribute starts with "AWS." or "Amazon.", in
// any letter case.
func IsReservedAttributeName(name string) bool {
	lower := strings.ToLower(clip(name))
	return strings.HasPrefix(lower, "aws.") || strings.HasPrefix(lower, "amazon.")
}

// IsPublishOption reports whether a message attribute is one of SNS's options for SMS or mobile push, such as
// AWS.SNS.SMS.SMSType. Publish accepts these reserved names, and a raw delivery puts them into a queue, but
// SendMessage rejects them. Only the namespace is compared, because AWS keeps adding options.
//
// https://docs.aws.amazon.com/sns/latest/dg/sns-message-attributes.html#sns-attrib-mobile-reserved
// https://docs.aws.amazon.com/sns/latest/dg/sms_sending-overview.html
func IsPublishOption(name string) bool {
	return strings.HasPrefix(name, "AWS.SNS.SMS.") ||
		strings.HasPrefix(name, "AWS.MM.SMS.") ||
		strings.HasPrefix(name, "AWS.SNS.MOBILE.")
}

// IsInvalidAttributeNameRune reports whether r is invalid in the name of a message attribute, in SQS and SNS
// alike. All Unicode letters are valid.
func IsInvalidAttributeNameRune(r rune) bool {
	return !unicode.IsLetter(r) && !unicode.IsMark(r) && !unicode.IsNumber(r) && !strings.ContainsRune("_-.", r)
}

// attributeValueProblem returns the error text for an invalid type or value, or "". The
// kind is "message (user)" or "message system".
func attributeValueProblem(kind, name string, value sqs.MessageAttributeValue, lenient bool) string {
	name = clip(name)
	dataType := deref(value.DataType)
	base, label, hasLabel := strings.Cut(dataType, ".")
	knownBase := base == typeString || base == typeNumber || base == typeBinary
	missingLabel := hasLabel && label == "" && !lenient
	upper := "M" + kind[1:]
	hasText := deref(value.StringValue) != ""
	hasBytes := len(value.BinaryValue) > 0

	switch {
	case value.DataType == nil && value.StringValue == nil && value.BinaryValue == nil:
		return fmt.Sprintf("The %s attribute '%s' must contain a non-empty message attribute value.", kind, name)
	case dataType == "":
		return fmt.Sprintf("The %s attribute '%s' must contain a non-empty message attribute type.", kind, name)
	case !knownBase, missingLabel, !protocol.ValidText(dataType):
		return fmt.Sprintf("The type of %s attribute '%s' is invalid. You must use only the following supported type prefixes: Binary, Number, String.", kind, name)
	case len(dataType) > maxAttributeType:
		return upper + " attribute type must be shorter than 256 bytes."
	case !hasText && !hasBytes:
		return fmt.Sprintf("%s attribute '%s' must contain a non-empty value of type '%s'.", upper, name, dataType)
	case hasText && hasBytes:
		return fmt.Sprintf("%s attribute '%s' must have a single value.", upper, name)
	case base == typeBinary && hasText:
		return fmt.Sprintf("%s attribute '%s' with type '%s' must use field 'Binary'.", upper, name, base)
	case base != typeBinary && hasBytes:
		return fmt.Sprintf("%s attribute '%s' with type '%s' must use field 'String'.", upper, name, base)
	case base == typeNumber && isTooPrecise(*value.StringValue):
		return fmt.Sprintf("%s attribute '%s' number value [%s] must contain fewer than 38 precision digits.", upper, name, clip(*value.StringValue))
	case base == typeNumber && !IsNumber(*value.StringValue):
		return fmt.Sprintf("Can't cast the value of %s attribute '%s' to a number.", kind, name)
	case hasText && !protocol.ValidText(*value.StringValue):
		return fmt.Sprintf("%s attribute '%s' contains invalid characters. %s", upper, name, textValidCharacters)
	}
	return ""
}

// attributeBytes returns the value of an attribute that passed the checks.
func attributeBytes(v sqs.MessageAttributeValue) []byte {
	if len(v.BinaryValue) > 0 {
		return v.BinaryValue
	}
	return []byte(deref(v.StringValue))
}

// MessageSize returns the bytes that an unvalidated message counts against the batch
// limit: its body and its attributes' names, types and values.
func MessageSize(body *string, given map[string]sqs.MessageAttributeValue) int {
	n := len(deref(body))
	for name, v := range given {
		n += len(name) + len(deref(v.DataType)) + len(deref(v.StringValue)) + len(v.BinaryValue)
	}
	return n
}
