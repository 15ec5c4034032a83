package server

import (
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
)

// wantLine waits for a line of the log that has the first text, and checks it for the others.
func (r *running) wantLine(t *testing.T, first string, others ...string) {
	t.Helper()
	line := r.AwaitOutput(t, first)
	for _, want := range others {
		if !strings.Contains(line, want) {
			t.Errorf("the log line is %s, want %s in it", line, want)
		}
	}
}

// The admin port logs who is turned away, but a stranger gets one line for many tries.
func TestAdminDenialsAreLogged(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.LogLevel = "info"
	var token string
	c.Keys, _, token = servertest.CreateKeys(t)
	r := run(t, c)

	for i := range 50 {
		r.browse(t, "POST", "/api/session", "Authorization", "Bearer guess"+strings.Repeat("x", i))
	}
	r.browse(t, "GET", "/health/ready", "Authorization", "Bearer guess")
	r.browse(t, "GET", "/api/queues")
	r.browse(t, "POST", "/api/backup", "Authorization", "Bearer "+token)

	r.wantLine(t, "action=signIn", "status=401", "remote=127.0.0.1", "The token is not accepted")
	r.wantLine(t, "action=api", "status=401", "need a token")
	r.wantLine(t, "action=backup", "status=403", "user/other", "queue:Operate")
	if err := r.End(t); err != nil {
		t.Fatal(err)
	}
	log := r.Output.String()
	if strings.Count(log, "msg=request ") != 4 || !strings.Contains(log, "repeated=49") || strings.Contains(log, "guess") {
		t.Errorf("want three denials, a count of the repeats and no token, got:\n%s", log)
	}
}

// Reads of bodies and changed settings are logged even where the level hides other requests.
func TestReadsAndChangesAreLogged(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.LogLevel = "error"
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "jobs")
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"a private text"}`, 200, "MessageId")
	for path, action := range map[string]string{
		"/messages?find=private": "listMessages",
		"/messages/1":            "getMessage",
		"/messages/1/body":       "getMessageBody",
		"/tail":                  "tailMessages",
	} {
		if resp := r.browse(t, "GET", "/api/queues/jobs"+path, "Host", "localhost"); resp.StatusCode != 200 {
			t.Fatalf("%s: got %s, want 200", path, resp.Status)
		}
		r.wantLine(t, "action="+action+" ", "queue=jobs", "reads_bodies=true")
	}

	wantExit(t, exitOK, "", "backup", "create", "--server", r.AdminAddr(), filepath.Join(t.TempDir(), "copy.db"))
	r.wantLine(t, "a backup was made")

	r.WantSQS(t, "SetQueueAttributes", `{"QueueUrl":"jobs","Attributes":{"SqsManagedSseEnabled":"false","VisibilityTimeout":"45","DelaySeconds":"0"}}`, 200, "")
	r.wantLine(t, "setting=SqsManagedSseEnabled", "queue=jobs", "old=true new=false")
	r.wantLine(t, "setting=VisibilityTimeout", "old=30 new=45")
	r.WantSQS(t, "TagQueue", `{"QueueUrl":"jobs","Tags":{"team":"shop"}}`, 200, "")
	r.wantLine(t, "setting=tag:team", `old="" new=shop`)
	if log := r.Output.String(); strings.Contains(log, "private") || strings.Contains(log, "DelaySeconds") {
		t.Errorf("the log is\n%s\nwant neither the body nor the unchanged DelaySeconds", log)
	}
}
