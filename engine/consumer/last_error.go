package consumer

import (
	"fmt"
	"log/slog"
	"strings"

	"queues/engine"
)

// The last errors of messages for which the target has no words.
const (
	askedRetry       = "the response asked to retry it"
	askedRetryBehind = "the response asked to retry an earlier message of its group, and so this one"
	askedDeadLetter  = "the response asked to make it a dead letter"
	refusedByFilter  = "the filter of its consumer refused it"
)

// LastError returns what the messages of a failed delivery keep of it: valid UTF-8 of at most
// [engine.MaxErrorBytes].
func (r *Result) LastError() string {
	text := failureText(r)
	if r.Answer != "" {
		text = fmt.Sprintf("HTTP %d: %s", r.Status, r.Answer)
	}
	return strings.ToValidUTF8(text[:min(len(text), engine.MaxErrorBytes)], "")
}

// errorOf says why a delivered message has failed. behind is true if an earlier one of its FIFO
// group has failed too: a handler then lists it without trying it.
func (s *settlement) errorOf(d *engine.Delivery, behind bool) string {
	switch {
	case s.result.Kind != Answered:
		return s.result.LastError()
	case s.result.Outcomes[d.ID].Action == DeadLetter:
		return askedDeadLetter
	case behind:
		return askedRetryBehind
	}
	return askedRetry
}

func (s *settlement) setError(d *engine.Delivery, text string) {
	s.lastErrors = append(s.lastErrors, engine.Edit{Sequence: d.Sequence, Op: engine.EditSetError, LastError: text})
}

// storeErrors comes before the messages are given up, since any receive may then make them dead
// letters. It tries once: a full disk must not hold up the retries.
func (s *settlement) storeErrors() {
	// Nobody looks into a hidden queue. A topic adds the error when it moves a message out.
	if len(s.lastErrors) == 0 || s.name.Hidden() {
		return
	}
	_, err := s.edit(s.registry.writing.ctx, s.lastErrors)
	fails := err != nil && !engine.HasCode(err, engine.QueueNotFound)
	failedBefore := s.losesErrors.Swap(fails)
	if fails && !failedBefore {
		s.log.Warn("the last errors of messages are not stored", slog.Any("error", err))
	}
}
