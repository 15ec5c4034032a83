package compat

import (
	"time"

	"queues/engine"
	"queues/protocol"
)

// AWS lists its limits for queues, messages and policies, and the range of each attribute:
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/quotas-queues.html
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/quotas-messages.html
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/quotas-policies.html
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SetQueueAttributes.html

// Range is an inclusive range of integers.
type Range struct {
	Min int64
	Max int64
}

// Contains reports whether n lies in the range.
func (r Range) Contains(n int64) bool { return r.Min <= n && n <= r.Max }

// The ranges of request members and queue attributes. Times are in seconds.
var (
	RangeBatch        = Range{Min: 1, Max: 10}         // MaxNumberOfMessages
	RangeMoveRate     = Range{Min: 1, Max: 500}        // MaxNumberOfMessagesPerSecond
	RangePage         = Range{Min: 1, Max: 1000}       // MaxResults
	RangeReceiveCount = Range{Min: 1, Max: 1000}       // maxReceiveCount
	RangeRetention    = Range{Min: 60, Max: 1_209_600} // MessageRetentionPeriod
	RangeVisibility   = Range{Min: 0, Max: 43_200}     // VisibilityTimeout
	RangeWait         = Range{Min: 0, Max: 20}         // WaitTimeSeconds

	rangeDelaySeconds = Range{Min: 0, Max: 900}
	rangeKeyReuse     = Range{Min: 60, Max: 86_400}      // KmsDataKeyReusePeriodSeconds
	rangeMessageBytes = Range{Min: 1024, Max: 1_048_576} // MaximumMessageSize
	rangeMoveResults  = Range{Min: 1, Max: 10}           // MaxResults of ListMessageMoveTasks
)

// The defaults of queue attributes and request members.
const (
	defaultKmsDataKeyReusePeriodSeconds = "300"
	defaultMoveResults                  = 1 // MaxResults of ListMessageMoveTasks
	defaultSqsManagedSseEnabled         = "true"
)

// Limits that apply to every API. Lengths are in bytes.
const (
	MaxAttributeName     = 256
	MaxMessageAttributes = 10
	MaxTags              = 50
	MaxTotalVisibility   = 12 * time.Hour
	MaxTraceHeader       = 1024
)

// Sizes and counts that may not be exceeded. Lengths are in bytes unless the
// comment says otherwise.
const (
	maxAttributeType      = 256
	maxBatchBytes         = 1_048_576
	maxBatchEntries       = 10
	maxKmsMasterKeyID     = 2048
	maxListedQueues       = 1000
	maxPolicy             = 8192
	maxPolicyActions      = 7
	maxPolicyConditions   = 10
	maxPolicyPrincipals   = 50
	maxPolicyStatements   = 20
	maxQueueName          = 80 // batch entry ids and labels have the same limit
	maxQueueURL           = 4096
	maxReceiptHandle      = 1024
	maxSourceQueueARNs    = 10
	maxTaskHandle         = 1024
	maxTagKey             = 128 // characters
	maxTagValue           = 256 // characters
	maxNumberDigits       = 38
	maxNumberExponent     = 126
	maxNegativeExponent   = 128
	maxEchoed             = 1024
	maxRedrivePolicyBytes = 16_384
)

// rangeExtendedDelay is the widest delay range, in seconds, that [engine.TagMaxDelay] can allow.
var rangeExtendedDelay = Range{Min: 0, Max: RangeRetention.Max - 1}

// DelayRange returns the delays, in seconds, that a message of the queue may have.
func DelayRange(q *engine.Queue) Range { return Range{Min: 0, Max: int64(q.MaxDelay() / time.Second)} }

// parseDelay parses the DelaySeconds attribute. It applies AWS's limit of 900 seconds unless a tag extends
// the limit. In that case the engine checks the delay against the tag and the retention period, which the
// same request may change.
func parseDelay(r *attributeReader, value string) (setter, *protocol.Error) {
	allowed := rangeDelaySeconds
	if r.extendsDelay {
		allowed = rangeExtendedDelay
	}
	n, ok := parseIntInRange(value, allowed)
	if !ok {
		return nil, badAttribute(attrDelay)
	}
	return func(s *engine.Settings) { s.Delay = fromSeconds(int(n)) }, nil
}

func extendsDelay(tags map[string]string) bool { return tags[engine.TagMaxDelay] != "" }
