package topics

import (
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"queues/engine/base/arn"
	"queues/engine/topic"
	"queues/engine/topic/deliverypolicy"
	"queues/protocol/sns"
)

// Names of attributes that package topic does not interpret.
const (
	attrFIFOTopic      = "FifoTopic"
	attrDisplayName    = "DisplayName"
	attrDataProtection = "DataProtectionPolicy"
)

// maxDisplayName is in characters.
const maxDisplayName = 100

// feedbackAttribute matches the names of the delivery status logging attributes, which are stored but have
// no effect.
var feedbackAttribute = regexp.MustCompile(`^(HTTP|SQS|Lambda|Firehose|Application)(SuccessFeedbackRoleArn|FailureFeedbackRoleArn|SuccessFeedbackSampleRate)$`)

// setTopicAttribute validates one topic attribute and stores its normalized value. Any error is a rejection,
// except for the wire errors about another account's role and from [unsupported].
//
// https://docs.aws.amazon.com/sns/latest/api/API_SetTopicAttributes.html
func (a *attributeChange) setTopicAttribute(name, value string) error {
	normal, err := a.readTopicAttribute(name, value)
	if err != nil {
		return err
	}

	return a.store(name, normal)
}

// readTopicAttribute validates a topic attribute and returns its normalized value.
func (a *attributeChange) readTopicAttribute(name, value string) (string, error) {
	switch name {
	case attrDisplayName:
		return value, rejectUnless(utf8.RuneCountInString(value) <= maxDisplayName, name)
	case topic.Policy:
		return a.readPolicy(value)
	case topic.DeliveryPolicy:
		p, err := deliverypolicy.ParseTopic(value)
		if err != nil {
			return "", rejection(name + ": " + err.Error())
		}
		return p.String(), nil
	case topic.SignatureVersion:
		return value, rejectUnless(value == "1" || value == "2", name+": Invalid value '["+clip(value)+"]'. Must be 1 or 2.")
	case "TracingConfig":
		return value, rejectUnless(value == "PassThrough" || value == "Active", "Invalid tracing config value: "+clip(value))
	case topic.KMSMasterKeyID:
		return value, rejectUnless(len(value) <= maxReference, name)
	case topic.MaximumMessageSize:
		n, ok := integerWithin(value, 1024, 1048576)
		return n, rejectUnless(ok, name+": "+clip(value)+" is not an integer between 1024 and 1048576 bytes")
	case attrDataProtection:
		return a.readUnsupportedPolicy(name, value)
	}

	if feedbackAttribute.MatchString(name) {
		return a.readFeedback(name, value)
	}
	if a.topic.FIFO() {
		return a.readFIFOTopicAttribute(name, value)
	}
	return "", errUnknownAttribute
}

// readFIFOTopicAttribute validates an attribute that only FIFO topics have, and returns its normalized value.
func (a *attributeChange) readFIFOTopicAttribute(name, value string) (string, error) {
	switch name {
	case attrFIFOTopic:
		return "", rejectUnless(strings.EqualFold(value, "true"), string(errUnknownAttribute))
	case topic.ContentBasedDeduplication:
		return readFlag(name, value)
	case topic.FIFOThroughputScope:
		if a.attributes[name] == "MessageGroup" && value == "Topic" {
			return "", rejection("Modifying FifoThroughputScope from MessageGroup to Topic is not supported")
		}
		return value, rejectUnless(value == "Topic" || value == "MessageGroup", "Invalid FifoThroughputScope: "+clip(value))
	case "ArchivePolicy":
		return a.readUnsupportedPolicy(name, value)
	}
	return "", errUnknownAttribute
}

// readFeedback validates a delivery status logging attribute and returns its normalized value.
func (a *attributeChange) readFeedback(name, value string) (string, error) {
	if !strings.HasSuffix(name, "SampleRate") {
		return value, a.checkFeedbackRole(name, value)
	}
	n, ok := integerWithin(value, 0, 100)
	return n, rejectUnless(ok, name+": "+clip(value)+" value provided is not an integer between 0-100")
}

// checkFeedbackRole returns an error unless a new value is the ARN of a role in a.roleAccount. Unlike on AWS,
// the role does not have to exist.
func (a *attributeChange) checkFeedbackRole(name, value string) error {
	if len(value) > maxReference {
		return rejection(name)
	}
	if a.roleAccount == "" || value == "" || value == a.attributes[name] {
		return nil
	}

	role, isARN := arn.Parse(value)
	if !isARN || role.Service != "iam" || !strings.HasPrefix(role.Resource, "role/") {
		return rejection(name + ": " + clip(value) + " is not a valid role to allow SNS to write to Cloudwatch Logs")
	}
	if role.Account != a.roleAccount {
		return sns.AuthorizationError.New("Cross-account pass role is not allowed.")
	}
	return nil
}

// roleAccount returns the account whose roles the caller may pass to SNS. It is empty if c.Lenient is set,
// because LocalStack accepts any text as a role.
func (c Caller) roleAccount() string {
	if c.Lenient {
		return ""
	}
	return c.Account
}

// integerWithin returns text as a canonical decimal integer, and reports whether it is in the inclusive
// range.
func integerWithin(text string, minimum, maximum int) (string, bool) {
	n, err := strconv.Atoi(text)
	if err != nil {
		return "", false
	}

	return strconv.Itoa(n), minimum <= n && n <= maximum
}
