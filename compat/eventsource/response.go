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

// ItemFailures says what batchItemFailures in a result mean.
type ItemFailures uint8

const (
	// ItemFailuresAuto obeys the list wherever there is one. Other results are a success.
	ItemFailuresAuto ItemFailures = iota
	// ItemFailuresOn is AWS with ReportBatchItemFailures: a result that is no JSON object
	// fails the batch.
	ItemFailuresOn
	// ItemFailuresOff is AWS without it: every result is a success.
	ItemFailuresOff
)

// ResponseOptions says how the responses of a function are read.
type ResponseOptions struct {
	ItemFailures ItemFailures
	// IgnoreOrder deletes every message not listed as failed, even after a failure in its FIFO
	// group. AWS does the same.
	IgnoreOrder bool
}

// Result converts a handler's response to a result.
func (o ResponseOptions) Result(body []byte, b consumer.Batch, log *slog.Logger) consumer.Result {
	failed, err := Failures(body, b.Messages)
	switch {
	case o.ItemFailures == ItemFailuresOff && (err != nil || len(failed) > 0):
		log.Warn("a function listed batchItemFailures, and they are deleted because of item-failures=off")
		failed, err = nil, nil
	case o.ItemFailures == ItemFailuresOn && len(bytes.TrimSpace(body)) > 0 && json.Unmarshal(body, &struct{}{}) != nil:
		err = errors.New("the answer is not a JSON object, which item-failures=on demands")
	}
	if err != nil {
		return consumer.Result{Kind: consumer.Failed, Text: err.Error()}
	}
	r := consumer.Result{Kind: consumer.Answered}
	if len(failed) == 0 {
		return r
	}
	r.Text = fmt.Sprintf("%d of %d listed in batchItemFailures", len(failed), len(b.Messages))
	r.Outcomes = make(map[engine.MessageID]consumer.Outcome, len(failed))
	for _, id := range failed {
		r.Outcomes[id] = consumer.Outcome{Action: consumer.Retry}
	}
	behind := behindFailures(b, r.Outcomes)
	if o.IgnoreOrder {
		for _, id := range behind {
			r.Outcomes[id] = consumer.Outcome{Action: consumer.Ack}
		}
	} else if len(behind) > 0 {
		log.Warn("messages that a function did not list as failed come again, to keep the order of their group", slog.Int("messages", len(behind)))
	}
	return r
}

// behindFailures returns the unlisted messages that follow a failed one of their FIFO group.
func behindFailures(b consumer.Batch, failed map[engine.MessageID]consumer.Outcome) (behind []engine.MessageID) {
	if b.Queue.Kind != engine.FIFO {
		return nil
	}
	groups := map[string]bool{}
	for _, m := range b.Messages {
		if _, listed := failed[m.ID]; listed {
			groups[m.Group] = true
		} else if groups[m.Group] {
			behind = append(behind, m.ID)
		}
	}
	return behind
}
