package compat

import (
	"time"

	"queues/engine"
)

// Values holds a queue's numeric and boolean settings in the JSON form of the Queues API and the admin
// API. In a request, a nil field leaves the setting unchanged. Each field has a row in [Settings].
type Values struct {
	VisibilityTimeoutSeconds *int  `json:"visibilityTimeoutSeconds,omitzero"`
	RetentionSeconds         *int  `json:"retentionSeconds,omitzero"`
	DelaySeconds             *int  `json:"delaySeconds,omitzero"`
	ReceiveWaitSeconds       *int  `json:"receiveWaitSeconds,omitzero"`
	MaxMessageBytes          *int  `json:"maxMessageBytes,omitzero"`
	ContentBasedDedup        *bool `json:"contentBasedDedup,omitzero"`
}

// DefaultSettings returns the settings of a queue created without attributes.
func DefaultSettings() engine.Settings {
	return engine.Settings{
		VisibilityTimeout: 30 * time.Second,
		Retention:         4 * 24 * time.Hour,
		MaxMessageBytes:   1 << 20,
	}
}

// Settings is the table of all queue settings. The SQS attributes, both JSON APIs, and the configuration
// file and its schema are derived from it. It must not be modified.
//
// Names, ranges and defaults are AWS's:
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SetQueueAttributes.html.
var Settings = []Setting{
	{
		Name:     "VisibilityTimeout",
		JSONName: "visibilityTimeoutSeconds",
		Unit:     Seconds,
		Range:    RangeVisibility,
		Help:     "How long a received message is hidden from other consumers.",
		number: &field[int]{
			get:  func(s *engine.Settings) int { return toSeconds(s.VisibilityTimeout) },
			set:  func(s *engine.Settings, n int) { s.VisibilityTimeout = fromSeconds(n) },
			json: func(v *Values) **int { return &v.VisibilityTimeoutSeconds },
		},
	},
	{
		Name:     "MessageRetentionPeriod",
		JSONName: "retentionSeconds",
		Unit:     Seconds,
		Range:    RangeRetention,
		Help:     "How long a message is kept.",
		number: &field[int]{
			get:  func(s *engine.Settings) int { return toSeconds(s.Retention) },
			set:  func(s *engine.Settings, n int) { s.Retention = fromSeconds(n) },
			json: func(v *Values) **int { return &v.RetentionSeconds },
		},
	},
	{
		Name:     attrDelay,
		JSONName: "delaySeconds",
		Unit:     Seconds,
		Range:    rangeExtendedDelay,
		Help:     "How long a message is delayed. On a FIFO queue, a change also applies to stored messages. A delay over 15 minutes requires the tag queues:max-delay.",
		number: &field[int]{
			get:  func(s *engine.Settings) int { return toSeconds(s.Delay) },
			set:  func(s *engine.Settings, n int) { s.Delay = fromSeconds(n) },
			json: func(v *Values) **int { return &v.DelaySeconds },
		},
		parse: parseDelay,
	},
	{
		Name:     "ReceiveMessageWaitTimeSeconds",
		JSONName: "receiveWaitSeconds",
		Unit:     Seconds,
		Range:    RangeWait,
		Help:     "How long a receive waits for a message.",
		number: &field[int]{
			get:  func(s *engine.Settings) int { return toSeconds(s.ReceiveWait) },
			set:  func(s *engine.Settings, n int) { s.ReceiveWait = fromSeconds(n) },
			json: func(v *Values) **int { return &v.ReceiveWaitSeconds },
		},
	},
	{
		Name:     "MaximumMessageSize",
		JSONName: "maxMessageBytes",
		Unit:     Number,
		Range:    rangeMessageBytes,
		Help:     "Maximum size of a message, in bytes.",
		number: &field[int]{
			get:  func(s *engine.Settings) int { return s.MaxMessageBytes },
			set:  func(s *engine.Settings, n int) { s.MaxMessageBytes = n },
			json: func(v *Values) **int { return &v.MaxMessageBytes },
		},
	},
	{
		Name:     "ContentBasedDeduplication",
		JSONName: "contentBasedDedup",
		Unit:     Boolean,
		FIFOOnly: true,
		Help:     "Treat messages with identical bodies as duplicates (FIFO queues only).",
		boolean: &field[bool]{
			get:  func(s *engine.Settings) bool { return s.ContentDedup },
			set:  func(s *engine.Settings, on bool) { s.ContentDedup = on },
			json: func(v *Values) **bool { return &v.ContentBasedDedup },
		},
	},

	// The remaining settings have custom parsers and no field in Values.
	{
		Name:   attrPolicy,
		Unit:   Document,
		Help:   "Access policy, in the IAM policy language.",
		parse:  parsePolicy,
		format: formatPolicy,
	},
	{
		Name:   attrRedrivePolicy,
		Unit:   Document,
		Help:   "Moves messages to a dead-letter queue after too many receives.",
		parse:  parseRedrivePolicy,
		format: getRedrivePolicy,
	},
	{
		Name:   attrRedriveAllowPolicy,
		Unit:   Document,
		Help:   "Specifies which queues may use this queue as their dead-letter queue.",
		parse:  parseRedriveAllowPolicy,
		format: getRedriveAllowPolicy,
	},
	{
		Name:   attrKmsMasterKeyID,
		Unit:   Text,
		Help:   "Name, alias or ARN of the key that encrypts new messages. Requires --encryption-keys.",
		parse:  parseKmsMasterKeyID,
		format: extraGetter(attrKmsMasterKeyID),
	},
	{
		Name:          attrKmsDataKeyReuse,
		Unit:          Seconds,
		Range:         rangeKeyReuse,
		HiddenDefault: defaultKmsDataKeyReusePeriodSeconds,
		Help:          "Has no effect, because each message has its own data key.",
		parse:         parseKmsDataKeyReuse,
		format:        getKmsDataKeyReuse,
	},
	{
		Name:   attrSqsManagedSseEnabled,
		Unit:   Boolean,
		Help:   "Encrypt messages with the server's key. Requires --encryption-keys.",
		parse:  parseSqsManagedSse,
		format: getSqsManagedSse,
	},
	{
		Name:     attrFifoQueue,
		Unit:     Boolean,
		FIFOOnly: true,
		Help:     "Optional, because the .fifo suffix determines the type.",
		parse:    parseFIFOQueue,
		format:   getFIFOQueue,
	},
	fifoChoice(attrDeduplicationScope, "Scope of deduplication IDs (FIFO queues only).", scopeQueue, scopeGroup),
	fifoChoice(attrFifoThroughputLimit, "Scope of the throughput quota (FIFO queues only). The SQS API has no quota by default.", limitQueue, limitGroup),
}
