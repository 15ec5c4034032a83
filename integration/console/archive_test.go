//go:build external

package console

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-rod/rod/lib/proto"

	"queues/cmd/queues/dev/demo"
)

func TestArchiveSetUpGivesTheSameResultInBothClients(t *testing.T) {
	testSameResults(t, []sameResult{
		{
			name:  "Create",
			given: []string{"create other"},
			path:  "/?new=1",
			inConsole: func(p *page) {
				p.fill("textbox", "Name", "jobs")
				p.click("checkbox", "Keep deleted messages.*")
				p.click("button", "Create jobs")
				p.see("Created jobs")
			},
			command:  "create jobs --archive jobs-archive",
			fate:     finds("show jobs-archive", `"archiveOf":["jobs"]`),
			wantFate: "found",
		},
		{
			name:  "Add",
			given: []string{"create jobs"},
			path:  "/?settings=jobs",
			inConsole: func(p *page) {
				p.click("checkbox", "Keep deleted messages.*")
				p.see("The queue jobs-archive is created")
				p.click("button", "Save")
				p.see("Updated the configuration")
			},
			command:  "update jobs --archive jobs-archive",
			fate:     finds("show jobs-archive", `"archiveOf":["jobs"]`),
			wantFate: "found",
		},
		{
			name:  "CreateMissing",
			given: []string{"create jobs --tag queues:archive=kept"},
			path:  "/q/jobs",
			inConsole: func(p *page) {
				p.click("button", "Edit configuration")
				p.click("checkbox", "Create the archive kept.*")
				p.see("The queue kept is created")
				p.click("button", "Save")
				p.see("Updated the configuration")
			},
			command:  "update jobs --archive kept",
			fate:     finds("show kept", `"archiveOf":["jobs"]`),
			wantFate: "found",
		},
		{
			name:  "Remove",
			given: []string{"create jobs --archive kept"},
			path:  "/?settings=jobs",
			inConsole: func(p *page) {
				p.click("checkbox", "Keep deleted messages in kept.*")
				p.see("no longer kept")
				p.click("button", "Save")
				p.see("Updated the configuration")
			},
			command:  "update jobs --no-archive",
			fate:     finds("show kept", "archiveOf"),
			wantFate: "absent",
		},
	})
}

func TestReplayOfATimeRange(t *testing.T) {
	s := start(t, t.TempDir())
	deleteOne := func(body string) {
		s.send("jobs", body)
		s.call("DeleteMessage", "jobs", demo.Args{"ReceiptHandle": s.receive("jobs", 1, 30)[0].ReceiptHandle})
	}
	nextSecond := func() time.Time {
		at := time.Now().Truncate(time.Second).Add(time.Second)
		time.Sleep(time.Until(at)) // the fields have whole seconds
		return at
	}

	s.admin("POST", "/queues", `{"name":"jobs","tags":{"queues:archive":"kept"}}`, new(any))
	deleteOne("unkept")
	s.admin("PATCH", "/queues/jobs", `{"tags":{"queues:archive":"kept"},"createArchive":true}`, new(any))
	deleteOne("early")
	from := nextSecond()
	deleteOne("wrongly")
	before := nextSecond()
	deleteOne("late")

	p := open(t, s.console, "/q/jobs")
	p.click("link", "kept")
	p.see("3 archived messages", "Deleted", "lacks 1 message that was deleted from jobs")
	p.has("link", "jobs")
	p.click("button", "Redrive…")
	p.see("Choose both ends of the time range")

	for i, at := range []time.Time{from, before} {
		p.waitUntil("the time is entered", fmt.Sprintf(`() => {
			const field = document.querySelectorAll('[type=datetime-local]')[%d]
			const at = new Date(%d)
			field.value = new Date(at - at.getTimezoneOffset() * 60000).toISOString().slice(0, 19)
			return field.dispatchEvent(new Event('input'))
		}`, i, at.UnixMilli()))
	}
	p.see("1 message will be sent back to jobs", "new MessageId")
	p.seeNo("lacks 1 message")
	p.waitUntil("a replay has no rate limit by default", `() => [...document.querySelectorAll('option:checked')].some(o => o.text === 'as fast as possible')`)
	p.auditAs("Replay")
	p.click("button", "Redrive 1")
	p.see("Redrove 1 message to jobs")

	if got := s.receive("jobs", 10, 30); len(got) != 1 || got[0].Body != "wrongly" {
		t.Errorf("ReceiveMessage returned %v, want only the message wrongly", got)
	}
}

