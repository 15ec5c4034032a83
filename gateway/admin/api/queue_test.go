package api_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/compat"
	"queues/engine"
)

func TestCreateQueue(t *testing.T) {
	t.Parallel()
	e := setup{engine: engine.Options{MaxQueues: 2}}.start(t)
	e.do("POST", "/api/queues", `{"name":"q"}`).wantStatus(201).wantFields("type", "standard", "settings.retentionSeconds", 345600, "url", "http://localhost:9324/000000000000/q")
	e.do("POST", "/api/queues", `{"name":"q"}`).wantError(409, "queue_name_taken")
	e.do("POST", "/api/queues", `{"name":"q","settings":{"delaySeconds":1}}`).wantError(409, "queue_name_taken")
	e.do("POST", "/api/queues", `{"name":"a","fifo":true}`).wantError(400, "unknown_field")
	for _, body := range []string{``, `{}`, `{"name":"a b"}`, `{"name":"a","settings":{"delaySeconds":901}}`} {
		e.do("POST", "/api/queues", body).wantError(400, "invalid_request")
	}
	e.do("POST", "/api/queues", strings.Repeat(" ", 7<<20+1)).wantError(413, "too_large")

	e.do("POST", "/api/queues?in=eu-west-1,111111111111", `{"name":"q.fifo","settings":{"contentBasedDedup":true},"tags":{"team":"a"}}`).wantStatus(201).
		wantFields("type", "fifo", "settings.contentBasedDedup", true, "tags.team", "a", "arn", "arn:aws:sqs:eu-west-1:111111111111:q.fifo")
	e.do("POST", "/api/queues", `{"name":"third"}`).wantError(409, "queue_limit_exceeded")
	e.do("GET", "/api/queues/q.fifo", nil).wantError(404, "queue_not_found")
	e.get("/api/server").wantFields("version", "1.2.3", "now", "2026-03-04T03:00:00.000Z", "endpoint", "http://localhost:9324", "keys", false,
		"namespaces.*.region", "[us-east-1 eu-west-1]", "namespaces.*.queues", "[1 1]", "can.delete", true, "can.hint", nil)
}

func TestOpenAPIFollowsTheSettings(t *testing.T) {
	t.Parallel()
	contract.CheckQueueSettings(t, "Settings")
	contract.CheckSubscriptionSettings(t, "SubscriptionChange")
}

func TestUpdateAfterItsDryRun(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.create("dlq")
	e.send("q", "old")
	e.advance(time.Hour)
	const update = `{"dryRun":%t,"accept":["retentionSeconds","maxMessageBytes"],"paused":true,"tags":{"team":"a"},"settings":{"retentionSeconds":60,"visibilityTimeoutSeconds":5,"delaySeconds":0,
		"receiveWaitSeconds":2,"maxMessageBytes":1024,"redrive":{"deadLetterQueue":"dlq","maxReceiveCount":5}}}`

	before := e.get("/api/queues/q").Body.String()
	dry := e.do("PATCH", "/api/queues/q", fmt.Sprintf(update, true)).wantStatus(200).wantFields(
		"effects.*.field", "[retentionSeconds visibilityTimeoutSeconds receiveWaitSeconds maxMessageBytes redrive paused tags]", "effects.0.warning", true,
		"effects.0.text", "Messages are kept for 1 min instead of 4 days. Older ones are deleted at once, and the oldest has been here for 1 h.")
	if got := e.get("/api/queues/q").Body.String(); got != before || e.log.String() != "" {
		t.Errorf("after a dry run, the queue is %s and the log %q; want %s and an empty log", got, e.log, before)
	}

	e.do("PATCH", "/api/queues/q", fmt.Sprintf(update, false)).wantStatus(200).wantFields("effects", dry.at("effects"), "queue.tags.team", "a", "queue.settings",
		"map[contentBasedDedup:false delaySeconds:0 maxMessageBytes:1024 receiveWaitSeconds:2 "+
			"redrive:map[deadLetterQueue:dlq maxReceiveCount:5] retentionSeconds:60 visibilityTimeoutSeconds:5]")
	e.send("q", "new")
	if got := e.receive("q", 2); len(got) != 0 {
		t.Errorf("received %d messages from a paused queue, want 0", len(got))
	}

	e.do("PATCH", "/api/queues/q", `{"paused":false,"tags":{"team":null},"settings":{"redrive":{"deadLetterQueue":"dlq","maxReceiveCount":2}}}`).wantStatus(200).
		wantFields("queue.tags", "map[]", "queue.deadLetters.queue", "dlq", "queue.deadLetters.maxReceiveCount", 2)
	if got := e.receive("q", 2); len(got) != 1 || got[0].Body != "new" {
		t.Errorf("received %v after the resume, want only the new message", got)
	}
}

