package eventsource

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"

	"queues/engine"
	"queues/engine/consumer"
)

// ItemFailures controls how batchItemFailures in a function's response is interpreted.
type ItemFailures uint8

const (
	// ItemFailuresAuto honors batchItemFailures if it is present, and treats any other response as a
	// success.
	ItemFailuresAuto ItemFailures = iota
	// ItemFailuresOn behaves like AWS with ReportBatchItemFailures enabled: a response that is not a JSON
	// object fails the batch.
	ItemFailuresOn
	// ItemFailuresOff behaves like AWS with ReportBatchItemFailures disabled: every response is a success.
	ItemFailuresOff
)

// ResponseOptions says how the responses of a function are read.
type ResponseOptions struct {
	ItemFailures ItemFailures
	// IgnoreOrder deletes every message not listed as failed, even after a failure in its FIFO
	// group. AWS does the same.
	IgnoreOrder bool
}

// Result interprets a function's response body and decides which messages of the batch are retried. An
// invalid response fails the whole batch. It logs a warning if the outcome may be surprising.
func (o ResponseOptions) Result(body []byte, b consumer.Batch, log *slog.Logger) consumer.Result {
	body = NormalizeResponse(body)

	// The error waits for the switch, because item-failures=off also ignores a malformed list.
	failed, err := Failures(body, b.Messages)
	reportsFailures := err != nil || len(failed) > 0
	switch {
	case o.ItemFailures == ItemFailuresOff && reportsFailures:
		log.Warn("a function listed batchItemFailures, and they are deleted because of item-failures=off")
		failed = nil
		err = nil
	case o.ItemFailures == ItemFailuresOn && len(body) > 0 && json.Unmarshal(body, &struct{}{}) != nil:
		err = errors.New("the response is not a JSON object, which item-failures=on requires")
	}
	if err != nil {
		return consumer.Result{Kind: consumer.Failed, Text: err.Error()}
	}

	r := consumer.Result{Kind: consumer.Answered}
	if len(failed) == 0 {
		return r
	}

	r.Text = fmt.Sprintf("%d of %d listed in batchItemFailures", len(failed), len(b.Messages))
	if !bytes.Contains(body, []byte(`"batchItemFailures"`)) {
		r.Text += ", but AWS would delete them because the key's capitalization is wrong"
		log.Warn("a function capitalized batchItemFailures incorrectly: the listed messages are retried, but AWS would delete them")
	}

	r.Outcomes = make(map[engine.MessageID]consumer.Outcome, len(failed))
	for _, id := range failed {
		r.Outcomes[id] = consumer.Outcome{Action: consumer.Retry}
	}

	following := afterFailures(b, r.Outcomes)
	if o.IgnoreOrder {
		for _, id := range following {
			r.Outcomes[id] = consumer.Outcome{Action: consumer.Ack}
		}
	} else if len(following) > 0 {
		log.Warn("messages that a function did not list as failed are redelivered, to keep the order of their group", slog.Int("messages", len(following)))
	}
	return r
}

// afterFailures returns the messages that did not fail themselves but follow a failed message in the same
// FIFO group.
func afterFailures(b consumer.Batch, failed map[engine.MessageID]consumer.Outcome) (following []engine.MessageID) {
	if b.Queue.Kind != engine.FIFO {
		return nil
	}

	groups := map[string]bool{}
	for _, m := range b.Messages {
		if _, listed := failed[m.ID]; listed {
			groups[m.Group] = true
		} else if groups[m.Group] {
			following = append(following, m.ID)
		}
	}
	return following
}
