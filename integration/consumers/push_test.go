//go:build external

package consumers

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	webhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"queues/engine/consumer/subscription"
	"queues/gateway/push/verify"
)

// startRecipe starts a guide's endpoint, so that what people copy is what is tested. jobs gets the jobs that begin with "/jobs/".
func (m *mapping) startRecipe(language, secret string, jobs chan<- string) (endpoint string) {
	m.t.Helper()
	pages := map[string]string{"python": "develop/push.md", "js": "reference/delivery.md"}
	interpreters := map[string]string{"python": "python3 -c", "js": "node --input-type=module -e"}
	command := strings.Fields("env PORT=0 PYTHONUTF8=1 QUEUES_SIGNING_SECRET=" + secret + " " + interpreters[language])

	lines := make(chan string, 1000)
	m.run("", lines, append(command, firstExample(m.t, pages[language], language))...)
	port, isListening := strings.CutPrefix(m.await(lines), "listening on ")
	if !isListening {
		m.t.Fatalf("the endpoint printed %q, want its port", port)
	}

	go func() {
		for {
			select {
			case line := <-lines:
				if job, isJob := strings.CutPrefix(line, "/jobs/"); isJob {
					jobs <- job
				}
			case <-m.t.Context().Done():
				return
			}
		}
	}()
	return "http://127.0.0.1:" + port
}

// firstExample returns the first code block in a language on a page of the manual.
func firstExample(t *testing.T, page, language string) string {
	t.Helper()
	for _, block := range codeBlocks(t, "cmd/queues/docs/"+page) {
		if block[1] == language {
			return block[2]
		}
	}
	t.Fatalf("%s has no example in %s", page, language)
	return ""
}

func TestPushRecipesKeepTheOrderOfAFIFOGroup(t *testing.T) {
	t.Parallel()
	for _, language := range []string{"python", "js"} {
		t.Run(language, func(t *testing.T) {
			m := startMapping(t, "q.fifo", "")
			secret := subscription.NewSecret().Value
			endpoint := m.startRecipe(language, secret, m.batches)
			m.send("/jobs/first", "/jobs/fail", "/jobs/last")

			path := "/" + m.native("GET", "?name=q.fifo", "").Queues[0].Slug + "/subscription"
			m.native("POST", path, `{"endpoint":"`+endpoint+`","batchTimeoutSeconds":0,"retryDelaySeconds":1,"signingSecret":"`+secret+`"}`)

			for _, job := range []string{"first", "fail", "fail", "last"} {
				m.wantBatch(job)
			}
			m.wantEnd(1)
		})
	}
}

func TestPushRecipes(t *testing.T) {
	t.Parallel()
	for _, language := range []string{"python", "js"} {
		t.Run(language, func(t *testing.T) {
			m := startMapping(t, "q", "") // its function has no worker, and so takes nothing
			secret := subscription.NewSecret().Value
			endpoint := m.startRecipe(language, secret, make(chan string, 1000))

			path := "/" + m.native("GET", "?name=q", "").Queues[0].Slug + "/subscription"
			m.native("POST", path, `{"endpoint":"`+endpoint+`","batchTimeoutSeconds":0,"retryDelaySeconds":1,"signingSecret":"`+secret+`"}`)
			m.native("POST", path+"/rotate-secret", `{}`) // the receiver's signature is now the second
			m.send("héllo ✓ <a&b>", "/jobs/fail", "/jobs/ok")
			m.wantEnd(1)

			m.native("POST", path+"/rotate-secret", `{"overlapSeconds":0}`)
			if got := m.native("POST", path+"/test", `{}`).Status; got != http.StatusUnauthorized {
				t.Errorf("a push with another secret got %d, want 401", got)
			}
			const empty = `{"messages":[]}`
			if fresh, old := postSigned(t, endpoint, secret, empty, 0), postSigned(t, endpoint, secret, empty, 6*time.Minute); fresh != 200 || old != 401 {
				t.Errorf("a fresh push got status %d and an old push %d, want 200 and 401", fresh, old)
			}
			largest := empty + strings.Repeat(" ", verify.DefaultMaxBytes-len(empty))
			if got := postSigned(t, endpoint, secret, largest, 0); got != http.StatusOK {
				t.Errorf("the largest push got %d, want 200", got)
			}
		})
	}
}

func postSigned(t *testing.T, endpoint, secret, body string, age time.Duration) (status int) {
	at := time.Now().Add(-age)
	hook, _ := webhooks.NewWebhook(secret)
	signature, _ := hook.Sign("id", at, []byte(body))
	r, _ := http.NewRequest(http.MethodPost, endpoint, strings.NewReader(body))
	r.Header = http.Header{"Webhook-Id": {"id"}, "Webhook-Timestamp": {strconv.FormatInt(at.Unix(), 10)}, "Webhook-Signature": {signature}}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	return answer.StatusCode
}

type nativeAnswer struct {
	Queues []struct{ Slug string }
	Status int
}

// native calls the Queues API.
func (m *mapping) native(method, path, body string) (out nativeAnswer) {
	m.t.Helper()
	r, _ := http.NewRequest(method, m.api+"/v1/projects/default/queues"+path, strings.NewReader(body))
	r.Header = http.Header{"Authorization": {"Bearer any"}, "Content-Type": {"application/json"}}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		m.t.Fatal(err)
	}
	defer answer.Body.Close()
	if err := json.NewDecoder(answer.Body).Decode(&out); err != nil || answer.StatusCode/100 != 2 {
		m.t.Fatalf("%s %s: %s, %v; want a 2xx status and JSON", method, path, answer.Status, err)
	}
	return out
}