// Without an effect, "queues update" would change a setting and then print "Nothing to change".
func TestEverySettingHasAnEffect(t *testing.T) {
	t.Parallel()
	for _, setting := range compat.Settings {
		if setting.JSONName == "" {
			continue // attributeEffects needs no entry for each attribute
		}

		t.Run(setting.JSONName, func(t *testing.T) {
			queue := "q"
			if setting.FIFOOnly {
				queue = "q.fifo"
			}
			e := newEnv(t)
			e.create(queue)
			update := func(value any) response {
				body := fmt.Sprintf(`{"settings":{%q:%v},"accept":[%[1]q]}`, setting.JSONName, value)
				return e.do("PATCH", "/api/queues/"+queue, body).wantStatus(200)
			}

			var low, high any = setting.Range.Min, setting.Range.Min + 1
			if setting.Unit == compat.Boolean {
				low, high = false, true
			}
			update(low)

			want := "[" + setting.JSONName + "]"
			for _, value := range []any{high, low} {
				if got := update(value).at("effects.*.field"); got != want {
					t.Errorf("a change to %v has the effects %s, want %s. Describe the setting in compat/effects/settings.go.", value, got, want)
				}
			}
		})
	}
}

func TestInvalidUpdateChangesNothing(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.create("q.fifo")
	tooMany := `"tags":{"a":""`
	for i := range 50 {
		tooMany += fmt.Sprintf(`,"%d":""`, i)
	}

	for _, wrong := range []struct {
		part string
		code string
		text string
	}{
		{`"settings":{"retentionSeconds":59}`, "invalid_request", "The retention period must be from 1 min to 14 days."},
		{`"settings":{"contentBasedDedup":true}`, "unsupported_for_queue_type", "FIFO"},
		{`"settings":{"redrive":{"deadLetterQueue":"q","maxReceiveCount":0}}`, "invalid_request", "maximum receive count"},
		{`"settings":{"redrive":{"maxReceiveCount":3}}`, "invalid_request", "has no dead-letter queue"},
		{`"settings":{"redrive":{"deadLetterQueue":"none","maxReceiveCount":3}}`, "invalid_redrive", "does not exist"},
		{`"settings":{"redrive":{"deadLetterQueue":"q.fifo","maxReceiveCount":3}}`, "invalid_redrive", "FIFO"},
		{`"tags":{"":"a"}`, "invalid_request", "Tag keys"},
		{tooMany + "}", "invalid_request", "tags"},
	} {
		for _, dry := range []bool{true, false} {
			body := fmt.Sprintf(`{"paused":true,"dryRun":%t,%s}`, dry, wrong.part)
			e.do("PATCH", "/api/queues/q", body).wantError(400, wrong.code).wantText(wrong.text)
		}
	}

	e.get("/api/queues/q").wantFields("paused", false, "tags", "map[]")
}

func TestPurgeAndDeleteRequireConfirmation(t *testing.T) {
	t.Parallel()
	e := setup{engine: engine.Options{PurgeCooldown: time.Minute}}.start(t)
	e.create("q")
	e.send("q", "m")
	e.do("POST", "/api/queues/q/purge", `{}`).wantError(400, "not_confirmed")
	e.do("POST", "/api/queues/q/purge", `{"confirm":"Q"}`).wantError(400, "not_confirmed")
	e.do("DELETE", "/api/queues/q", nil).wantError(400, "not_confirmed")
	e.do("DELETE", "/api/queues/q?confirm=q", `{"dryRun":true}`).wantError(400, "unknown_field")
	e.get("/api/queues/q").wantFields("visible", 1)

	e.do("POST", "/api/queues/q/purge", `{"confirm":"q"}`).wantError(409, "not_accepted")
	e.do("POST", "/api/queues/q/purge", `{"confirm":"q","accept":["messages"]}`).wantStatus(200).wantFields("queue.visible", 0)
	e.do("POST", "/api/queues/q/purge", `{"confirm":"q","dryRun":true}`).wantError(429, "purge_too_soon")
	e.do("POST", "/api/queues/q/purge", `{"confirm":"q"}`).wantError(429, "purge_too_soon")

	e.do("DELETE", "/api/queues/q?confirm=q", nil).wantStatus(204)
	e.do("DELETE", "/api/queues/q?confirm=q", nil).wantError(404, "queue_not_found")
	e.create("q")
	e.get("/api/queues/q").wantFields("sent", 0) // nothing of the old queue
}

