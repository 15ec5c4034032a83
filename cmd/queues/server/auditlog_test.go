package server

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/engine/auth/keyring"
	"queues/engine/base/polltest"
	"queues/gateway/gatewaytest"
)

// auditLines is the standard output of a server with "--audit-log -". While it is broken, writes fail.
type auditLines struct {
	gatewaytest.Log
	broken atomic.Bool
}

func (l *auditLines) Write(p []byte) (int, error) {
	if l.broken.Load() {
		return 0, syscall.EPIPE
	}
	return l.Log.Write(p)
}

// runAudited starts a server whose own log shows only errors.
func runAudited(t *testing.T, c Config) (*running, *auditLines) {
	t.Helper()
	log := &auditLines{}
	c.AuditLog = standardOutput
	c.Stdout = log
	c.LogLevel = "error"
	return run(t, c), log
}

// awaitAudit waits until all lines so far are written.
func (r *running) awaitAudit(t *testing.T) {
	t.Helper()
	polltest.Until(t, "the audit log", func() bool {
		r.auditOutput.buffer.flush() // no backoff
		return r.auditOutput.buffer.unwritten() == 0
	})
}

// repair lets the log be written again, and waits for what was held back.
func (l *auditLines) repair(t *testing.T, r *running) {
	t.Helper()
	l.broken.Store(false)
	r.awaitAudit(t)
}

// find returns the first line that has all the texts, or "".
func (l *auditLines) find(texts ...string) string {
	for line := range strings.Lines(l.String()) {
		if !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(line, text) }) {
			return line
		}
	}
	return ""
}

func (l *auditLines) want(t *testing.T, texts ...string) string {
	t.Helper()
	line := l.find(texts...)
	if !json.Valid([]byte(line)) {
		t.Errorf("the audit log is\n%s\nwant a line of JSON with all of %s", l, texts)
	}
	return line
}

// await waits for a line that has all the texts.
func (l *auditLines) await(t *testing.T, texts ...string) {
	t.Helper()
	polltest.Until(t, "a line with "+strings.Join(texts, " "), func() bool { return l.find(texts...) != "" })
}

func (l *auditLines) wantNone(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if line := l.find(text); line != "" {
			t.Errorf("the audit log has %s, want no line with %s", line, text)
		}
	}
}

func messageIDIn(response string) string {
	return regexp.MustCompile(`(?i)messageId(?:":"|>)([^"<]+)`).FindStringSubmatch(response)[1]
}

func TestSignInsAndDenialsAreAudited(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	var token, operator string
	c.Keys, operator, token = servertest.CreateKeys(t)
	r, log := runAudited(t, c)
	keyID := `"key_id":"` + keyring.TokenID(token) + `"`

	log.broken.Store(true) // that stops no sign-in
	cookie, _ := r.signIn(t, token)
	session := []string{"Cookie", cookie, "Sec-Fetch-Site", "same-origin"}
	r.browse(t, "POST", "/api/backup", session...)
	r.browse(t, "GET", "/api/calls", session...)
	r.browse(t, "GET", "/api/calls", session...)
	r.browse(t, "DELETE", "/api/session", session...)
	r.browse(t, "DELETE", "/api/session")
	if resp := r.browse(t, "POST", "/api/backup", "Authorization", "Bearer "+operator); resp.StatusCode != 503 {
		t.Errorf("an operator's backup without the log: got %s, want 503", resp.Status)
	}

	log.repair(t, r)
	r.browse(t, "POST", "/api/session", "Authorization", "Bearer guess")
	// A request's line follows its response, and only a stranger's first failure gets one.
	log.await(t, `"action":"signIn"`, `"principal":"anonymous"`, `"result":"denied"`)
	r.browse(t, "GET", "/api/queues", "Authorization", "AWS AKIAOFSOMEBODYELSE:x")
	r.WantSQS(t, "DeleteQueue", `{"QueueUrl":"jobs"}`, 403, "")
	noErrors(t, r.End(t))

	log.want(t, `"action":"signIn"`, "user/other", keyID, `"remote":"127.0.0.1"`, `"result":"ok"`)
	log.want(t, `"action":"signOut"`, "user/other", keyID, `"result":"ok"`)
	log.want(t, `"action":"backup"`, "user/other", keyID, `"result":"denied"`, "queue:Operate")
	log.want(t, `"action":"backup"`, "user/operator", `"result":"failed"`, `"code":"unavailable"`)
	log.want(t, `"action":"DeleteQueue"`, `"principal":"anonymous"`, `"result":"denied"`)
	log.want(t, `"remote":"127.0.0.1","repeated":1`)
	if text := log.String(); strings.Count(text, `"action":"listCalls"`) != 2 || strings.Count(text, "signOut") != 1 {
		t.Errorf("want each denial of a known caller, and no sign-out of nobody, got\n%s", text)
	}
	_, sessionValue, _ := strings.Cut(cookie, "=")
	log.wantNone(t, token, sessionValue, "guess", "SOMEBODYELSE")
}

