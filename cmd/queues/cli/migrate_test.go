package cli_test

import (
	"io"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/internal/servertest"
	"queues/cmd/queues/server"
	"queues/engine/auth/keyring"
)

// move is a server and another that stands for AWS. Both have the same queues. It sets
// variables, so its tests cannot run in parallel.
type move struct {
	*fixture
	aws *fixture
}

// newKeyFile returns a file with the default encryption key, which a switch needs because AWS encrypts by default.
func newKeyFile(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "encryption.yaml")
	servertest.WantExit(t, 0, "Added", "admin", "encryption", "create", "--encryption-keys", file)
	return file
}

func newMove(t *testing.T, queues ...string) move {
	t.Helper()
	m := move{aws: newFixture(t, server.Config{})}
	m.fixture = startFixture(t, server.Config{Sync: "off", EncryptionKeys: newKeyFile(t)})
	m.pollsUpstreams = true
	cli.UseAWSProfile(t, "http://"+m.aws.app.Load().Addr())
	for _, name := range queues {
		for _, side := range []*fixture{m.aws, m.fixture} {
			side.run(piped(""), "create "+name).wantExit(0)
		}
	}
	return m
}

// newMoveWithKeys returns empty servers, of which the first has the access keys that attaching an account requires.
func newMoveWithKeys(t *testing.T) move {
	t.Helper()
	// On a busy machine, generating the signing key could take longer than a forwarded Publish may.
	m := move{aws: newFixture(t, server.Config{TopicSignatures: new(false)})}
	keys := filepath.Join(t.TempDir(), "keys.yaml")
	issue := func(r keyring.Request, role string) string {
		r.Account, r.Roles.Names = "000000000000", []string{role}
		issued, err := keyring.Issue(keys, r)
		m.aws.must(err)
		return issued.Secret.Reveal()
	}
	token := issue(keyring.Request{Name: "operator", Token: true}, "operator")
	endpointToken := issue(keyring.Request{Name: "shop", EndpointToken: true, From: []string{"127.0.0.0/8"}}, "admin")

	m.fixture = startFixture(t, server.Config{Sync: "off", Keys: keys, EncryptionKeys: newKeyFile(t)})
	m.token, m.sqsPath = token, "/t/"+endpointToken
	m.pollsUpstreams = true
	cli.UseAWSProfile(t, "http://"+m.aws.app.Load().Addr())
	return m
}

func (m move) urlOf(name string) string {
	return "http://" + m.aws.app.Load().Addr() + "/000000000000/" + name
}

func (m move) add(name string) *process {
	m.t.Helper()
	return m.run(typed(""), "migrate attach --profile work --upstream-region us-east-1", name, m.urlOf(name)).wantExit(0)
}

// poll shows the server that the queues have consumers, and leaves their messages visible.
func (m move) poll(names ...string) {
	for _, name := range names {
		m.sqs("ReceiveMessage", `{"QueueUrl":%q,"VisibilityTimeout":0}`, name)
	}
}

// wantRow wants a line that begins with the cells, whatever the spaces between them.
func (p *process) wantRow(cells string) {
	p.w.t.Helper()
	for line := range strings.Lines(p.out.String()) {
		if strings.HasPrefix(strings.Join(strings.Fields(line), " "), cells) {
			return
		}
	}
	p.w.t.Errorf("%s printed\n%s\nwant the row %q", p.command, &p.out, cells)
}

func (p *process) wantLastLine(want string) {
	p.w.t.Helper()
	if !strings.HasSuffix(p.out.String(), want+"\n") {
		p.w.t.Errorf("%s printed\n%s\nwant %q at the end", p.command, &p.out, want)
	}
}

func (m move) wantListed(cells string) {
	m.t.Helper()
	m.run(typed(""), "migrate status").wantExit(0).wantRow(cells)
}

// execute runs a command that needs no session, and returns its output.
func (m move) execute(args ...string) string {
	m.t.Helper()
	var out, errs strings.Builder
	code := cli.Execute(m.t.Context(), args, &out, &errs)
	if code != 0 {
		m.t.Fatalf("queues %v: exit %d, want 0:\n%s", args, code, &errs)
	}
	return out.String()
}