func TestChangesAreAudited(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("sqs:*")
	e.create("q")
	e.get("/api/queues/q")
	e.do("PATCH", "/api/queues/q", `{"settings":{"delaySeconds":5}}`).wantStatus(200)
	const want = `action=updateQueue protocol=admin queue=q region=us-east-1 account=000000000000 principal=arn:aws:iam::000000000000:user/jordan ` +
		`remote=127.0.0.1 status=200 detail="Messages are delayed for 5 s instead of 0 s."`
	if got := e.log.Take(); !strings.Contains(got, want) || strings.Count(got, "\n") != 1 {
		t.Errorf("got %s\nwant one line with %s", got, want)
	}
}

// failingStatsStore fails every call to Stats.
type failingStatsStore struct{ engine.Store }

func (failingStatsStore) Stats(context.Context, engine.StatsParams) (engine.StatsResult, error) {
	return engine.StatsResult{}, errors.New("page 7 is torn")
}

func TestFailureOfTheStoreIsLoggedAndNotShown(t *testing.T) {
	t.Parallel()
	e := setup{store: func(s engine.Store, _ engine.Clock, _ *engine.Wakeups) engine.Store { return failingStatsStore{s} }}.start(t)
	e.do("GET", "/api/queues", nil).wantError(500, "internal").wantFields("error.message", "An internal error occurred. Search the server's log for this request ID to find the cause.")
	e.do("POST", "/api/queues", `{"name":"q"}`).wantError(503, "done_not_shown")
	if got := e.log.String(); strings.Count(got, "page 7 is torn") != 2 || !strings.Contains(got, "action=createQueue protocol=admin queue=q") {
		t.Errorf("the log is %q, want the cause twice and a line for createQueue", got)
	}
}

func TestExpiryFollowsAnEarlierRetentionPeriod(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	old := pathOf("q", e.send("q", "old")[0].Sequence)
	e.advance(time.Hour)
	e.must(e.open("q", engine.ActionConfigure).KeepingStored().Update(t.Context(), engine.SetModified, func(q *engine.Queue) error {
		q.Retention = 2 * time.Minute
		return nil
	}))

	e.advance(time.Second)
	later := pathOf("q", e.send("q", "later")[0].Sequence)
	e.advance(time.Hour)

	const fourDaysAfterTheFirstSend = "2026-03-08T03:00:00.000Z"
	e.get(old).wantFields("expiresAt", fourDaysAfterTheFirstSend)
	e.get(later).wantFields("expiresAt", fourDaysAfterTheFirstSend)
	e.get("/api/queues/q").wantFields("firstExpires", fourDaysAfterTheFirstSend)
	if page := e.get("/api/queues/q").Body.String(); strings.Contains(page, `"expiring"`) {
		t.Errorf("the queue has the notice expiring, although nothing expires for days: %s", page)
	}

	// The commands ask for --force if an effect has a warning.
	const update = `{"dryRun":true,"settings":{"retentionSeconds":%d}}`
	e.do("PATCH", "/api/queues/q", fmt.Sprintf(update, 60)).wantFields("effects.0.warning", true)
	e.do("PATCH", "/api/queues/q", fmt.Sprintf(update, 120)).wantFields("effects", []any{})
	e.do("PATCH", "/api/queues/q", fmt.Sprintf(update, 300)).wantFields("effects.0.warning", nil,
		"effects.0.text", "Messages are kept for 5 min instead of 2 min. Messages from before the last reduction are still kept for 4 days.")
}
