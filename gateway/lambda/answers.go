package lambda

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"unicode"

	"queues/compat/eventsource"
	"queues/engine"
	"queues/engine/consumer"
)

const errorTypeHeader = "Lambda-Runtime-Function-Error-Type"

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

// Answers says how the results of a function are read.
type Answers struct {
	ItemFailures ItemFailures
	// IgnoreOrder deletes every message not listed as failed, even after a failure in its FIFO
	// group. AWS does the same.
	IgnoreOrder bool
}

// resultOf converts a handler's response to a result.
func (a Answers) resultOf(body []byte, b consumer.Batch, log *slog.Logger) consumer.Result {
	failed, err := eventsource.Failures(body, b.Messages)
	switch {
	case a.ItemFailures == ItemFailuresOff && (err != nil || len(failed) > 0):
		log.Warn("a function listed batchItemFailures, and they are deleted because of item-failures=off")
		failed, err = nil, nil
	case a.ItemFailures == ItemFailuresOn && len(bytes.TrimSpace(body)) > 0 && json.Unmarshal(body, &struct{}{}) != nil:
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
	if a.IgnoreOrder {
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

// errorText puts the error of a function into one line.
func errorText(body []byte, h http.Header) string {
	var e struct{ ErrorType, ErrorMessage string }
	_ = json.Unmarshal(body, &e) // it has failed, whatever the body is
	text := cmp.Or(e.ErrorType, h.Get(errorTypeHeader), "the function failed")
	if e.ErrorMessage != "" {
		text += ": " + e.ErrorMessage
	}
	return brief(text)
}

func streamErrorText(trailer http.Header) string {
	body, _ := base64.StdEncoding.DecodeString(trailer.Get("Lambda-Runtime-Function-Error-Body")) // else the type will do
	return errorText(body, trailer)
}

// brief makes a worker's text short and safe for a log or a terminal.
func brief(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, fmt.Sprintf("%.200s", text))
}