func TestChangesAreAuditedWithOldAndNewValues(t *testing.T) {
	t.Parallel()
	r, log := runAudited(t, onFreePorts(t))
	sns := snsCaller{t: t, r: r}
	const topic = "TopicArn=arn:aws:sns:us-east-1:000000000000:news"
	long := strings.Repeat("x", 3000) // the server's own log cuts such a value

	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs","Attributes":{"DelaySeconds":"7"}}`, 200, "")
	r.WantSQS(t, "SetQueueAttributes", `{"QueueUrl":"jobs","Attributes":{"VisibilityTimeout":"45"}}`, 200, "")
	r.WantSQS(t, "PurgeQueue", `{"QueueUrl":"/111122223333/missing"}`, 400, "")
	r.WantSQS(t, "PurgeQueue", `{"QueueUrl":"jobs?/111122223333/decoy"}`, 200, "")
	sns.want("Subscribe&Protocol=sqs&Endpoint=arn:aws:sqs:us-east-1:000000000000:jobs&TopicArn=arn:aws:sns:us-east-1:111122223333:x", 404, "")
	r.WantAt(t, r.Addr(), "PATCH /v1/projects/default/queues/jobs", `{"delaySeconds":8}`, 200, "")

	r.WantAdmin(t, "POST /api/queues/jobs/subscription", `{"endpoint":"https://example.com/in?key=S3CRET1","headers":{"Token":"S3CRET2"}}`, 201, "")
	r.WantAdmin(t, "PATCH /api/queues/jobs/subscription", `{"headers":{"Token":"S3CRET3"}}`, 200, "")
	r.WantAdmin(t, "POST /api/queues/jobs/subscription/rotate-secret", "", 200, "whsec_")
	r.WantAdmin(t, "DELETE /api/queues/jobs/subscription", "", 204, "")

	aws := onFreePorts(t)
	aws.Declare = "queues: {jobs: {attributes: {VisibilityTimeout: 50s, MaximumMessageSize: 2048}}}" // the local queue keeps its edited timeout
	r.WantAdmin(t, "PUT /api/queues/jobs/upstream", `{"url":"http://`+run(t, aws).Addr()+`/000000000000/jobs","region":"us-east-1","profile":"upstream"}`, 200, "")
	r.WantAdmin(t, "DELETE /api/queues/jobs/upstream?force=true&accept=upstream_messages", "", 204, "")

	r.WantAdmin(t, "PUT /api/channels/team", `{"url":"https://example.com/S3CRET4"}`, 200, "")
	r.WantAdmin(t, "PATCH /api/channels/team", `{"url":"https://example.com/S3CRET5"}`, 200, "")
	r.WantAdmin(t, "PUT /api/alarms/backlog", `{"queues":"jobs","metric":"ApproximateNumberOfMessagesVisible","above":1}`, 200, "")
	r.WantAdmin(t, "PATCH /api/alarms/backlog", `{"trigger":{"metric":"ApproximateNumberOfMessagesVisible","above":2}}`, 200, "")
	r.WantAdmin(t, "DELETE /api/alarms/backlog", "", 204, "")

	sns.want("CreateTopic&Name=news", 200, "")
	sns.want("SetTopicAttributes&AttributeName=DisplayName&AttributeValue=News&"+topic, 200, "")
	sns.want("DeleteTopic&"+topic, 200, "")

	r.WantSQS(t, "SetQueueAttributes", `{"QueueUrl":"jobs","Attributes":{"Policy":"{\"Id\":\"`+long+`\",\"Statement\":`+
		`{\"Effect\":\"Deny\",\"Principal\":\"*\",\"Action\":\"sqs:SendMessage\",\"Resource\":\"*\"}}"}}`, 200, "")
	r.WantSQS(t, "DeleteQueue", `{"QueueUrl":"jobs"}`, 200, "")
	noErrors(t, r.End(t))

	change := log.want(t, `"event":"changed","queue":"jobs"`, `"setting":"VisibilityTimeout","old":"30","new":"45"`, `"remote":"127.0.0.1"`)
	log.want(t, `"event":"request"`, `"action":"SetQueueAttributes"`, `"result":"ok"`, regexp.MustCompile(`"request_id":"[^"]+"`).FindString(change))
	for _, texts := range [][]string{
		{`"event":"created","queue":"jobs"`, `"DelaySeconds":"7"`, `"action":"CreateQueue"`},
		{`"action":"PurgeQueue"`, `"account":"111122223333"`, `"result":"failed"`, `"code":"QueueDoesNotExist"`},
		{`"action":"PurgeQueue"`, `"queue":"jobs"`, `"account":"000000000000"`, `"result":"ok"`},
		{`"action":"Subscribe"`, `"topic":"x"`, `"account":"111122223333"`},
		{`"setting":"DelaySeconds","old":"7","new":"8"`, `"action":"UpdateQueue"`},
		{`"setting":"subscription:endpoint","old":"","new":"https://example.com/(hidden)"`, `"action":"createSubscription"`},
		{`"setting":"subscription:header:Token","old":"[secret]","new":"[secret]"`},
		{`"setting":"subscription:signingSecret","old":"[secret]","new":"[secret]"`, `"action":"rotateSecret"`},
		{`"setting":"subscription:endpoint","old":"https://example.com/(hidden)","new":""`},
		{`"setting":"upstream:target","old":"","new":"proxy"`},
		{`"setting":"upstream:target","old":"proxy","new":""`},
		{`"event":"created","channel":"team"`, `"destination":"https://example.com"`},
		{`"channel":"team"`, `"setting":"url","old":"[secret]","new":"[secret]"`},
		{`"alarm":"backlog"`, `"setting":"above","old":"1","new":"2"`},
		{`"event":"deleted","alarm":"backlog"`},
		{`"event":"created","topic":"news"`, `"action":"CreateTopic"`},
		{`"topic":"news"`, `"setting":"DisplayName"`, `"new":"News"`},
		{`"event":"deleted","topic":"news"`},
		{`"setting":"Policy"`, long},
		{`"event":"deleted","queue":"jobs"`, `"VisibilityTimeout":"45"`, `"MaximumMessageSize":"2048"`},
	} {
		log.want(t, texts...)
	}
	log.wantNone(t, "S3CRET", "whsec_")
}