func TestUpstreamIsAddedShownAndRemoved(t *testing.T) {
	m := newMove(t, "jobs", "plain")
	m.aws.run(piped(""), "send jobs old").wantExit(0)
	m.run(typed(""), "migrate status").wantExit(0, "Nothing in this account and region is being migrated")
	m.run(typed(""), "list").wantExit(0).wantRow("Queue avg/min")

	m.add("jobs").wantLastLine("in stage proxy. Messages upstream: 1.")
	m.wantListed("jobs proxy 0 1 0 unknown in proxy")
	m.run(typed(""), "show jobs").wantExit(0).wantRow("Upstream " + m.urlOf("jobs"))
	list := m.run(typed(""), "list").wantExit(0)
	list.wantRow("Queue Stage avg/min")
	list.wantRow("jobs proxy – 0 1 – unknown")
	var listed struct {
		Queues []struct {
			Queue   string
			Profile string
		}
	}
	m.run(piped(""), "migrate status").wantExit(0).decode(&listed)
	if listed.Queues[0].Queue != "jobs" || listed.Queues[0].Profile != "work" {
		t.Errorf("queues migrate status printed %+v, want the queue jobs with the profile work", listed)
	}

	m.run(typed(""), "send jobs new").wantExit(0, "Sent to the upstream of jobs")
	m.run(typed(""), "purge jobs --dry-run").wantExit(1, "in the stage proxy")
	m.run(typed(""), "delete jobs --dry-run").wantExit(0, "The queue has an upstream")

	m.poll("jobs")
	m.run(typed(""), "migrate switch jobs --to pull --yes").wantExit(0)
	m.run(typed(""), "migrate detach jobs").wantExit(1, "switch it to local first")
	m.run(typed("y\n"), "migrate detach jobs --force").wantExit(0, "AWS keeps any messages", "Detached jobs")
	m.run(typed(""), "migrate detach jobs").wantExit(1, "has no upstream")
}

func TestSwitch(t *testing.T) {
	m := newMove(t, "jobs", "jobs.fifo", "other")
	for _, name := range []string{"jobs", "jobs.fifo", "other"} {
		m.add(name)
		m.poll(name)
	}

	m.run(typed(""), "migrate switch jobs --to local --dry-run").wantExit(0).wantLastLine("jobs would switch from proxy to local.")
	m.run(piped(""), "migrate switch jobs --to local").wantExit(2, "pass --yes")
	m.run(typed("n\n"), "migrate switch jobs --to local").wantExit(1, "Every consumer must use this server", "nothing was changed")
	m.wantListed("jobs proxy")

	m.run(typed("y\n"), "migrate switch jobs --to local").wantExit(0).wantLastLine("To undo: queues migrate switch jobs --to proxy")
	m.wantListed("jobs local")
	m.run(typed(""), "migrate switch jobs.fifo --to local --yes --no-wait").wantExit(0, "Waiting for the deduplication window")
	m.wantListed("jobs.fifo pull → local")
	m.run(typed("n\n"), "migrate switch jobs.fifo --to local --senders-paused").wantExit(1, "Messages upstream: 0.", "verifies neither condition")
	m.wantListed("jobs.fifo pull → local")
	m.run(typed("y\n"), "migrate switch jobs.fifo --to local --senders-paused").wantExit(0).wantRow("local jobs.fifo:")

	m.run(typed(""), "migrate switch other --to pull --yes").wantExit(0)
	m.run(typed(""), "send jobs new").wantExit(0)
	m.run(typed(""), "send jobs.fifo new --group g --dedup 1").wantExit(0)
	m.run(typed(""), "migrate switch --queue jobs* --to proxy").wantExit(0, "Local messages: 1.", "Keep the producers").
		wantLastLine("Rolled back jobs.fifo to proxy.")
	m.run(typed(""), "migrate status").wantExit(0, "A return waits for consumers")
	for _, row := range []string{"jobs proxy", "jobs.fifo proxy", "other pull"} {
		m.wantListed(row)
	}
	m.run(typed(""), "migrate switch --queue none* --to proxy").wantExit(1, "no queue that matches")
}

