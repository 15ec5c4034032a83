//go:build external

package consumers

import (
	"encoding/json"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	webhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"queues/engine/consumer/subscription"
	"queues/gateway/push/verify"
)

// The receivers are taken from the guide, so what people copy is what is tested.
func TestPushRecipes(t *testing.T) {
	t.Parallel()
	pages := map[string]string{"python": "develop/push.md", "js": "reference/delivery.md"}
	for language, interpreter := range map[string]string{"python": "python3 -c", "js": "node --input-type=module -e"} {
		t.Run(language, func(t *testing.T) {
			guide, err := os.ReadFile("../../cmd/queues/docs/" + pages[language])
			if err != nil {
				t.Fatal(err)
			}

			_, recipe, _ := strings.Cut(string(guide), "```"+language+"\n")
			recipe, _, _ = strings.Cut(recipe, "```")
			m := startMapping(t, "q", "") // its function has no worker, and so takes nothing
			secret := subscription.NewSecret().Value
			ports := make(chan string, 1)
			m.run("listening on ", ports, append(strings.Fields("env PORT=0 PYTHONUTF8=1 QUEUES_SIGNING_SECRET="+secret+" "+interpreter), recipe)...)
			endpoint := "http://127.0.0.1:" + m.await(ports)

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
