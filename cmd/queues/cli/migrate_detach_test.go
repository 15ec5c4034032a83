package cli_test

import (
	"strings"
	"testing"
	"time"
)

func TestPatternDetachesTheQueuesThatWereDeletedOnAWS(t *testing.T) {
	m := newMove(t, "events", "jobs")
	m.add("events")
	m.add("jobs")
	m.run(typed(""), "migrate switch --queue * --to local --yes --force").wantExit(0)
	m.aws.sqs("DeleteQueue", `{"QueueUrl":"jobs"}`)
	m.clock.Advance(10 * time.Second) // for new counts
	m.run(typed(""), "migrate status jobs").wantExit(0).wantLastLine("Next: queues migrate detach jobs")

	m.run(piped(""), "migrate detach jobs").wantExit(2, "pass --yes")
	m.run(typed("n\n"), "migrate detach *").wantExit(1, "credentials cannot see").wantRow("jobs local not found")
	m.wantListed("jobs local")

	m.run(typed("y\n"), "migrate detach *").wantExit(1, "Detached jobs", "the upstream of events still exists")
	m.wantListed("events local")
	m.run(typed(""), "migrate status jobs").wantExit(1, "no migrating queue or topic matches")
}

func TestPatternNeverDetachesTheAccount(t *testing.T) {
	m, attach := newAccountMove(t)
	m.run(typed(""), attach).wantExit(0)

	m.run(typed(""), "migrate detach * --yes --force").wantExit(1, "nothing was detached")
	m.run(typed(""), "migrate detach none* --yes --force").wantExit(1, "no queue that matches")
	m.run(typed(""), "migrate status").wantExit(0, "is attached")
}

func TestDetachNamesUnreadableTopicsBeforeItAsks(t *testing.T) {
	m, attach := newAccountMove(t)
	m.run(typed(""), attach).wantExit(0)
	m.run(typed(""), "migrate switch jobs --to local --yes --force").wantExit(0)
	m.run(typed(""), "migrate switch --topic news --to local").wantExit(0)
	m.restore() // a paused account cannot be read

	m.run(typed("y\n"), "migrate detach").wantExit(1, "The local topic news is not synced")
	m.run(typed("n\n"), "migrate detach --force").wantExit(1, "The local topic news is not synced", "canceled")
	m.run(typed("y\n"), "migrate detach --force").wantExit(0, "Detached the AWS account")
}

func TestDetachNamesWhatWasNeverImportedBeforeItAsks(t *testing.T) {
	m := newMoveWithKeys(t)
	const policy = `{"Statement":{"Effect":"Deny","Principal":"*","Action":"sqs:*","Condition":{"StringEquals":{"aws:Unknown":"1"}}}}`
	m.aws.sqs("CreateQueue", `{"QueueName":"odd","Attributes":{"Policy":%q}}`, policy)
	m.run(typed(""), "migrate attach --profile work --endpoint http://"+m.aws.app.Load().Addr()).wantExit(0, "cannot be imported")

	const warning = "The queue odd has not been imported"
	m.run(typed("n\n"), "migrate detach").wantExit(1, warning, "canceled")
	said := m.run(typed("y\n"), "migrate detach").wantExit(0).err.String()
	if got := strings.Count(said, warning); got != 1 {
		t.Errorf("queues migrate detach printed %q %d times, want once:\n%s", warning, got, said)
	}
}