func TestTimeInARepeatedHourNeedsItsZone(t *testing.T) {
	s := start(t, t.TempDir())
	s.admin("POST", "/queues", `{"name":"jobs","tags":{"queues:archive":"kept"},"createArchive":true}`, new(any))
	p := open(t, s.console, "/")
	check(t, proto.EmulationSetTimezoneOverride{TimezoneID: "America/New_York"}.Call(p.withTimeout()))
	p.visit("/q/kept")

	p.waitUntil("the time is entered", `() => {
		const field = document.querySelector('[type=datetime-local]')
		if (field) field.value = '2025-11-02T01:10:00'
		return !!field?.dispatchEvent(new Event('input'))
	}`)
	p.see("occurs twice or never", "UTC-04:00")
	p.waitUntil("the range has no start", `() => !location.search.includes('arrivedFrom')`)
	p.auditAs("RepeatedHour")

	p.click("button", "UTC-05:00")
	p.waitUntil("the range starts in the second hour", `() => new URLSearchParams(location.search).get('arrivedFrom') === '2025-11-02T06:10:00.000Z'`)
	p.seeNo("occurs twice or never")
}

func TestArchivedMessageExpiresCountedFromItsDelete(t *testing.T) {
	s := start(t, t.TempDir())
	s.admin("POST", "/queues", `{"name":"jobs","tags":{"queues:archive":"kept"},"createArchive":true}`, new(any))
	s.send("jobs", "done")
	s.call("DeleteMessage", "jobs", demo.Args{"ReceiptHandle": s.receive("jobs", 1, 30)[0].ReceiptHandle})

	open(t, s.console, "/q/kept/m/1").see("4.days after it was deleted")
}

func TestReplayOverAStorageLimitNeedsAConfirmation(t *testing.T) {
	s := start(t, t.TempDir(), "--max-queue-bytes=1MiB")
	s.admin("POST", "/queues", `{"name":"jobs","tags":{"queues:archive":"kept"},"createArchive":true}`, new(any))
	large := strings.Repeat("x", 600_000)
	s.send("jobs", large)
	s.call("DeleteMessage", "jobs", demo.Args{"ReceiptHandle": s.receive("jobs", 1, 30)[0].ReceiptHandle})
	s.send("jobs", large)

	p := open(t, s.console, "/q/kept?arrivedFrom=2020-01-01T00:00:00Z&arrivedBefore="+time.Now().UTC().Format(time.RFC3339Nano))
	p.click("button", "Redrive…")
	p.see("over its limit")
	p.click("button", "Redrive 1")
	p.see("Redrive from kept")
	p.click("button", "Redrive")
	p.see("Redrove 1 message to jobs")
}

func TestLoadIntoAnArchiveNeedsAConfirmation(t *testing.T) {
	s := start(t, t.TempDir())
	s.admin("POST", "/queues", `{"name":"jobs","tags":{"queues:archive":"kept"},"createArchive":true}`, new(any))
	p := open(t, s.console, "/q/jobs?send=jobs")
	p.chooseFile("erased.jsonl", `{"queue":"kept","deadLetterSourceName":"jobs","body":"erased"}`+"\n")
	p.click("checkbox", "Return each message.*")

	p.click("button", "Load")
	p.see("Nothing was sent. Line 1: The queue kept is an archive")

	// The confirmation does not carry over to another file.
	p.click("checkbox", "Load messages into an archive")
	p.chooseFile("other.jsonl", `{"queue":"kept","body":"first"}`+"\n"+`{"queue":"kept","body":"second"}`+"\n")
	p.click("button", "Load")
	p.click("checkbox", "Load messages into an archive")
	p.click("button", "Load")
	s.awaitCount("kept", 2)
}
