package server_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// tokenOf returns the token that requireKeys gives to a caller.
func tokenOf(caller principal) string {
	id := ("TOKN" + strings.ToUpper(caller.name) + strings.Repeat("A", 16))[:20]
	return id + "_" + strings.Repeat("s", 43)
}

func writeTempFile(t *testing.T, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// requireKeys gives each caller an access key and a token. The client then acts as the first caller.
func (c *dualClient) requireKeys(t *testing.T, callers ...principal) {
	t.Helper()
	const heading = "principals:\n"
	keys := []byte(heading)
	for _, caller := range callers {
		token := tokenOf(caller)
		keys = append(keys, strings.TrimPrefix(keysFile([]principal{caller}), heading)...)
		keys = fmt.Appendf(keys, "    tokens: [{id: %s, sha256: '%x'}]\n", token[:20], sha256.Sum256([]byte(token)))
	}

	c.config.Keys = writeTempFile(t, keys)
	c.config.Account = homeAccount
	c.token = tokenOf(callers[0])
}

// setPolicy gives the queue a policy of one statement.
func (q dualQueue) setPolicy(t *testing.T, effect, principal string, actions ...string) {
	t.Helper()
	statement := args{
		"Effect":    effect,
		"Principal": args{"AWS": principal},
		"Action":    actions,
		"Resource":  q.arn,
	}
	q.call(t, "PUT", "/policy", args{"Version": "2012-10-17", "Statement": list{statement}}).wantOK(t)
}

// callSQSAs calls an SQS action with the caller's access key.
func (c *dualClient) callSQSAs(t *testing.T, caller principal, action string, in args) *reply {
	t.Helper()
	e := c.env(t)
	srv := &authServer{testServer: e.testServer}

	resp, err := e.http.Do(srv.sign(t, wireJSON, caller, time.Now(), action, in))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	return readReply(t, resp)
}

// wantCanSend checks through both APIs whether the caller may send to the queue.
func (q dualQueue) wantCanSend(t *testing.T, caller principal, allowed bool) {
	t.Helper()
	c := *q.client
	c.token = tokenOf(caller)

	path := "/v1/projects/" + homeAccount + "/queues/" + q.id + "/messages"
	native := c.call(t, "POST", path, args{"messages": list{args{"body": "a"}}})
	if (native.status == http.StatusOK) != allowed {
		t.Errorf("a send by %s returned %s over the Queues API, want allowed: %t", caller.name, native.outcome, allowed)
	}

	sqs := c.callSQSAs(t, caller, "SendMessage", args{"QueueUrl": q.url, "MessageBody": "a"})
	if (sqs.Status == http.StatusOK) != allowed {
		t.Errorf("a send by %s returned %d %s over SQS, want allowed: %t", caller.name, sqs.Status, sqs.Code, allowed)
	}
}
