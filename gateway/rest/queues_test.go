package rest

import (
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

// redriveTo returns the field that makes a queue the dead-letter queue after one receive.
func redriveTo(q string) string {
	return `"redrive":{"deadLetterQueue":"` + path.Base(q) + `","maxReceiveCount":1}`
}

func manyFields(n int, value string) string {
	fields := make([]string, n)
	for i := range fields {
		fields[i] = fmt.Sprintf(`"k%d":%q`, i, value)
	}
	return "{" + strings.Join(fields, ",") + "}"
}

// grant opens a queue as another API would.
func (e *env) grant(action engine.Action, name string) engine.Grant {
	e.t.Helper()
	g, err := e.engine.Open(e.t.Context(), engine.Principal{}, action, engine.QueueName{Namespace: engine.Namespace{Account: account, Region: "us-east-1"}, Name: name})
	if err != nil {
		e.t.Fatal(err)
	}
	return g
}

func (e *env) setExtra(name, key, value string) {
	e.grant(engine.ActionConfigure, name).Update(e.t.Context(), false, func(q *engine.Queue) error {
		q.Extra = map[string]string{key: value}
		return nil
	})
}

func TestSettingsHaveRanges(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q"}`)
	for field, ends := range map[string][2]int{
		"visibilityTimeoutSeconds": {0, 43200},
		"retentionSeconds":         {60, 1209600},
		"delaySeconds":             {0, 900},
		"receiveWaitSeconds":       {0, 20},
		"maxMessageBytes":          {1024, 1 << 20},
	} {
		for i, n := range ends {
			e.call("PATCH", q, fmt.Sprintf(`{%q:%d}`, field, n)).want(200, field, n)
			e.call("PATCH", q, fmt.Sprintf(`{%q:%d}`, field, n+2*i-1)).wantError(400, "invalid_request")
		}
	}
	e.call("PATCH", q, `{"receiveWaitSeconds":21}`).wantError(400, "invalid_request", "error.message", "receiveWaitSeconds must be from 0 to 20.")
	e.call("GET", q, "").want(200, "delaySeconds", 900, "receiveWaitSeconds", 20)
}

func TestCreateRejectsInvalidQueues(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	fifo := e.create(`{"name":"f","type":"fifo"}`)
	far := e.call("POST", project+"?region=eu-west-1", `{"name":"far"}`).get("id")
	for body, code := range map[string]string{
		``:                                      "invalid_request",
		`{"name":"q.fifo","type":"fifo"}`:       "invalid_request",
		`{"name":"q","type":"lifo"}`:            "invalid_request",
		`{"name":"q","tags":{"aws:a":""}}`:      "invalid_request",
		`{"name":"q","contentBasedDedup":true}`: "unsupported_for_queue_type",
		`{"name":"q","redrive":{"target":"x"}}`: "unknown_field",
		`{"name":"q","redrive":{}}`:             "invalid_redrive",

		`{"name":"q",` + redriveTo(fifo) + `}`:                     "invalid_redrive",
		`{"name":"q",` + redriveTo(far) + `}`:                      "invalid_redrive",
		`{"name":"q","tags":` + manyFields(51, "") + `}`:           "too_many_tags",
		`{"type":"fifo","name":"` + strings.Repeat("n", 76) + `"}`: "invalid_request",
	} {
		e.call("POST", project, body).wantError(400, code)
	}

	e.call("POST", project, `{"name":"f"}`).wantError(409, "queue_name_taken")
	e.call("GET", project, "").want(200, "queues.*.name", "[f]")
	e.call("GET", project+"/"+far, "").want(200, "name", "far")
	e.call("GET", "/v1/projects/111111111111/queues/"+far, "").wantError(404, "queue_not_found")
}

func TestCooldownsAndTheLimitOfQueues(t *testing.T) {
	t.Parallel()
	e := setup{engine: engine.Options{NameCooldown: time.Minute, PurgeCooldown: time.Minute}, limits: Limits{MaxQueues: 1}}.start(t)
	q := e.create(`{"name":"q"}`)
	e.call("POST", project, `{"name":"r"}`).wantError(409, "queue_limit_exceeded")
	e.call("POST", q+"/purge", `{"dryRun":true}`).wantError(400, "unknown_field")
	e.call("POST", q+"/purge", "").want(200)
	e.clock.Advance(20500 * time.Millisecond)
	e.call("POST", q+"/purge", "").wantError(429, "purge_too_soon").wantHeader("Retry-After", "40")

	e.call("DELETE", q, `{"dryRun":true}`).wantError(400, "unknown_field")
	e.call("DELETE", q, "").want(204)
	e.call("POST", project, `{"name":"q"}`).wantError(409, "queue_deleted_recently").wantHeader("Retry-After", "60")
	e.clock.Advance(time.Minute)
	e.create(`{"name":"q"}`)
	e.call("DELETE", q, "").wantError(404, "queue_not_found")
}

func TestListPages(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	for _, body := range []string{`"a"`, `"ab","type":"fifo"`, `"b"`, `"c","type":"fifo"`, `"d"`} {
		e.create(`{"name":` + body + `}`)
	}

	for query, want := range map[string]string{
		"limit=2":              "[a ab][b c][d]",
		"limit=1&type=fifo":    "[ab][c]",
		"prefix=a&limit=2":     "[a ab]",
		"prefix=ab.":           "[]",
		"name=a":               "[a]",
		"name=c":               "[c]",
		"name=c&type=standard": "[]",
		"name=":                "[]",
		"region=eu-west-1":     "[]",
	} {
		got := ""
		for cursor := ""; cursor != "<nil>"; {
			a := e.call("GET", project+"?"+query+"&cursor="+cursor, "").want(200)
			got += a.get("queues.*.name")
			cursor = a.get("nextCursor")
		}
		if got != want {
			t.Errorf("%s lists %s, want %s", query, got, want)
		}
	}

	e.call("GET", project, "").want(200, "queues.0.counts", nil)
	e.call("GET", project+"?include=counts", "").want(200, "queues.0.counts.visible", 0)
	for _, query := range strings.Fields("limit=0 limit=1001 limit=x cursor=! cursor=AAAA type=x include=x prefx=a name=a&name=b region=X %zz") {
		e.call("GET", project+"?"+query, "").wantError(400, "invalid_request")
	}
}

func TestLargeTagsShortenAPage(t *testing.T) {
	t.Parallel()
	large := &engine.Queue{Tags: map[string]string{"k": strings.Repeat("v", maxPageTagBytes/2)}}
	if page := limitTagBytes(engine.ListQueuesResult{Queues: []*engine.Queue{large, large, large}}); len(page.Queues) != 2 || !page.More {
		t.Errorf("limitTagBytes() = %d queues, More: %t; want 2, true", len(page.Queues), page.More)
	}
}

func TestCountsAreCapped(t *testing.T) {
	t.Parallel()
	for n, truncated := range map[int64]bool{100_000: false, 100_001: true} {
		if got := *countsOf(engine.Counts{Visible: 1, Delayed: n}, time.Now()); got != (counts{Visible: 1, Delayed: 100_000, Truncated: truncated}) {
			t.Errorf("countsOf(%d delayed) = %+v, want Visible 1, Delayed 100000 and Truncated %t", n, got, truncated)
		}
	}
}

func TestDeadLetterQueueInUse(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	dead := e.create(`{"name":"dead"}`)
	q := e.create(`{"name":"q",` + redriveTo(dead) + `}`)
	e.call("PATCH", q, `{`+redriveTo(q)+`}`).wantError(400, "invalid_redrive")
	e.call("PATCH", q, `{"delaySeconds":1}`).want(200, "redrive.deadLetterQueue", path.Base(dead))
	e.call("DELETE", dead, "").wantError(409, "queue_in_use", "error.details.sources.0", path.Base(q))

	e.grant(engine.ActionDelete, "dead").Delete(t.Context())
	e.call("GET", q, "").want(200, "redrive.deadLetterQueue", nil, "redrive.maxReceiveCount", 1)
	dead = e.create(`{"name":"dead"}`)
	e.call("PATCH", q, `{"redrive":null}`).want(200, "redrive", nil)
	e.call("DELETE", dead, "").want(204)
}

func TestInvalidTagsAndPoliciesAreRejected(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q","tags":` + manyFields(50, "v") + `}`)
	e.call("PUT", q+"/tags", `{"tags":{"k0":"w","more":""}}`).wantError(400, "too_many_tags")
	e.call("DELETE", q+"/tags", "").wantError(400, "invalid_request")
	e.call("DELETE", q+"/tags?key=k1&key=k2", "").want(200, "tags.k0", "v", "tags.k2", nil)

	const open = `{"Statement":{"Effect":"Allow","Principal":{"AWS":["\u002a"]},"Action":"queue:Send"}}`
	e.call("PUT", q+"/policy", open).want(200)
	e.call("PATCH", q, `{"encryptionKey":"alias/mine"}`).wantError(400, "invalid_policy")
	e.call("PATCH", q, `{"encryptionKey":""}`).wantError(400, "invalid_request")
	e.call("PATCH", q, `{"encryptionKey":"arn:aws:kms:us-east-1:000000000000:alias/aws/sqs"}`).want(200, "encryption", nil)
	e.setExtra("q", "KmsMasterKeyId", "alias/mine")
	e.call("PATCH", q, `{"delaySeconds":1}`).want(200, "encryptionKey", "alias/mine")
	for _, wrong := range []string{"", "{}", "[", open} {
		e.call("PUT", q+"/policy", wrong).wantError(400, "invalid_policy")
	}
	e.call("PUT", q+"/policy", strings.Replace(open, "Allow", "Deny", 1)).want(200)
}

func TestOpenAPIFollowsTheSettings(t *testing.T) {
	t.Parallel()
	contract.CheckQueueSettings(t, "QueueInput", "QueueChange", "Queue")
	contract.CheckSubscriptionSettings(t, "SubscriptionChange", "Subscription")
}
