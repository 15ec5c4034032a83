package topics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"queues/compat"
	"queues/engine"
	"queues/protocol"
	"queues/protocol/sns"
)

const maxAttributeName = 256

// readAttributes checks the attributes of a message, and returns them ordered by name. path names
// their member in a ValidationError.
//
// https://docs.aws.amazon.com/sns/latest/dg/sns-message-attributes.html
func readAttributes(c Caller, given map[string]protocol.MessageAttributeValue, path string) (list []engine.Attribute, err error) {
	if len(given) == 0 {
		return nil, nil
	}

	for _, name := range slices.Sorted(maps.Keys(given)) {
		v := given[name]
		if v.DataType == nil {
			return nil, sns.Missing(path + "." + clip(name) + ".member.dataType")
		}
		if text := cmp.Or(attributeNameProblem(name), attributeValueProblem(clip(name), v, c.Lenient)); text != "" {
			return nil, sns.ParameterValueInvalid.New(text)
		}

		a := engine.Attribute{Name: name, Type: *v.DataType, Value: v.BinaryValue}
		if text := deref(v.StringValue); text != "" {
			if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return r > 0xFFFF }) {
				return nil, sns.Invalid("Invalid attribute value was passed in for message attribute " + name)
			}
			a.Value = []byte(text)
		}
		list = append(list, a)
	}
	return list, nil
}

// attributeNameProblem returns the error text for an invalid name, or "".
func attributeNameProblem(name string) string {
	bad := strings.IndexFunc(name, compat.IsInvalidAttributeNameRune)
	switch {
	case name == "":
		return "The request must contain non-empty message attribute names."
	case len(name) > maxAttributeName:
		return "Length of message attribute name must be less than 256 bytes."
	case bad >= 0:
		r, _ := utf8.DecodeRuneInString(name[bad:])
		return fmt.Sprintf("Invalid non-alphanumeric character '#x%X' was found in the message attribute name. "+
			"Can only include alphanumeric characters, hyphens, underscores, or dots.", r)
	case name[0] == '.':
		return "Invalid message attribute name starting with character '.' was found."
	case name[len(name)-1] == '.':
		return "Invalid message attribute name ending with character '.' was found."
	case strings.Contains(name, ".."):
		return "Message attribute name can not have successive '.' character."
	case compat.IsReservedAttributeName(name) && !compat.IsPublishOption(name):
		return "Message attribute names starting with 'AWS.' or 'Amazon.' are reserved for use by Amazon."
	}
	return ""
}

// attributeValueProblem returns the error text for an invalid type or value, or "".
func attributeValueProblem(name string, v protocol.MessageAttributeValue, lenient bool) string {
	const maxType = 256
	dataType := *v.DataType
	base, label, labelled := strings.Cut(dataType, ".")
	knownBase := base == "String" || base == "Number" || base == "Binary"
	validLabel := (!labelled || label != "") && len(dataType) <= maxType && protocol.ValidText(label)
	hasText := deref(v.StringValue) != ""
	hasBytes := len(v.BinaryValue) > 0

	switch {
	case !knownBase || !validLabel:
		return fmt.Sprintf("The message attribute '%s' has an invalid message attribute type, the set of supported type prefixes is Binary, Number, and String.", name)
	case !hasText && !hasBytes:
		return fmt.Sprintf("The message attribute '%s' must contain non-empty message attribute value for message attribute type '%s'.", name, dataType)
	case base == "Binary" && hasText:
		return fmt.Sprintf("The message attribute '%s' with type '%s' must use field 'Binary'.", name, dataType)
	case base != "Binary" && hasBytes:
		return fmt.Sprintf("The message attribute '%s' with type '%s' must use field 'String'.", name, dataType)
	case base == "Number":
		return numberProblem(name, *v.StringValue, lenient)
	}
	return ""
}

// numberProblem returns the error text for an invalid value of a Number attribute, or "". Unless the number is 0,
// its magnitude must be at least 10^-128 and less than 10^126. LocalStack does not check this range, so lenient
// accepts every number that a queue does.
func numberProblem(name, value string, lenient bool) string {
	const minPower, maxPower = -128, 125
	if lenient && compat.IsNumber(value) {
		return ""
	}

	n, ok := compat.ParseDecimal(value)
	switch {
	case !ok:
		return fmt.Sprintf("Could not cast message attribute '%s' value to number.", name)
	case n.TooPrecise():
		return fmt.Sprintf("Message attribute '%s' number value [%s] must have less than 38 precision digits.", name, clip(value))
	case n.Power < minPower || n.Power > maxPower:
		return fmt.Sprintf("Message attribute '%s' number value [%s] scale must be 10^-128 and 10^126.", name, clip(value))
	}
	return ""
}
