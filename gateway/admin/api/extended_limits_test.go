package api_test

import (
	"testing"
	"time"
)

func TestExtendedLimits(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q.fifo")
	patch := func(body string) response { return e.do("PATCH", "/api/queues/q.fifo", body) }
	e.get("/api/queues/q.fifo").wantFields("extendedLimits", nil)
	patch(`{"tags":{"queues:max-size":"big"},"dryRun":true}`).wantStatus(400)
	patch(`{"accept":["maxMessageBytes"],"settings":{"delaySeconds":7200},"tags":{"queues:max-delay":"2h","queues:max-size":"2KiB","queues:dedup-window":"1m"}}`).
		wantFields("queue.extendedLimits.maxDelaySeconds", 7200, "queue.extendedLimits.maxSize", 2048, "queue.extendedLimits.dedupWindowSeconds", 60,
			"effects.1.text", "A new message may have 2,048 bytes instead of 1.04 M. A larger message is rejected.")
	patch(`{"settings":{"maxMessageBytes":1024}}`).
		wantFields("effects.0.text", "The maximum message size stays at 2,048 bytes, because the tag queues:max-size overrides this setting.")
}

func TestLongDelayCausesNoNotice(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:max-delay":"2d"}}`).wantStatus(200)
	e.do("POST", "/api/queues/q/messages", `{"messages":[{"body":"late","delaySeconds":172800},{"body":"now"}]}`).wantStatus(200)
	e.consume("q", 1)
	e.advance(time.Hour)
	e.send("q", "just sent")
	e.get("/api/queues/q").wantFields("visible", 1, "notice", nil)
	e.do("PATCH", "/api/queues/q", `{"settings":{"retentionSeconds":86400},"dryRun":true}`).wantFields("effects.0.warning", true)
}
