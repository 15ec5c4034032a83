package rest

import (
	"cmp"
	"net/http"
	"time"

	"queues/compat"
	"queues/engine"
)

// settings are the plain settings of a queue. A request leaves out what it does not change.
type settings struct {
	VisibilityTimeout *int  `json:"visibilityTimeoutSeconds"`
	Retention         *int  `json:"retentionSeconds"`
	Delay             *int  `json:"delaySeconds"`
	ReceiveWait       *int  `json:"receiveWaitSeconds"`
	MaxMessageBytes   *int  `json:"maxMessageBytes"`
	ContentDedup      *bool `json:"contentBasedDedup"`
}

// redriveRule says where messages go that were received too often.
type redriveRule struct {
	// DeadLetterQueue is nil in an answer if SQS has deleted that queue.
	DeadLetterQueue *string `json:"deadLetterQueue"`
	MaxReceiveCount int     `json:"maxReceiveCount"`
}

func settingsOf(q *engine.Queue) settings {
	return settings{
		VisibilityTimeout: new(seconds(q.VisibilityTimeout)), Retention: new(seconds(q.Retention)), Delay: new(seconds(q.Delay)),
		ReceiveWait: new(seconds(q.ReceiveWait)), MaxMessageBytes: &q.MaxMessageBytes, ContentDedup: &q.ContentDedup,
	}
}

// edit is the change that a request makes to a queue's settings.
type edit struct {
	settings
	Redrive optional[redriveRule] `json:"redrive"`
	// Key is null for the server's own.
	Key optional[string] `json:"encryptionKey"`
	// resolved is Redrive after check.
	resolved *engine.Redrive
}

// check validates the edit for a queue of that name and kind.
func (e *edit) check(r *request, name engine.QueueName, kind engine.Kind) error {
	if kind != engine.FIFO && or(e.ContentDedup, false) {
		return errorf(http.StatusBadRequest, "unsupported_for_queue_type", "Only FIFO queues have contentBasedDedup.")
	}
	if key := e.Key.Value; key != nil && !compat.ValidKeyID(*key) {
		return invalid("encryptionKey must be the name, alias or ARN of a key, or null for the server's own.")
	}
	err := cmp.Or(
		inRange("visibilityTimeoutSeconds", e.VisibilityTimeout, compat.RangeVisibility),
		inRange("retentionSeconds", e.Retention, compat.RangeRetention),
		inRange("delaySeconds", e.Delay, compat.RangeLiftedDelay),
		inRange("receiveWaitSeconds", e.ReceiveWait, compat.RangeWait),
		inRange("maxMessageBytes", e.MaxMessageBytes, compat.RangeMessageBytes),
	)
	rule := e.Redrive.Value
	if err != nil || rule == nil {
		return err
	}
	if err := inRange("maxReceiveCount", &rule.MaxReceiveCount, compat.RangeReceiveCount); err != nil {
		return invalidRedrive(err.Error())
	}
	target, err := r.lookup(or(rule.DeadLetterQueue, ""))
	switch {
	case err != nil:
		return err
	case target == nil || target.Name.Namespace != name.Namespace:
		return invalidRedrive("deadLetterQueue must be the id or slug of a queue in the same project and region.")
	case target.Name == name:
		return invalidRedrive("A queue cannot be its own dead-letter queue.")
	}
	e.resolved = &engine.Redrive{Target: target.Name, MaxReceives: rule.MaxReceiveCount}
	return nil
}

func invalidRedrive(text string) error {
	return errorf(http.StatusBadRequest, "invalid_redrive", "%s", text)
}

func (e *edit) apply(s *engine.Settings) {
	s.VisibilityTimeout = or(duration(e.VisibilityTimeout), s.VisibilityTimeout)
	s.Retention = or(duration(e.Retention), s.Retention)
	s.Delay = or(duration(e.Delay), s.Delay)
	s.ReceiveWait = or(duration(e.ReceiveWait), s.ReceiveWait)
	s.MaxMessageBytes = or(e.MaxMessageBytes, s.MaxMessageBytes)
	s.ContentDedup = or(e.ContentDedup, s.ContentDedup)
	if e.Redrive.Given {
		s.Redrive = e.resolved
	}
	if e.Key.Given {
		compat.SetKey(s, or(e.Key.Value, ""))
	}
}

// checkKey refuses a customer key beside a policy that allows everybody. A queue that got
// both through SQS can still change its other settings.
func (e *edit) checkKey(q *engine.Queue) error {
	if !e.Key.Given || !compat.HasCustomerKey(q) {
		return nil
	}
	if policy, _ := compat.CheckPolicy(compat.PolicyOf(q), false); policy.Wildcard {
		return invalidPolicy(textWildcard)
	}
	return nil
}

func seconds(d time.Duration) int { return int(d / time.Second) }

// duration returns nil for a field that was left out.
func duration(seconds *int) *time.Duration {
	if seconds == nil {
		return nil
	}
	return new(time.Duration(*seconds) * time.Second)
}
