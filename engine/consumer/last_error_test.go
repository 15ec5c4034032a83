package consumer_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

func TestDeadLettersKeepLastError(t *testing.T) {
	const asked = "the response asked to "
	push := consumer.Settings{}
	function := consumer.Settings{PlainRetries: true, RetryAfterVisibility: true}
	answer := always(consumer.Result{Kind: consumer.Failed, Status: 500, Text: "it broke", ResponseBody: "x" + strings.Repeat("é", 600)})
	for name, test := range map[string]struct {
		kind     engine.Kind
		settings consumer.Settings
		handler  handler
		want     []string
	}{
		"MovedByTheConsumer": {engine.Standard, push, byBody{"a1": retry, "b1": {Action: consumer.DeadLetter}}.answer, []string{
			"b1 " + asked + "make it a dead letter", "a1 " + asked + "retry it",
		}},
		"MovedByAReceive": {engine.FIFO, function, fail, []string{"a1 it broke", "a2 it broke", "b1 it broke"}},
		"OnlyTheFirstOfAGroup": {engine.FIFO, function, byBody{"a1": retry, "a2": retry}.answer, []string{
			"a1 " + asked + "retry it", "a2 " + asked + "retry it along with an earlier message of its group",
		}},
		"Filtered": {engine.Standard, consumer.Settings{
			Filter:   func(_ context.Context, d *engine.Delivery) (bool, error) { return d.Body != "a2", nil },
			Filtered: consumer.FilteredDeadLetter,
		}, accept, []string{"a2 the consumer's filter rejected it"}},
		"LongAnswer": {engine.Standard, consumer.Settings{
			Filter: func(_ context.Context, d *engine.Delivery) (bool, error) { return d.Body == "a1", nil },
		}, answer, []string{"a1 HTTP 500: x" + strings.Repeat("é", 506)}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{kind: test.kind, maxReceives: 2}, func(r *rig) {
				r.send("a1", "a2", "b1")
				r.consume(test.settings, test.handler)
				advance(3 * time.Minute)
				r.wantEqual("the dead letters", r.lastErrors("dead"), test.want)
			})
		})
	}
}

func TestOnlyACountedFailureIsALastError(t *testing.T) {
	run(t, setup{kind: engine.FIFO}, func(r *rig) {
		r.send("a1", "a2")
		e := r.consume(consumer.Settings{}, refuse)
		advance(time.Millisecond)
		r.wantEqual("the messages", r.lastErrors("q"), []string{"a1 ", "a2 "})
		e.answer(fail)
		advance(10 * time.Second)
		r.wantEqual("the messages", r.lastErrors("q"), []string{"a1 it broke", "a2 "})
	})
}

func TestALastErrorIsWrittenOnceAndBlocksNoRetry(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		r.send("a")
		r.store.noEdits.Store(true)
		r.consume(consumer.Settings{PlainRetries: true}, byBody{"a": {Action: consumer.Retry, Delay: new(time.Second)}}.answer)
		advance(2500 * time.Millisecond)
		r.wantEqual("the receives", r.peek("q")[0].Receives, 3)

		r.store.noEdits.Store(false)
		advance(3 * time.Second)
		r.wantEqual("the messages", r.lastErrors("q"), []string{"a the response asked to retry it"})
		r.wantEqual("the receives", r.peek("q")[0].Receives, 6)
		r.wantEqual("three edits that failed, and one more", r.store.edits.Load(), int64(4))
	})
}

func (r *rig) lastErrors(queue string) (all []string) {
	for _, m := range r.peek(queue) {
		all = append(all, m.Body+" "+m.LastError)
	}
	return all
}
