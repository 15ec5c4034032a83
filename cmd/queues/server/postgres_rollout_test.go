//go:build postgres

package server

import (
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/engine/base/polltest"
	"queues/engine/store/postgres/pgtest"
)

// The new file removes a grant and adds a subscriber.
const (
	partnerAccount = "111122223333"
	oldFile        = `owner: shop
topics: {orders: }
queues:
  audit:
  jobs:
    policy: {Statement: [{Effect: Allow, Principal: {AWS: "` + partnerAccount + `"}, Action: "sqs:ReceiveMessage", Resource: "*"}]}
`
	newFile = `owner: shop
topics: {orders: {subscriptions: [{queue: audit}]}}
queues:
  audit:
  jobs:
    policy: {Statement: [{Effect: Allow, Principal: {AWS: "444455556666"}, Action: "sqs:ReceiveMessage", Resource: "*"}]}
`
)

func runWithFile(t *testing.T, d Database, text string) *running {
	t.Helper()
	c := nodeOf(d)
	c.ConfigFile = withConfigFile(t, text).ConfigFile
	return run(t, c)
}

func (r *running) grantsPartner(t *testing.T) bool {
	t.Helper()
	_, attributes := r.Call(t, "GetQueueAttributes", `{"QueueUrl":"jobs","AttributeNames":["Policy"]}`)
	return strings.Contains(attributes, partnerAccount)
}

func (r *running) wantNewFile(t *testing.T) {
	t.Helper()
	if r.grantsPartner(t) {
		t.Fatal("the removed grant is in effect, want only the new file's grant")
	}
	r.WantAdmin(t, "GET /api/topics/orders", "", 200, "audit")
}

// awaitNewFile waits for the part of the new file that is postponed until the file has settled.
func (r *running) awaitNewFile(t *testing.T) {
	t.Helper()
	polltest.Until(t, "the end of the removed grant", func() bool { return !r.grantsPartner(t) })
}

func TestPostgresRestartedNodeAppliesTheOldFileOnlyAfterTheNewerNodeHasGone(t *testing.T) {
	t.Parallel()
	d := Database{pgtest.URL(t), pgtest.Schema(t)}
	noErrors(t, runWithFile(t, d, oldFile).End(t))
	newer := runWithFile(t, d, newFile)
	newer.awaitNewFile(t)

	old := runWithFile(t, d, oldFile)

	old.wantNewFile(t)
	old.AwaitOutput(t, "Not applying")
	wantExit(t, exitFailed, "superseded", "status", "--check", "--server", old.AdminAddr())

	noErrors(t, newer.End(t))
	polltest.Until(t, "the rollback", func() bool { return old.grantsPartner(t) })
	wantExit(t, exitOK, "", "status", "--check", "--server", old.AdminAddr())
}

func TestPostgresHeldBackChangeDoesNotUndoTheNewFile(t *testing.T) {
	t.Parallel()
	d := Database{pgtest.URL(t), pgtest.Schema(t)}
	old := runWithFile(t, d, oldFile+"  events: {attributes: {MessageRetentionPeriod: 3600}}\n")
	old.WantSQS(t, "SendMessage", `{"QueueUrl":"events","MessageBody":"kept"}`, 200, "MessageId")
	noErrors(t, servertest.SaveText(old.config.ConfigFile, oldFile+"  events: {attributes: {MessageRetentionPeriod: 60, DelaySeconds: 900}}\n"))
	old.wantFileFailing(t, 1)

	newer := runWithFile(t, d, newFile)
	newer.awaitNewFile(t)
	old.fileWatcher.Reload() // as its next retry does

	newer.wantNewFile(t)
	old.WantAdmin(t, "GET /api/server", "", 200, "superseded")
}

func TestPostgresNodeFollowsAFileThatReturnsFromASupersededVersion(t *testing.T) {
	t.Parallel()
	d := Database{pgtest.URL(t), pgtest.Schema(t)}
	const first, second = "queues: {first: }\n", "queues: {second: }\n"
	noErrors(t, runWithFile(t, d, first).End(t))
	other := runWithFile(t, d, second)
	node := runWithFile(t, d, second)

	noErrors(t, servertest.SaveText(node.config.ConfigFile, first))
	node.AwaitOutput(t, "other nodes have a newer version")
	noErrors(t, servertest.SaveText(node.config.ConfigFile, second))

	for _, r := range []*running{node, other} {
		polltest.Until(t, "the end of the notice", func() bool { return !r.shows(t, "/api/server", "superseded") })
	}
}

func TestPostgresSingleNodeAppliesAnOlderFileBeforeItServes(t *testing.T) {
	t.Parallel()
	d := Database{pgtest.URL(t), pgtest.Schema(t)}
	for _, timeout := range []string{"41", "42", "41"} {
		r := runWithFile(t, d, "queues: {jobs: {attributes: {VisibilityTimeout: "+timeout+"}}}\n")
		r.WantSQS(t, "GetQueueAttributes", `{"QueueUrl":"jobs","AttributeNames":["VisibilityTimeout"]}`, 200, `"`+timeout+`"`)
		noErrors(t, r.End(t))
	}
}

func TestPostgresNodeWithASupersededFileRunsItsFunctions(t *testing.T) {
	t.Parallel()
	d := Database{pgtest.URL(t), pgtest.Schema(t)}
	const function = "functions: {mail: {listen: '127.0.0.1:0'}}\n"
	noErrors(t, runWithFile(t, d, oldFile).End(t))
	runWithFile(t, d, newFile)

	old := runWithFile(t, d, oldFile+"    "+function)

	old.AwaitOutput(t, "Not applying")
	old.WantAdmin(t, "GET /api/consumers", "", 200, "mail")
}