func TestReloadsAreAudited(t *testing.T) {
	t.Parallel()
	c := withEncryptionKeys(t)
	c.ConfigFile = withConfigFile(t, "queues: {jobs: {attributes: {DelaySeconds: 1}}}\n").ConfigFile
	var token string
	c.Keys, _, token = servertest.CreateKeys(t)
	r, log := runAudited(t, c)

	noErrors(t, servertest.SaveText(c.ConfigFile, "queues: {jobs: {attributes: {DelaySeconds: 2}}}\nfunctions: {mail: {listen: '127.0.0.1:0'}}\n"))
	wantExit(t, exitOK, "", "key", "disable", keyring.TokenID(token), "--keys", c.Keys)
	wantExit(t, exitOK, "", "key", "create", "late", "--keys", c.Keys)
	r.changeKeys(t, "disable", "own")
	noErrors(t, r.End(t))

	log.want(t, `"event":"created","queue":"jobs"`, `"principal":"server"`, "queues.yaml")
	log.want(t, `"setting":"DelaySeconds","old":"1","new":"2"`, `"principal":"server"`, "queues.yaml")
	log.want(t, `"event":"created","function":"mail"`)
	log.want(t, `"entry":"principals/000000000000/other"`, keyring.TokenID(token)+`:disabled","old":"","new":"true"`, "keys.yaml")
	log.want(t, `"event":"created","entry":"principals/000000000000/late"`, `:secret":"[secret]"`)
	log.want(t, `"encryption_key":"own","setting":"enabled","old":"true","new":"false"`, "encryption.yaml")
	log.want(t, `"event":"reopened"`)

	keys, err := os.ReadFile(c.Keys)
	noErrors(t, err)
	for _, secret := range regexp.MustCompile(`(?:secret|sha256): "?([^"\s]+)`).FindAllStringSubmatch(string(keys), -1) {
		log.wantNone(t, secret[1])
	}
}

// Unsubscribe needs no signature, and succeeds where there is no subscription.
func TestUnauthenticatedUnsubscribingCannotFloodTheLogs(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Keys, _, _ = servertest.CreateKeys(t)
	r, log := runAudited(t, c)
	snsCaller{t: t, r: r}.want("Unsubscribe&SubscriptionArn="+ordersARN+":11111111-1111-1111-1111-111111111111", 200, "UnsubscribeResponse")
	noErrors(t, r.End(t))
	log.wantNone(t, "Unsubscribe")
	if got := r.Output.String(); strings.Contains(got, "Unsubscribe") {
		t.Errorf("the server's log is\n%s\nwant no line about Unsubscribe", got)
	}
}
