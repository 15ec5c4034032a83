package compat

import (
	"strconv"
	"time"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Names of queue attributes that are also used outside the catalogue.
const (
	attrAll                  = "All"
	attrFifoQueue            = "FifoQueue"
	attrKmsDataKeyReuse      = "KmsDataKeyReusePeriodSeconds"
	attrKmsMasterKeyID       = engine.ExtraKey
	attrPolicy               = "Policy"
	attrRedriveAllowPolicy   = "RedriveAllowPolicy"
	attrRedrivePolicy        = "RedrivePolicy"
	attrSqsManagedSseEnabled = engine.ExtraManagedKey
	attrDeduplicationScope   = "DeduplicationScope"
	attrFifoThroughputLimit  = "FifoThroughputLimit"
	attrContentBasedDedup    = "ContentBasedDeduplication"
)

// setting changes one property of a queue to a value that has been checked.
type setting func(*engine.Settings)

// attribute is one row of the catalogue.
type attribute struct {
	// Parse checks a value that is to be set; nil for a read-only attribute.
	Parse func(r *attributeReader, value string) (setting, *protocol.Error)
	// Get renders the queue's value; false when there is nothing to show.
	Get func(q *engine.Queue, n engine.Counts) (string, bool)
	// Counted is true when Get needs the counts.
	Counted bool
	// FIFOOnly is the error text for using the attribute on a standard queue. It is empty
	// if both kinds of queue have the attribute.
	FIFOOnly string
}

// attributes is every queue attribute, by name.
var attributes = map[string]attribute{
	"ApproximateNumberOfMessages":           count(func(n engine.Counts) int64 { return n.Visible }),
	"ApproximateNumberOfMessagesDelayed":    count(func(n engine.Counts) int64 { return n.Delayed }),
	"ApproximateNumberOfMessagesNotVisible": count(func(n engine.Counts) int64 { return n.InFlight }),
	"CreatedTimestamp":                      readOnly(func(q *engine.Queue) string { return strconv.FormatInt(q.Created.Unix(), 10) }),
	"LastModifiedTimestamp":                 readOnly(func(q *engine.Queue) string { return strconv.FormatInt(q.Modified.Unix(), 10) }),
	"QueueArn":                              readOnly(func(q *engine.Queue) string { return queueARN(q.Name) }),

	"DelaySeconds":                  {Parse: parseDelay, Get: delayIn(rangeDelaySeconds).Get},
	"MaximumMessageSize":            {Parse: parseMaximumMessageSize, Get: getMaximumMessageSize},
	"MessageRetentionPeriod":        seconds("MessageRetentionPeriod", RangeRetention, func(s *engine.Settings) *time.Duration { return &s.Retention }),
	"ReceiveMessageWaitTimeSeconds": seconds("ReceiveMessageWaitTimeSeconds", RangeWait, func(s *engine.Settings) *time.Duration { return &s.ReceiveWait }),
	"VisibilityTimeout":             seconds("VisibilityTimeout", RangeVisibility, func(s *engine.Settings) *time.Duration { return &s.VisibilityTimeout }),

	attrPolicy:               {Parse: parsePolicy, Get: extra(attrPolicy)},
	attrRedrivePolicy:        {Parse: parseRedrivePolicy, Get: getRedrivePolicy},
	attrRedriveAllowPolicy:   {Parse: parseRedriveAllowPolicy, Get: getRedriveAllowPolicy},
	attrKmsMasterKeyID:       {Parse: parseKmsMasterKeyID, Get: extra(attrKmsMasterKeyID)},
	attrKmsDataKeyReuse:      {Parse: parseKmsDataKeyReuse, Get: getKmsDataKeyReuse},
	attrSqsManagedSseEnabled: {Parse: parseSqsManagedSse, Get: getSqsManagedSse},

	attrFifoQueue:           {Parse: parseFIFOQueue, Get: getFIFOQueue, FIFOOnly: unknownAttribute(attrFifoQueue)},
	attrContentBasedDedup:   {Parse: parseContentBasedDedup, Get: getContentBasedDedup, FIFOOnly: unknownAttribute(attrContentBasedDedup)},
	attrDeduplicationScope:  fifoChoice(attrDeduplicationScope, scopeQueue, scopeGroup),
	attrFifoThroughputLimit: fifoChoice(attrFifoThroughputLimit, limitQueue, limitGroup),
}

// unknownAttribute returns the error text for an unknown or inapplicable attribute.
func unknownAttribute(name string) string { return "Unknown Attribute " + clip(name) + "." }

// badAttribute returns the error for an invalid attribute value.
func badAttribute(name string) *protocol.Error {
	return sqs.InvalidAttributeValue.New("Invalid value for the parameter " + name + ".")
}

// count returns a read-only attribute for one of a queue's message counts.
func count(of func(engine.Counts) int64) attribute {
	return attribute{
		Counted: true,
		Get: func(_ *engine.Queue, n engine.Counts) (string, bool) {
			return strconv.FormatInt(of(n), 10), true
		},
	}
}

// readOnly returns an attribute that cannot be set.
func readOnly(of func(*engine.Queue) string) attribute {
	return attribute{Get: func(q *engine.Queue, _ engine.Counts) (string, bool) { return of(q), true }}
}

// seconds returns an attribute for a duration in whole seconds.
func seconds(name string, allowed Range, field func(*engine.Settings) *time.Duration) attribute {
	return attribute{
		Parse: func(_ *attributeReader, value string) (setting, *protocol.Error) {
			n, ok := wholeNumber(value, allowed)
			if !ok {
				return nil, badAttribute(name)
			}
			return func(s *engine.Settings) { *field(s) = time.Duration(n) * time.Second }, nil
		},
		Get: func(q *engine.Queue, _ engine.Counts) (string, bool) {
			return strconv.FormatInt(int64(*field(&q.Settings)/time.Second), 10), true
		},
	}
}

// extra returns a getter for an SQS-only value in Extra. Unset values are omitted.
func extra(name string) func(*engine.Queue, engine.Counts) (string, bool) {
	return func(q *engine.Queue, _ engine.Counts) (string, bool) {
		value, ok := q.Extra[name]
		return value, ok
	}
}

// setExtra stores an SQS-only value in Extra. An empty value removes it.
func setExtra(name, value string) setting {
	return func(s *engine.Settings) {
		if value == "" {
			delete(s.Extra, name)
			return
		}
		if s.Extra == nil {
			s.Extra = make(map[string]string)
		}
		s.Extra[name] = value
	}
}

func parseMaximumMessageSize(_ *attributeReader, value string) (setting, *protocol.Error) {
	n, ok := wholeNumber(value, RangeMessageBytes)
	if !ok {
		return nil, badAttribute("MaximumMessageSize")
	}
	return func(s *engine.Settings) { s.MaxMessageBytes = int(n) }, nil
}

func getMaximumMessageSize(q *engine.Queue, _ engine.Counts) (string, bool) {
	return strconv.Itoa(q.MaxMessageBytes), true
}

// DefaultSettings returns the settings of a queue created without attributes.
func DefaultSettings() engine.Settings {
	return engine.Settings{
		MaxMessageBytes:   defaultMaximumMessageSize,
		Retention:         defaultMessageRetentionPeriod,
		VisibilityTimeout: defaultVisibilityTimeout,
	}
}