func TestAdvisedCommandsCompleteAMigration(t *testing.T) {
	m := newMoveWithKeys(t)
	m.aws.applyConfig(`{queues: {dead: , jobs: {redrive: {deadLetterQueue: dead, maxReceiveCount: 2}}, ledger.fifo: , slow.fifo: {attributes: {DelaySeconds: 5}}},
  topics: {payments.fifo: {subscriptions: [{queue: ledger.fifo}]}}}`).wantExit(0)
	m.aws.allowTopic("payments.fifo", "ledger.fifo")
	m.run(typed(""), "migrate attach --profile work --endpoint http://"+m.aws.app.Load().Addr()).wantExit(0)
	m.poll("jobs", "ledger.fifo", "slow.fifo")

	for range 3 { // to pull, to local, and the topic
		status := m.run(typed(""), "migrate status").wantExit(0).out.String()
		for _, next := range regexp.MustCompile(`Next: queues (.*)`).FindAllStringSubmatch(status, -1) {
			var warnings []string
			if strings.Contains(next[1], "--senders-paused") {
				warnings = []string{"Messages upstream", "gives up order"}
			}
			m.run(typed("y\n"), next[1]).wantExit(0, warnings...)
		}
	}

	m.run(typed(""), "migrate status").wantExit(0).wantLastLine("Next: queues migrate detach")
}

func TestAdviceUsesTheSettingsOfASingleUpstream(t *testing.T) {
	m := newMove(t, "jobs")
	m.aws.applyConfig("queues: {dead: , jobs: {redrive: {deadLetterQueue: dead, maxReceiveCount: 2}}}").wantExit(0)
	m.mustRun("update jobs --dead-letter-queue dead --max-receive-count 5")
	m.add("jobs")
	m.add("dead")
	m.poll("jobs")
	m.run(typed(""), "migrate status").wantExit(0, "Next: queues migrate switch jobs --to local --force")
}

func TestQueueWithoutAKnownConsumerStaysInProxy(t *testing.T) {
	m := newMoveWithKeys(t)
	m.aws.applyConfig("queues: {dead: , pushed: , jobs: {redrive: {deadLetterQueue: dead, maxReceiveCount: 3}}}").wantExit(0)
	m.run(typed(""), "migrate attach --profile work --endpoint http://"+m.aws.app.Load().Addr()).wantExit(0)
	m.applyConfig("queues: {pushed: {consumer: {url: 'http://127.0.0.1:1/'}}}").wantExit(0)

	m.run(typed(""), "migrate check jobs").wantExit(1).wantRow("jobs stop No consumer has polled it")
	m.run(typed(""), "migrate switch jobs --to local --dry-run").wantExit(1, "No consumer")
	m.run(typed(""), "migrate switch jobs --to pull --dry-run --force").wantExit(0)
	if status := m.run(typed(""), "migrate status").wantExit(0, "No consumer", "Next: queues migrate switch pushed"); strings.Contains(status.out.String(), "switch jobs") {
		t.Errorf("queues migrate status printed\n%s\nwant no advice to switch jobs", &status.out)
	}

	m.poll("jobs")
	m.stop()
	m.start()
	m.run(typed(""), "migrate check").wantExit(0)
}

func TestPatternLeavesTheDeadLettersOfAnotherTeamOnAWS(t *testing.T) {
	m := newMoveWithKeys(t)
	m.aws.applyConfig(`queues: {jobs-dlq: , jobs: {redrive: {deadLetterQueue: jobs-dlq, maxReceiveCount: 3}},
  thumbs-dlq: , thumbs: {redrive: {deadLetterQueue: thumbs-dlq, maxReceiveCount: 3}}}`).wantExit(0)
	m.run(typed(""), "migrate attach --profile work --endpoint http://"+m.aws.app.Load().Addr()).wantExit(0)
	m.poll("jobs")

	m.run(typed(""), "migrate switch --queue * --to local --yes").wantExit(1, "Done: 2 of 4 queues.", "its source queue")
	m.wantListed("jobs-dlq local")
	m.wantListed("thumbs-dlq proxy")
}

