package compat

import (
	"strconv"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Names of queue attributes that are also used outside the table of settings.
const (
	attrAll                  = "All"
	attrDelay                = "DelaySeconds"
	attrFifoQueue            = "FifoQueue"
	attrKmsDataKeyReuse      = "KmsDataKeyReusePeriodSeconds"
	attrKmsMasterKeyID       = engine.ExtraKey
	attrPolicy               = "Policy"
	attrRedriveAllowPolicy   = "RedriveAllowPolicy"
	attrRedrivePolicy        = "RedrivePolicy"
	attrSqsManagedSseEnabled = engine.ExtraManagedKey
	attrDeduplicationScope   = engine.ExtraDedupScope
	attrFifoThroughputLimit  = "FifoThroughputLimit"
)

// setter changes one setting of a queue to a value that has been checked.
type setter func(*engine.Settings)

// parser validates an attribute value and returns the setter that applies it.
type parser func(r *attributeReader, value string) (setter, *protocol.Error)

// getter returns a queue's value for an attribute, or false if GetQueueAttributes omits the attribute.
type getter func(q *engine.Queue, n engine.Counts) (string, bool)

// attribute describes how an SQS queue attribute is parsed and reported.
type attribute struct {
	// Parse is nil for a read-only attribute.
	Parse parser
	Get   getter
	// Counted is true if Get needs the queue's message counts, which must be read from the store.
	Counted bool
	// FIFOOnly is the error text for using the attribute on a standard queue. It is empty
	// if both kinds of queue have the attribute.
	FIFOOnly string
}

// attributes is every queue attribute, by name.
var attributes = withSettings(map[string]attribute{
	"ApproximateNumberOfMessages":           countAttribute(func(n engine.Counts) int64 { return n.Visible }),
	"ApproximateNumberOfMessagesDelayed":    countAttribute(func(n engine.Counts) int64 { return n.Delayed }),
	"ApproximateNumberOfMessagesNotVisible": countAttribute(func(n engine.Counts) int64 { return n.InFlight }),
	"CreatedTimestamp":                      readOnly(func(q *engine.Queue) string { return strconv.FormatInt(q.CreatedTimestamp().Unix(), 10) }),
	"LastModifiedTimestamp":                 readOnly(func(q *engine.Queue) string { return strconv.FormatInt(q.Modified.Unix(), 10) }),
	"QueueArn":                              readOnly(func(q *engine.Queue) string { return QueueARN(q.Name) }),
})

// withSettings adds the definition of an SQS queue attribute to all for each entry of [Settings], and
// returns all.
func withSettings(all map[string]attribute) map[string]attribute {
	for _, s := range Settings {
		all[s.Name] = s.attribute()
	}
	return all
}

// unknownAttribute returns the error text for an unknown or inapplicable attribute.
func unknownAttribute(name string) string { return "Unknown Attribute " + clip(name) + "." }

// badAttribute returns the error for an invalid attribute value.
func badAttribute(name string) *protocol.Error {
	return sqs.InvalidAttributeValue.New("Invalid value for the parameter " + name + ".")
}

// countAttribute returns a read-only attribute for one of a queue's message counts.
func countAttribute(of func(engine.Counts) int64) attribute {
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

// extraGetter returns a getter that reads the named attribute from a queue's Extra map, which holds the
// attributes without a dedicated field. The getter returns false if the attribute is not set.
func extraGetter(name string) getter {
	return func(q *engine.Queue, _ engine.Counts) (string, bool) {
		value, ok := q.Extra[name]
		return value, ok
	}
}

// setExtra returns a setter that stores an attribute in a queue's Extra map, which holds the attributes
// without a dedicated field. An empty value removes the entry.
func setExtra(name, value string) setter {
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
