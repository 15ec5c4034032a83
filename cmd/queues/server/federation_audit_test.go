package server

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/gateway/openid/openidtest"
)

func TestFederationIsAudited(t *testing.T) {
	t.Parallel()
	f := newFederated(t)
	var log *auditLines
	f.running, log = runAudited(t, f.settings)

	keys := f.assume(t, "worker", "pod")
	_, err := sqs.NewFromConfig(f.sdk(keys)).CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new("jobs")})
	noErrors(t, err)
	f.postSTS(t, url.Values{"RoleArn": {rolePrefix + "none"}})

	origin := "http://" + f.AdminAddr()
	resp, body := f.Send(t, "POST", origin+"/api/session/start", `{"issuer":"company"}`, "Origin", origin)
	var started struct{ URL string }
	noErrors(t, json.Unmarshal([]byte(body), &started))
	cookie, _, _ := strings.Cut(resp.Header.Get("Set-Cookie"), "; ")
	code, state := f.provider.Authorize(started.URL, openidtest.Claims{"sub": "u-1", "groups": "sre"})
	callback := fmt.Sprintf(`{"issuer":"company","code":%q,"state":%q}`, code, state)
	f.Send(t, "POST", origin+"/api/session/finish", callback, "Origin", origin, "Cookie", cookie)
	f.Send(t, "POST", origin+"/api/session/finish", callback, "Origin", origin)

	f.write(t, "keys.yaml", strings.NewReplacer("ISSUER", f.provider.URL, "group: sre", "group: sales").Replace(trustingKeys))
	noErrors(t, f.credentials.keys.Reload(), f.End(t))

	pod := `"subject":"` + podSubject + `","key_id":"` + keys.AccessKeyID + `"`
	log.want(t, `"action":"AssumeRoleWithWebIdentity"`, pod, `"result":"ok"`)
	log.want(t, `"action":"AssumeRoleWithWebIdentity"`, `"result":"denied"`, podSubject)
	log.want(t, `"event":"created","queue":"jobs"`, pod)
	log.want(t, `"action":"signIn"`, `"subject":"u-1"`, `"result":"ok"`)
	log.want(t, `"action":"signIn"`, `"result":"denied"`)
	log.want(t, `"setting":"trust"`, "sre", "sales")
	log.wantNone(t, keys.SessionToken, keys.SecretAccessKey, code, "eyJ")
}