func TestRollbackIncludesTheDeadLetterQueueOfASubscription(t *testing.T) {
	m := newMoveWithKeys(t)
	m.aws.applyConfig(`{queues: {dead: , undelivered: , jobs: {redrive: {deadLetterQueue: dead, maxReceiveCount: 3}}},
  topics: {news: {subscriptions: [{queue: jobs, deadLetterQueue: undelivered}]}}}`).wantExit(0)
	m.run(typed(""), "migrate attach --profile work --endpoint http://"+m.aws.app.Load().Addr()).wantExit(0)
	m.poll("jobs")
	m.run(typed(""), "migrate switch --queue * --to local --yes").wantExit(0)
	m.run(piped(""), "send undelivered poison").wantExit(0)
	m.run(typed(""), "migrate status undelivered").wantExit(0, "Dead-letter queue of: a subscription of jobs")

	m.run(typed(""), "migrate switch jobs --to proxy").wantExit(0, "Rolled back dead to proxy.", "Rolled back undelivered to proxy.")
	m.wantListed("undelivered proxy")

	m.run(typed(""), "migrate switch jobs --to local --yes").wantExit(0)
	m.run(typed(""), "migrate status undelivered").wantExit(0, "Next: queues migrate switch undelivered --to local")
}

func TestSingleDeadLetterQueueWaitsForASourceThatOnlyTheUpstreamNames(t *testing.T) {
	m := newMove(t, "jobs", "thumbs", "dead")
	m.aws.run(piped(""), "update thumbs --dead-letter-queue dead --max-receive-count 3").wantExit(0)
	m.run(piped(""), "update jobs --dead-letter-queue dead --max-receive-count 3").wantExit(0)
	for _, name := range []string{"jobs", "thumbs", "dead"} {
		m.add(name)
	}

	m.poll("jobs")
	m.run(typed(""), "migrate switch dead --to local --yes").wantExit(1, "its source queue thumbs")

	m.poll("thumbs")
	m.run(typed(""), "migrate switch dead --to local --yes").wantExit(0)
}

func TestRedriveReportsTheDeadLettersThatStayUpstream(t *testing.T) {
	m := newMove(t, "jobs", "dead", "local-dead")
	m.aws.run(piped(""), "send dead remote").wantExit(0)
	m.add("jobs")
	m.add("dead")
	m.run(typed(""), "redrive dead --yes").wantExit(1, "dead is in the stage proxy", "call the upstream directly")
	m.run(piped(""), "send local-dead local").wantExit(0)
	m.run(typed(""), "redrive local-dead --to jobs --dry-run").wantExit(1, "jobs is in the stage proxy")
	m.wantVisible("local-dead", 1)
}

// newAccountMove returns an empty server, and an account with the queue jobs, which is subscribed to the topic news.
func newAccountMove(t *testing.T) (m move, attach string) {
	m = newMoveWithKeys(t)
	m.aws.applyConfig("{queues: {jobs: }, topics: {news: {subscriptions: [{queue: jobs}]}}}").wantExit(0)
	m.aws.allowTopic("news", "jobs")
	return m, "migrate attach --profile work --endpoint http://" + m.aws.app.Load().Addr()
}

// allowTopic adds the statement that a queue needs on AWS.
func (f *fixture) allowTopic(topic, queue string) {
	f.request("PATCH", f.proxy.URL+"/api/queues/"+queue, `{"allowTopic":"arn:aws:sns:us-east-1:000000000000:`+topic+`"}`)
}

func (f *fixture) applyConfig(text string) *process {
	file := filepath.Join(f.t.TempDir(), "queues.yaml")
	f.must(os.WriteFile(file, []byte(text), 0o600))
	return f.run(typed(""), "config apply", file)
}

