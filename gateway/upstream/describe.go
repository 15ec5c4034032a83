package upstream

import (
	"context"
	"encoding/json"
	"path"
	"strconv"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/upstream"
)

// Describe returns the settings, policy and approximate message counts of the upstream queue.
func (c *client) Describe(ctx context.Context) (upstream.Description, error) {
	var out struct{ Attributes map[string]string }
	if _, err := c.call(ctx, "GetQueueAttributes", 0, map[string]any{"AttributeNames": []string{"All"}}, &out); err != nil {
		return upstream.Description{}, err
	}

	given := out.Attributes
	var d upstream.Description
	number := func(name string) int64 {
		n, err := strconv.ParseInt(given[name], 10, 32)
		if err != nil || n < 0 {
			d.Omitted = append(d.Omitted, name)
			return 0
		}
		return n
	}
	boolean := func(name string) bool {
		on, err := strconv.ParseBool(given[name])
		if err != nil {
			d.Omitted = append(d.Omitted, name)
			return false
		}
		return on
	}
	duration := func(name string) time.Duration { return time.Duration(number(name)) * time.Second }

	if owner := path.Base(path.Dir(c.queueURL)); engine.IsAccount(owner) {
		d.Account = owner
	}
	d.Policy = given["Policy"]
	d.Counts = engine.Counts{
		Visible:  number("ApproximateNumberOfMessages"),
		InFlight: number("ApproximateNumberOfMessagesNotVisible"),
		Delayed:  number("ApproximateNumberOfMessagesDelayed"),
	}

	d.Queue.Name.Name = path.Base(c.queueURL)
	d.Queue.DedupPerGroup = given["DeduplicationScope"] == "messageGroup"
	if strings.HasSuffix(c.queueURL, ".fifo") {
		d.Queue.Kind = engine.FIFO
	}
	d.Queue.Settings = engine.Settings{
		Delay:             duration("DelaySeconds"),
		MaxMessageBytes:   int(number("MaximumMessageSize")),
		Retention:         duration("MessageRetentionPeriod"),
		ReceiveWait:       duration("ReceiveMessageWaitTimeSeconds"),
		VisibilityTimeout: duration("VisibilityTimeout"),
		ContentDedup:      boolean("ContentBasedDeduplication"),
		Redrive:           redriveOf(given["RedrivePolicy"]),
		Extra:             map[string]string{engine.ExtraKey: given[engine.ExtraKey]},
	}
	if isManaged, isGiven := given[engine.ExtraManagedKey]; isGiven {
		d.Queue.Extra[engine.ExtraManagedKey] = isManaged
	}
	return d, nil
}

// redriveOf parses a RedrivePolicy attribute. It returns nil if the text is empty or invalid.
func redriveOf(text string) *engine.Redrive {
	var policy struct {
		DeadLetterTargetArn string
		MaxReceiveCount     json.Number
	}
	if json.Unmarshal([]byte(text), &policy) != nil || policy.DeadLetterTargetArn == "" {
		return nil
	}
	arn := policy.DeadLetterTargetArn
	count, _ := strconv.Atoi(string(policy.MaxReceiveCount)) // a missing count becomes 0, which the migration check reports
	return &engine.Redrive{Target: engine.QueueName{Name: arn[strings.LastIndex(arn, ":")+1:]}, MaxReceives: count}
}

// CheckPermission checks that the credentials permit an action. It sends an invalid request that cannot have any
// effect, and treats a validation error as success.
func (c *client) CheckPermission(ctx context.Context, action upstream.Action) error {
	operation := string(action) + "Batch"
	in := map[string]any{"Entries": []any{}}
	if action == upstream.ActionReceive {
		operation = string(action)
		in = map[string]any{"MaxNumberOfMessages": -1, "VisibilityTimeout": -1, "WaitTimeSeconds": -1}
	}

	_, err := c.call(ctx, operation, 0, in, &struct{}{})
	if engine.HasCode(err, engine.UpstreamRejected) {
		return nil
	}
	return err
}
