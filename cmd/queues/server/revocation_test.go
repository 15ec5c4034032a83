package server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

// A long poll gets no message after its caller has lost access, and leaves the message to other consumers.
func TestRevocationDuringLongPoll(t *testing.T) {
	t.Parallel()
	const (
		keys = `principals: [{name: ann, id: AIDAANN, account: "000000000000", role: admin, keys: [{id: AKIABENCH, secret: "` + benchSecret + `"}]}]`
		// Anonymous callers may send and count, so that the test can go on without the key.
		public = `{"Effect":"Allow","Principal":"*","Action":["sqs:SendMessage","sqs:GetQueueAttributes"],"Resource":"*"}`
		deny   = `{"Effect":"Deny","Principal":"*","Action":"sqs:ReceiveMessage","Resource":"*"}`
	)
	for name, test := range map[string]struct {
		keys, statements string
		delivered        bool
	}{
		"Unchanged":   {keys, public, true},
		"KeyDeleted":  {strings.Replace(keys, "AKIABENCH", "AKIAOTHER", 1), public, false},
		"OtherSecret": {strings.Replace(keys, "0123", "3210", 1), public, false},
		"OtherRole":   {strings.Replace(keys, "admin", "producer", 1), public, false},
		"QueuePolicy": {keys, public + "," + deny, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := onFreePorts(t)
			c.Keys = filepath.Join(t.TempDir(), "keys.yaml")
			c.Declare = "jobs"
			noErrors(t, saveText(c.Keys, keys))
			r := run(t, c)
			asAnn := func(action, members string) string {
				w := httptest.NewRecorder()
				r.gateway.ServeHTTP(w, signed(action, `{"QueueUrl":"jobs",`+members+`}`)())
				if w.Code != http.StatusOK {
					t.Errorf("%s: %d %s", action, w.Code, w.Body)
				}
				return w.Body.String()
			}
			setPolicy := func(statements string) {
				asAnn("SetQueueAttributes", fmt.Sprintf(`"Attributes":{"Policy":%q}`, `{"Version":"2012-10-17","Statement":[`+statements+`]}`))
			}
			setPolicy(public)
			received := make(chan string, 1)
			go func() { received <- asAnn("ReceiveMessage", `"WaitTimeSeconds":20`) }()
			r.waitOutput(t, "permission=sqs:ReceiveMessage")

			setPolicy(test.statements)
			noErrors(t, saveText(c.Keys, test.keys))
			noErrors(t, r.credentials.keys.Reload())
			r.want(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"confidential"}`, http.StatusOK, "")
			if got := <-received; strings.Contains(got, "confidential") != test.delivered {
				t.Errorf("the poll returned %s", got)
			}
			if !test.delivered {
				const count = `{"QueueUrl":"jobs","AttributeNames":["ApproximateNumberOfMessages"]}`
				r.want(t, "GetQueueAttributes", count, http.StatusOK, `"1"`)
			}
		})
	}
}