func TestAccountIsMigratedAcrossARestore(t *testing.T) {
	m, attach := newAccountMove(t)
	m.run(typed(""), attach).wantExit(0, "with 1 queue and 1 topic")
	m.poll("jobs")

	m.run(typed(""), "migrate status").wantExit(0, "Next: queues migrate switch jobs --to local", "The queue jobs is not local.").wantRow("news proxy")
	m.run(typed(""), "topic publish news forwarded").wantExit(0, "Published to news on AWS")
	m.aws.wantVisible("jobs", 1)
	m.sqs("CreateQueue", `{"QueueName":"new"}`)
	m.aws.wantVisible("new", 0)
	m.poll("new")

	m.run(typed(""), "migrate switch --topic news --to local").wantExit(1, "jobs is not local")
	m.run(typed(""), "migrate switch --queue * --to local --yes").wantExit(0)
	m.run(typed(""), "migrate switch --topic news --to local").wantExit(0).wantLastLine("To undo: queues migrate switch --topic news --to proxy")

	m.restore()
	m.run(typed(""), "migrate status").wantExit(0, "account is paused", "Next: queues migrate resume").wantRow("news local")
	m.run(typed(""), "migrate resume").wantExit(0)
	m.run(typed(""), "migrate status").wantExit(0).wantLastLine("Next: queues migrate detach")

	if code := cli.Execute(t.Context(), []string{"migrate", "detach", "--server", m.proxy.URL, "--yes", ""}, io.Discard, io.Discard); code != 2 {
		t.Fatalf("queues migrate detach returned exit code %d for an empty queue name, want 2", code)
	}
	m.run(typed("n\n"), "migrate detach").wantExit(1)
	m.run(typed(""), "migrate detach --yes").wantExit(0, "Detached the AWS account")
	m.run(typed(""), "migrate detach jobs --force --yes").wantExit(0)
}

func TestCommandsAndFilesCannotChangeAttachedResources(t *testing.T) {
	m, attach := newAccountMove(t)
	m.run(typed(""), attach).wantExit(0)
	for _, command := range []string{"create new", "purge jobs --yes", "delete jobs --yes"} {
		m.run(typed(""), command).wantExit(1, "attached")
	}
	for _, text := range []string{"queues: {new: }", "queues: {jobs: {tags: {a: b}}}", "topics: {news: {tags: {a: b}}}"} {
		m.applyConfig(text).wantExit(1, "AWS owns")
	}
	m.run(typed(""), "pause jobs").wantExit(0)
	m.applyConfig("queues: {jobs: {consumer: {url: 'http://127.0.0.1:1/'}}}").wantExit(0)
}

func TestUnsafeAttachIsRejected(t *testing.T) {
	m, attach := newAccountMove(t)
	loop := httptest.NewServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: m.app.Load().Addr(), Path: m.sqsPath}))
	defer loop.Close()
	m.run(typed(""), "migrate attach --profile work --endpoint "+loop.URL).wantExit(1, "cannot be an upstream")
	m.run(typed(""), "migrate status").wantExit(0, "Nothing in this account")
	newFixture(t, server.Config{}).run(typed(""), attach).wantExit(1, "development")
	startFixture(t, server.Config{Sync: "off", Insecure: true}).run(typed(""), attach).wantExit(1, "--insecure")
	startFixture(t, server.Config{Sync: "off"}).run(typed(""), attach).wantExit(1, "no access keys")
}

func TestCheckLeadsThroughAPolicyForAVPCEndpoint(t *testing.T) {
	m, attach := newAccountMove(t)
	const policy = `{"Statement":{"Effect":"Deny","Principal":"*","Action":"sqs:*","Condition":{"StringNotEquals":{"aws:SourceVpce":"vpce-1"}}}}`
	m.aws.sqs("CreateQueue", `{"QueueName":"private","Attributes":{"Policy":%q}}`, policy)
	m.run(typed(""), attach).wantExit(0)
	m.poll("jobs")

	stopped := m.run(typed(""), "migrate check").wantExit(1, "aws:SourceVpce", "by operator")
	stopped.wantRow("private stop For sqs:SendMessage by shop")
	stopped.wantRow("topic news ok")
	m.run(typed(""), "migrate check private").wantExit(1, "aws:SourceVpce")
	m.run(typed(""), "migrate check jobs").wantExit(0)

	keys, err := os.ReadFile(m.config.Keys)
	m.must(err)
	stated := regexp.MustCompile(`(?m)^( *)role: \w+$`).ReplaceAll(keys, []byte("$0\n${1}facts: {aws:SourceVpce: vpce-1}"))
	m.stop()
	m.must(os.WriteFile(m.config.Keys, stated, 0o600))
	m.start()
	m.poll("private")
	m.run(typed(""), "migrate check").wantExit(0, "states aws:SourceVpce for shop").wantRow("private ok")
}

