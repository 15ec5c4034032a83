package cli_test

import (
	"strings"
	"testing"
)

// newLargeMove attaches an account that is too large for detailed output. It has the topic news, and the queues jobs and
// a to j, of which only a and b lack a consumer.
func newLargeMove(t *testing.T) move {
	t.Helper()
	m, attach := newAccountMove(t)
	m.aws.applyConfig("queues: {a: , b: , c: , d: , e: , f: , g: , h: , i: , j: }").wantExit(0)
	m.run(typed(""), attach).wantExit(0)
	m.poll("c", "d", "e", "f", "g", "h", "i", "j", "jobs")
	return m
}

func (p *process) wantOccurrences(text string, want int) {
	p.w.t.Helper()
	if got := strings.Count(p.out.String(), text); got != want {
		p.w.t.Errorf("%s printed %q %d times, want %d:\n%s", p.command, text, got, want, &p.out)
	}
}

func TestCheckOfALargeAccountGroupsByCause(t *testing.T) {
	m := newLargeMove(t)

	check := m.run(typed(""), "migrate check").wantExit(1, "10 of 12 queues and topics passed.")
	check.wantOccurrences("No consumer", 1)
	check.wantRow("a, b")

	m.run(piped(""), "migrate check").wantExit(1).wantOccurrences("No consumer", 2)
}

func TestCheckPassesOnceARiskIsAccepted(t *testing.T) {
	m := newMove(t, "jobs")
	m.aws.applyConfig("queues: {dead: , jobs: {redrive: {deadLetterQueue: dead, maxReceiveCount: 2}}}").wantExit(0)
	m.add("jobs")
	m.run(typed(""), "migrate check").wantExit(1).wantRow("jobs stop Its maxReceiveCount")

	m.run(typed(""), "migrate switch jobs --to local --yes --force").wantExit(0)
	m.run(typed(""), "migrate check").wantExit(0).wantRow("jobs note Its maxReceiveCount")
}

func TestRepeatedSwitchCountsFinishedQueuesAsDone(t *testing.T) {
	m := newLargeMove(t)
	const command = "migrate switch --queue * --to local --yes"
	m.run(typed(""), command).wantExit(1, "Done: 9 of 11 queues.", "queues: a,b: ")

	m.poll("a", "b")
	m.run(typed(""), command+" --dry-run").wantExit(0).wantOccurrences("would switch", 2)
	m.run(typed(""), command).wantExit(0, "Already in stage local: 9 queues", "Done: 11 of 11 queues.").wantOccurrences("To undo", 2)
	m.run(typed(""), command).wantExit(0).wantLastLine("Already in stage local: 11 queues (a, b, c, …).")
	m.run(piped(""), command).wantExit(0).wantOccurrences(`"stage":"local"`, 11)

	m.run(typed(""), "migrate switch a --to proxy").wantExit(0)
	m.run(typed(""), "migrate switch --queue a,b --to proxy").wantExit(0, "a is already in stage proxy", "Rolled back b")
}

func TestSummaryCountsNoTopicsAfterTheDetach(t *testing.T) {
	m := newLargeMove(t)
	m.run(typed(""), "migrate detach --yes --force").wantExit(0)
	m.wantListed("Stage Queues Local Upstream")
}
