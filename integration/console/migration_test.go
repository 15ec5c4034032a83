//go:build external

package console

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"queues/engine/auth/keyring"
	"queues/gateway/admin/apitypes"
	"queues/integration/internal/harness"
)

func TestMigrationOfAnAttachedAccount(t *testing.T) {
	aws := start(t, t.TempDir())
	aws.create("jobs-dlq")
	aws.create("jobs", "RedrivePolicy", redrivePolicy("jobs-dlq", 1))
	aws.create("billing")
	aws.send("billing", "first", "second")
	aws.createTopic("orders", apitypes.NewTopicSubscription{Queue: "billing"})

	env := []string{"AWS_ACCESS_KEY_ID=server", "AWS_SECRET_ACCESS_KEY=any"}
	s := startWithEnv(t, env, t.TempDir())
	p := open(t, s.console, "/migration")
	p.see("No migration in progress")

	// Only the attach needs access keys, so the pages below need no sign-in.
	restart := func(args ...string) {
		s.Kill()
		*s = *startWithEnv(t, env, s.data, append(args, "--admin="+strings.TrimPrefix(s.console, "http://"))...)
	}
	keys := filepath.Join(t.TempDir(), "keys.yaml")
	operator, err := keyring.Issue(keys, keyring.Request{Account: "000000000000", Name: "operator", Token: true, Roles: keyring.Roles{Names: []string{"operator"}}})
	check(t, err)
	restart("--keys=" + keys)

	attach := exec.CommandContext(t.Context(), *binary, "migrate", "attach", "--server", s.console, "--endpoint", aws.Endpoint)
	attach.Env = append(harness.Environ(), "QUEUES_TOKEN="+operator.Secret.Reveal())
	if out, err := attach.CombinedOutput(); err != nil {
		t.Fatalf("attaching the account: %v: %s", err, out)
	}
	restart()
	s.receive("billing", 1, 0) // a switch needs a consumer

	p.visit("/")
	p.click("link", "Migration")
	p.isCurrent("Queues")
	p.see("0 of 3 queues and 0 of 1 topic migrated", "AWS account 000000000000 is attached", "Last successful sync")
	p.see("billing proxy Messages: 0 local, 2 upstream Next: queues migrate switch billing", "jobs proxy.*maxReceiveCount", "orders proxy.*billing")
	p.audit()

	p.click("link", "orders")
	p.click("button", "Publish message")
	p.fill("textbox", "Message body", "third")
	p.click("button", "Publish")
	p.see("Published to orders on AWS")
	p.click("link", "migration")
	s.post("/queues/billing/upstream/switch", map[string]any{"to": "local", "accept": []string{"consumers"}})
	p.see("1 of 3 queues", "Next: queues migrate switch .*orders")

	aws.send("jobs", "waits upstream")
	p.visit("/q/jobs")
	p.see("The counts include 1 message in the upstream, which cannot be listed")
	p.seeNo("The queue is empty")

	const changes = "Create.*|Purge|Delete.*|Edit.*|Add tags|Unsubscribe|Detach.*|Retain.*|Save.*"
	for path, text := range map[string]string{
		"/?new=1":                     "billing",
		"/topics":                     "orders",
		"/topology":                   "jobs-dlq",
		"/q/billing?settings=billing": "Pause.*Switch….*AWS owns this configuration",
		"/t/orders":                   "AWS owns this configuration",
	} {
		p.visit(path)
		p.has("combobox", "Region and account") // the page knows by now that the account is attached
		p.see(text)
		if _, err := p.findElement("button", changes); !errors.Is(err, errAbsent) {
			t.Errorf("%s offers to change an attached resource: %v", path, err)
		}
	}
}
