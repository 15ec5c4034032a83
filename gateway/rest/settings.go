package rest

import (
	"net/http"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

// redriveRule is the JSON form of a redrive policy.
type redriveRule struct {
	// DeadLetterQueue is nil in a response if that queue was deleted through the SQS API.
	DeadLetterQueue *string `json:"deadLetterQueue"`
	MaxReceiveCount int     `json:"maxReceiveCount"`
}

// edit is the change that a request makes to a queue's settings.
type edit struct {
	compat.Values
	Redrive jsonapi.Optional[redriveRule] `json:"redrive"`
	// Key names the encryption key. Null selects the server's default key.
	Key jsonapi.Optional[string] `json:"encryptionKey"`
	// resolved is the redrive policy with its target resolved. check sets it.
	resolved *engine.Redrive
}

// check validates the requested settings for a queue with the given name and kind. If they include a
// redrive policy, it resolves the dead-letter queue and stores the policy in e.resolved.
func (e *edit) check(r *request, name engine.QueueName, kind engine.Kind) error {
	if key := e.Key.Value; key != nil && !compat.ValidKeyID(*key) {
		return jsonapi.Invalid("encryptionKey must be the name, alias or ARN of a key, or null for the server's own.")
	}
	if err := e.Check(kind); err != nil {
		return err
	}

	rule := e.Redrive.Value
	if rule == nil {
		return nil
	}
	if err := jsonapi.CheckRange("maxReceiveCount", &rule.MaxReceiveCount, compat.RangeReceiveCount); err != nil {
		return invalidRedrive(err.Error())
	}

	target, err := r.relatedName(valueOr(rule.DeadLetterQueue, ""), name.Namespace, kind)
	if err != nil {
		return err
	}

	switch {
	case target.Namespace != name.Namespace:
		return invalidRedrive("deadLetterQueue must be the name, id or slug of a queue of the same type, project and region.")
	case target == name:
		return invalidRedrive("A queue cannot be its own dead-letter queue.")
	}

	e.resolved = &engine.Redrive{Target: target, MaxReceives: rule.MaxReceiveCount}
	return nil
}

func invalidRedrive(text string) error {
	return jsonapi.Errorf(http.StatusBadRequest, "invalid_redrive", "%s", text)
}

// update converts a validated edit to a queue update.
func (e *edit) update() *compat.Update {
	u := &compat.Update{
		Values:      e.Values,
		Redrive:     e.resolved,
		SetsRedrive: e.Redrive.Given,
		KeepStored:  true,
		Verify:      e.checkKey,
	}
	if e.Key.Given {
		u.Key = new(valueOr(e.Key.Value, ""))
	}
	return u
}

// checkKey rejects setting a customer key on a queue whose policy has a wildcard principal. A queue that
// got both through the SQS API can still change its other settings.
func (e *edit) checkKey(q *engine.Queue) error {
	if !e.Key.Given || !compat.HasCustomerKey(q) {
		return nil
	}

	// The policy was validated when it was stored, and is only examined for a wildcard.
	const enforcePolicies = false
	if policy, _ := compat.CheckPolicy(compat.PolicyOf(q), enforcePolicies); policy.Wildcard {
		return invalidPolicy(textWildcard)
	}
	return nil
}

func seconds(d time.Duration) int { return int(d / time.Second) }

// duration converts optional seconds to a duration. It returns nil if seconds is nil.
func duration(seconds *int) *time.Duration {
	if seconds == nil {
		return nil
	}
	return new(time.Duration(*seconds) * time.Second)
}