// restore replaces the server by a server with a backup of its data, and returns the output of the restore.
func (m move) restore() string {
	file := filepath.Join(m.t.TempDir(), "copy.db")
	m.execute("backup", "create", "--server", m.proxy.URL, file)
	m.stop()
	m.config.Data = filepath.Join(m.t.TempDir(), "restored")
	said := m.execute("backup", "restore", file, "--data", m.config.Data)
	m.start()
	return said
}

func TestFailedCheckDoesNotStopTheOtherSwitches(t *testing.T) {
	m := newMove(t, "jobs", "jobs-lost")
	m.add("jobs")
	m.add("jobs-lost")
	m.aws.sqs("DeleteQueue", `{"QueueUrl":"jobs-lost"}`)
	m.poll("jobs")

	m.run(typed(""), "migrate check jobs").wantExit(0).wantRow("jobs ok Messages upstream: 0.")
	m.run(typed(""), "migrate check").wantExit(1).wantRow("jobs-lost stop The upstream cannot be read: the upstream queue does not exist")
	m.run(typed(""), "migrate switch --queue jobs* --to pull --yes").wantExit(1, "jobs-lost: ", "cannot leave the stage proxy")
	m.wantListed("jobs pull")
	m.wantListed("jobs-lost proxy")
}

func TestBlockedTopicDoesNotStopTheOtherSwitches(t *testing.T) {
	m, attach := newAccountMove(t)
	m.aws.run(piped(""), "topic create weather").wantExit(0)
	m.run(typed(""), attach).wantExit(0)

	m.run(typed(""), "migrate switch --topic * --to local").wantExit(1, "news: ", "jobs is not local")
	m.wantListed("news proxy")
	m.wantListed("weather local")
}

func TestMistypedNameInAListFailsTheCommandButNotTheOtherNames(t *testing.T) {
	m, attach := newAccountMove(t)
	m.run(typed(""), attach).wantExit(0)

	m.run(typed(""), "migrate switch --queue jobs,typo --to local --yes --force").wantExit(1, `"typo"`)
	m.run(typed(""), "migrate switch --topic typo,news --to local").wantExit(1, `"typo"`, "Switched the topic news")
	m.run(typed(""), "migrate status jobs,typo").wantExit(1, `"typo"`).wantRow("jobs local")
	m.run(typed(""), "migrate switch --queue typo,jobs --to proxy").wantExit(1, `"typo"`, "Rolled back jobs")

	m.run(typed(""), "migrate detach --yes --force").wantExit(0)
	m.run(typed(""), "migrate detach jobs,typo --yes --force").wantExit(1, `"typo"`, "Detached jobs")
}

func TestServerForDevelopmentOnlyProxies(t *testing.T) {
	m := move{fixture: newFixture(t, server.Config{}, "jobs"), aws: newFixture(t, server.Config{}, "jobs")}
	cli.UseAWSProfile(t, "")
	m.add("jobs")
	m.run(piped(""), "send jobs new").wantExit(0)
	m.aws.wantVisible("jobs", 1)
	m.run(typed(""), "migrate switch jobs --to pull --yes").wantExit(1, "cannot leave the stage proxy", "queues serve")
	m.run(typed(""), "migrate detach jobs").wantExit(0, "keeps any messages")
}

func TestRestoredUpstreamWaitsToBeResumed(t *testing.T) {
	m := newMove(t, "jobs")
	m.add("jobs")
	m.poll("jobs")
	m.run(typed(""), "migrate switch jobs --to local --yes").wantExit(0)

	said := m.restore()
	if !strings.Contains(said, "upstreams paused: 1") {
		t.Errorf("want the paused upstream in\n%s", said)
	}
	m.run(typed(""), "show jobs").wantExit(0).wantRow("Stage local (paused)")
	m.run(typed(""), "migrate status").wantExit(0, "Resume it only if")
	m.run(typed(""), "migrate resume").wantExit(0, "jobs, in stage local.")
	m.run(typed(""), "migrate resume jobs").wantExit(0, "in stage local.")
}
