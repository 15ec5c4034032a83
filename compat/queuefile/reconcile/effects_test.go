package reconcile

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func TestWatcherHoldsBackOnlyALongRetryDelay(t *testing.T) {
	t.Parallel()
	const text = `queues: {a: {attributes: {MessageRetentionPeriod: 1h}, consumer: {url: "https://example.com/%s", retryDelay: %s}}}`
	s := newServerWithPush(t)
	f := s.watch(fmt.Sprintf(text, "old", "1m"))

	f.text = fmt.Sprintf(text, "new", "2h")
	f.wantRefusal("expires before its retry")
	s.previewing().want(file(fmt.Sprintf(text, "new", "1m")), "none")
}

func TestWatcherHoldsBackADeadLetterQueueThatIsTooShort(t *testing.T) {
	t.Parallel()
	const text = "queues: {dead: , a: {attributes: {MessageRetentionPeriod: 14d}, %s}}"
	s := newServerWithPush(t)
	f := s.watch(fmt.Sprintf(text, ""))
	s.sendToA()
	s.node.Clock.Advance(5 * 24 * time.Hour)

	f.text = fmt.Sprintf(text, "redrive: {deadLetterQueue: dead, maxReceiveCount: 2}")
	f.wantRefusal("it is deleted if it fails")
	if got := s.queue(engine.ActionInspect).Redrive; got != nil {
		t.Errorf("the redrive policy is %+v, want none", got)
	}
}
