//go:build external

package console

import (
	"encoding/json"
	"fmt"
	"testing"

	"queues/gateway/admin/apitypes"
)

func TestUpstreamActionsHaveTheSameResult(t *testing.T) {
	aws := start(t, t.TempDir())
	aws.create("jobs")
	aws.create("dead")

	attach := func(name string) string {
		return fmt.Sprintf("migrate attach %s %s/000000000000/%[1]s --upstream-region us-east-1 --yes", name, aws.Endpoint)
	}
	// whereIsStored sends a message, and reports whether this server has stored it.
	whereIsStored := func(queue string) func(*keyedServer) string {
		return func(s *keyedServer) string {
			s.queues("send " + queue + " probe")
			if s.holders("probe", queue) == queue {
				return "local"
			}
			return "upstream"
		}
	}

	testSameResults(t, []sameResult{
		{
			name:  "Attach",
			given: []string{"create jobs"},
			path:  "/q/jobs",
			inConsole: func(p *page) {
				p.click("button", "Attach upstream")
				p.fill("textbox", "Queue URL", aws.Endpoint+"/000000000000/jobs")
				p.fill("textbox", "Region", "us-east-1")
				p.see("policy does not apply")
				p.submitDialog()
				p.see("Attached an upstream to jobs")
			},
			command:  attach("jobs"),
			fate:     whereIsStored("jobs"),
			wantFate: "upstream",
		},
		{
			name:  "Detach",
			given: []string{"create jobs", attach("jobs")},
			path:  "/q/jobs",
			inConsole: func(p *page) {
				p.click("button", "Detach upstream")
				p.see("AWS keeps any messages")
				p.click("button", "Force detach")
				p.see("Detached the upstream of jobs")
			},
			command:  "migrate detach jobs --force --yes",
			fate:     whereIsStored("jobs"),
			wantFate: "local",
		},
		{
			name: "RollbackWithDeadLetterQueue",
			given: []string{
				"create dead", "create jobs --dead-letter-queue dead", attach("dead"), attach("jobs"),
				"migrate switch --queue * --to local --force --yes",
			},
			path: "/q/jobs",
			inConsole: func(p *page) {
				p.click("button", "Switch…")
				p.click("radio", "proxy: .*")
				p.see("The dead-letter queue dead will return to proxy too.")
				p.click("button", "Switch to proxy")
				p.see("Rolled back jobs to proxy")
			},
			command:  "migrate switch jobs --to proxy",
			fate:     func(s *keyedServer) string { return s.stageOf("dead") },
			wantFate: "proxy",
		},
		{
			name:       "Resume",
			given:      []string{"create jobs", attach("jobs")},
			isRestored: true,
			path:       "/q/jobs",
			inConsole: func(p *page) {
				p.click("button", "Resume")
				p.confirmDialog("Resume only if")
			},
			command:  "migrate resume jobs",
			fate:     whereIsStored("jobs"),
			wantFate: "upstream",
		},
	})
}

func (s *keyedServer) stageOf(queue string) string {
	s.t.Helper()
	var m apitypes.Migration
	check(s.t, json.Unmarshal([]byte(s.queues("migrate status "+queue)), &m))
	return string(m.Queues[0].Stage)
}
