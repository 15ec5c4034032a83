package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

// withArchive returns an environment in which the queue q has the archive kept. Consumers have deleted ten messages at
// each of 03:01, 03:02 and 03:03, and the time is 03:04.
func withArchive(t *testing.T) *env {
	t.Helper()
	e := setup{api: withFiles}.stored(t).start(t)
	e.do("POST", "/api/queues", `{"name":"q","tags":{"queues:archive":"kept"},"createArchive":true}`).wantStatus(201)
	for minute := range 3 {
		e.advance(time.Minute)
		for i := range 10 {
			e.send("q", fmt.Sprintf("%d-%d", minute+1, i))
		}
		e.deleteAll("q")
	}
	e.advance(time.Minute)
	return e
}

// deleteAll receives and deletes the available messages of a queue, as a consumer does.
func (e *env) deleteAll(queue string) {
	e.t.Helper()
	var handles []string
	for _, d := range e.receive(queue, 1000) {
		handles = append(handles, d.Handle)
	}
	_, err := e.open(queue, engine.ActionAcknowledge).Acknowledge(e.t.Context(), engine.AcknowledgeHandlesParams{Handles: handles})
	e.must(err)
}

const secondMinute = `"arrivedFrom":"2026-03-04T03:02:00Z","arrivedBefore":"2026-03-04T03:03:00Z"`

func TestArchiveIsCreatedWithItsQueue(t *testing.T) {
	e := withArchive(t)

	e.get("/api/queues/q").wantFields("archive", "kept")
	e.get("/api/queues/kept").wantFields("isArchive", true, "archiveOf", "[q]", "tags.queues:archive-size", "2GiB", "visible", 30)
	e.get("/api/queues/kept/messages/1").wantFields("events.*.what", "[sent received archived expires]").wantText("The message is archived")
}

func TestArchiveIsNotCreatedForARejectedChange(t *testing.T) {
	e := withArchive(t)
	e.create("plain")

	e.do("POST", "/api/queues", `{"name":"q","tags":{"queues:archive":"new"},"createArchive":true}`).wantStatus(409)
	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":"new.fifo"},"createArchive":true}`).wantStatus(400).wantText("same type")
	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":"plain"},"createArchive":true}`).wantStatus(400).wantText("is not an archive")
	e.do("PATCH", "/api/queues/plain", `{"createArchive":true,"paused":true}`).wantStatus(400).wantText("needs the tag")

	e.get("/api/queues?order=name").wantFields("queues.*.name", "[kept plain q]")
}

func TestReplayMovesExactlyItsRangeOnce(t *testing.T) {
	e := withArchive(t)

	e.do("POST", "/api/queues/kept/redrive", `{"dryRun":true,`+secondMinute+`}`).
		wantFields("count", 10, "scanned", 10, "effects.*.code", "[target:q replay range]").wantText("new MessageId")
	e.do("POST", "/api/queues/kept/redrive", `{`+secondMinute+`}`).wantStatus(200)
	e.get("/api/queues/q/messages").wantFields("messages.*.start", "[2-0 2-1 2-2 2-3 2-4 2-5 2-6 2-7 2-8 2-9]")

	e.deleteAll("q")
	e.do("POST", "/api/queues/kept/redrive", `{"dryRun":true,`+secondMinute+`}`).wantFields("count", 0).wantText("lacks 10 messages", "earlier replay")
}

func TestReplayNeedsARangeInThePast(t *testing.T) {
	e := withArchive(t)

	for _, selection := range []string{
		`"all":true`,
		`"arrivedFrom":"2026-03-04T03:02:00Z"`,
		`"arrivedBefore":"2026-03-04T03:02:00Z"`,
		`"arrivedFrom":"2026-03-04T03:02:00Z","arrivedBefore":"2026-03-04T04:00:00Z"`,
	} {
		e.do("POST", "/api/queues/kept/redrive", `{`+selection+`}`).wantStatus(400).wantText("the start and end")
	}

	// A dry run allows for the clock of another node.
	const endsSoon = `"arrivedFrom":"2026-03-04T03:02:00Z","arrivedBefore":"2026-03-04T03:04:00.5Z"`
	e.do("POST", "/api/queues/kept/redrive", `{"dryRun":true,`+endsSoon+`}`).wantStatus(200)
	e.do("POST", "/api/queues/kept/redrive", `{`+endsSoon+`}`).wantStatus(400).wantText("the start and end")

	e.get("/api/queues/kept").wantFields("visible", 30)
	e.do("POST", "/api/queues/kept/redrive", `{"sequences":["1"]}`).wantStatus(200).wantFields("count", 1)
}

func TestGapsAreShownOnlyInTheirRange(t *testing.T) {
	e := withArchive(t)
	e.advance(time.Hour)
	e.do("PATCH", "/api/queues/kept", `{"tags":{"queues:archive-size":null},"accept":["archived:q"]}`).wantStatus(200)
	e.get("/api/queues/q").wantFields("problems.*.code", "[misconfigured]")
	e.send("q", "a", "b")
	e.deleteAll("q")
	e.do("PATCH", "/api/queues/kept", `{"tags":{"queues:archive-size":"1GiB"},"accept":["archive-drops"]}`).wantStatus(200)
	e.advance(time.Hour)

	e.get("/api/queues/kept/messages?arrivedBefore=2026-03-04T04:04:00Z").wantFields("messages.#", 30).wantLacking("gaps")
	e.get("/api/queues/kept/messages").wantFields("gaps.*.cause", "[skipped]", "gaps.0.messages", 2, "gaps.0.queue", "q")
	e.do("POST", "/api/queues/kept/redrive", `{"arrivedFrom":"2026-03-04T03:00:00Z","arrivedBefore":"2026-03-04T05:00:00Z"}`).
		wantStatus(409).wantText("lacks 2 messages that were deleted from q at 2026-03-04T04:04:00Z")

	e.do("POST", "/api/queues/kept/redrive", `{"dryRun":true,`+secondMinute+`}`).wantFields("effects.*.code", "[target:q replay range]")

	e.get("/api/queues/q").wantFields("problems.*.code", "[not_archived]")
	e.do("POST", "/api/queues/q/dismiss", `{"code":"not_archived"}`).wantStatus(200).wantLacking("not_archived")
}

func TestReplayWarnsOfExpiredMessagesAndALateArchive(t *testing.T) {
	e := withArchive(t)
	e.advance(4*24*time.Hour - 2*time.Minute)
	e.do("POST", "/api/queues/kept/redrive", `{"dryRun":true,`+secondMinute+`}`).wantFields("count", 0).wantText("gap:expired:kept")

	e.do("DELETE", "/api/queues/kept?confirm=kept&accept=messages&accept=archived:q", nil).wantStatus(204)
	e.advance(time.Hour)
	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":"kept"},"createArchive":true}`).wantStatus(200)
	e.do("POST", "/api/queues/kept/redrive", `{"dryRun":true,`+secondMinute+`}`).wantText("gap:not_set_up:q")
}

func TestQueueThatLeftASharedArchiveIsAGap(t *testing.T) {
	e := withArchive(t)
	e.do("POST", "/api/queues", `{"name":"other","tags":{"queues:archive":"kept"}}`).wantStatus(201)
	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":null}}`).wantStatus(200)
	e.advance(time.Minute)

	for _, path := range []string{"/api/queues/kept/messages", "/api/queues/kept/messages?from=q", "/api/messages?queues=*"} {
		e.get(path).wantFields("gaps.*.cause", "[not_set_up]", "gaps.0.queue", "q")
	}
	e.get("/api/queues/kept/messages?from=other").wantLacking("gaps")
	e.do("POST", "/api/queues/kept/redrive", `{"dryRun":true,`+secondMinute+`}`).wantFields("effects.*.code", "[target:q replay range]")
	e.do("POST", "/api/queues/kept/redrive", `{"dryRun":true,"destination":"other","arrivedFrom":"2026-03-04T03:00:00Z","arrivedBefore":"2026-03-04T03:05:00Z"}`).
		wantText("gap:not_set_up:q")
}

func TestGapsOutlastTheirSource(t *testing.T) {
	e := setup{api: withFiles}.stored(t).start(t)
	const create = `{"name":"q","tags":{"queues:archive":"kept"}}`
	e.do("POST", "/api/queues", create).wantStatus(201)
	e.send("q", "a", "b")
	e.deleteAll("q")
	e.do("POST", "/api/queues", `{"name":"kept","tags":{"queues:archive-size":"1MiB"}}`).wantStatus(201)

	e.do("DELETE", "/api/queues/q?confirm=q", nil).wantStatus(204)
	e.get("/api/queues/kept/messages").wantFields("gaps.*.cause", "[skipped]", "gaps.0.messages", 2)

	e.advance(time.Hour)
	e.do("POST", "/api/queues", create).wantStatus(201)
	e.get("/api/queues/kept/messages").wantFields("gaps.*.cause", "[skipped]", "gaps.0.messages", 2)

	e.do("DELETE", "/api/queues/q?confirm=q", nil).wantStatus(204)
	e.advance(time.Hour)
	e.create("q")
	e.get("/api/queues/kept/messages").wantFields("gaps.*.cause", "[skipped not_set_up]", "gaps.0.messages", 2)

	e.advance(4 * 24 * time.Hour)
	e.get("/api/queues/kept/messages").wantText("No queue uses kept")
}

func TestQueueThatReturnsToItsArchiveCountsItsGapsOnce(t *testing.T) {
	e := setup{api: withFiles}.stored(t).start(t)
	e.do("POST", "/api/queues", `{"name":"q","tags":{"queues:archive":"kept"}}`).wantStatus(201)
	e.send("q", "a", "b")
	e.deleteAll("q")
	e.do("POST", "/api/queues", `{"name":"kept","tags":{"queues:archive-size":"1MiB"}}`).wantStatus(201)

	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":null}}`).wantStatus(200)
	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":"kept"}}`).wantStatus(200)
	e.get("/api/queues/kept/messages").wantFields("gaps.*.cause", "[not_set_up skipped]", "gaps.1.messages", 2)
}

func TestGapOfAQueueThatReturnsCoversOnlyItsAbsence(t *testing.T) {
	e := withArchive(t)
	for range 3 {
		e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":null}}`).wantStatus(200)
		e.advance(18 * time.Second)
		e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":"kept"}}`).wantStatus(200)
		e.advance(time.Hour)
	}

	e.get("/api/queues/kept/messages").wantFields("gaps.#", 3).wantText("between 2026-03-04T03:04:00Z and 2026-03-04T03:04:18Z",
		"between 2026-03-04T04:04:18Z and 2026-03-04T04:04:36Z", "between 2026-03-04T05:04:36Z and 2026-03-04T05:04:54Z")
	e.do("POST", "/api/queues/kept/redrive", `{"dryRun":true,`+secondMinute+`}`).wantFields("effects.*.code", "[target:q replay range]")
}

func TestArchiveThatPrecedesTheFirstDeleteHasNoGap(t *testing.T) {
	e := setup{}.stored(t).start(t)
	e.create("q")
	e.advance(time.Hour)
	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":"kept"},"createArchive":true}`).wantStatus(200)
	e.send("q", "a")
	e.deleteAll("q")

	e.get("/api/queues/kept/messages").wantLacking("gaps")
}

func TestReplayThatSkipsMessagesNeedsAcceptance(t *testing.T) {
	e := withArchive(t)
	e.do("DELETE", "/api/queues/q?confirm=q", nil).wantStatus(204)

	e.do("POST", "/api/queues/kept/redrive", `{`+secondMinute+`}`).wantError(409, "not_accepted").wantText("left_out:source_gone")
}

func TestQueueWithAnUpstreamIsAGap(t *testing.T) {
	e := withArchive(t)
	e.must(e.engine.Local(e.open("q", engine.ActionInspect).Queue).SetHasUpstream(t.Context(), true))

	e.get("/api/queues/kept/messages").wantFields("gaps.*.cause", "[not_set_up]", "gaps.0.queue", "q")
}

func TestArchiveHasNoNoticesAboutWaitingMessages(t *testing.T) {
	e := withArchive(t)
	e.advance(90 * time.Hour)

	e.get("/api/queues/kept").wantFields("visible", 30).wantLacking("problems")
}

func TestWarningsAboutArchives(t *testing.T) {
	e := withArchive(t)
	e.create("busy")
	e.send("busy", "a")
	e.send("q", "a")

	e.do("DELETE", "/api/queues/kept?confirm=kept&dryRun=true", nil).wantText("The queue q keeps its deleted messages in kept")
	e.do("POST", "/api/queues/q/purge", `{"confirm":"q","dryRun":true}`).wantText("are not archived")
	e.do("POST", "/api/queues/q/delete", `{"all":true,"dryRun":true}`).wantText("are not archived")
	e.apply("queues: {a: {archive: new}, new: {consumer: {url: 'https://example.com'}}}").wantStatus(409).wantText("The consumer deletes its messages")
	e.do("PATCH", "/api/queues/busy", `{"tags":{"queues:archive-size":"1MiB"}}`).wantStatus(409).wantText("busy holds messages")
}

func TestFileDeclaresArchiveWithOneKey(t *testing.T) {
	e := setup{api: withFiles}.stored(t).start(t)
	e.create("busy")
	e.send("busy", "a")
	const file = "queues:\n  a: {archive: new}\n  c: {archive: small}\n  small: {tags: {'queues:archive-size': 1MiB}}\n"

	e.apply(file).wantStatus(200)
	e.apply(file).wantStatus(200).wantFields("changes.#", 0)
	e.get("/api/queues/new").wantFields("archiveOf", "[a]", "tags.queues:archive-size", "2GiB")
	e.get("/api/queues/small").wantFields("archiveOf", "[c]", "tags.queues:archive-size", "1MiB")

	e.apply(file+"  d: {archive: busy}\n  busy: {tags: {'queues:archive-size': 1MiB}}\n").wantError(409, "not_accepted").wantText("busy holds messages")
	e.apply(file + "  d: {archive: d}\n").wantStatus(400).wantText("its own archive")
	e.apply(file + "  d.fifo: {archive: new}\n").wantStatus(400).wantText("same type")
	e.apply(file + "  d: {redrive: {deadLetterQueue: new, maxReceiveCount: 1}}\n").wantStatus(400).wantText("both an archive and a dead-letter queue")
}

func TestNamingAQueueNeverMakesItAnArchive(t *testing.T) {
	e := setup{api: withFiles}.stored(t).start(t)
	e.do("POST", "/api/queues", `{"name":"early","tags":{"queues:archive":"live"}}`).wantStatus(201)
	e.create("live")

	for _, queues := range []string{"{q: {archive: live}}", "{q: {archive: live}, live: {}}", "{q: {tags: {'queues:archive': live}}}", "{early: {archive: live}}"} {
		e.apply("queues: " + queues).wantStatus(400).wantText("The queue live is not an archive")
	}
	e.get("/api/queues?order=name").wantFields("queues.*.name", "[early live]").wantLacking("isArchive")
}

func TestArchiveTakesNoRedrivenMessages(t *testing.T) {
	e := withArchive(t)
	e.send("q", "live")

	const refusal = "cannot be moved to kept"
	e.do("POST", "/api/queues/q/redrive", `{"all":true,"destination":"kept","dryRun":true}`).wantStatus(400).wantText(refusal)
	e.do("POST", "/api/queues/kept/redrive", `{"destination":"kept",`+secondMinute+`}`).wantStatus(400).wantText(refusal)
	e.do("POST", "/api/queues/q/messages/31/redrive", `{"destination":"kept","message":{"body":"edited"}}`).wantStatus(400).wantText(refusal)
	e.get("/api/queues/q").wantFields("visible", 1)
}

func TestMissingArchiveIsCreatedWithoutAnotherChange(t *testing.T) {
	e := withArchive(t)
	e.do("DELETE", "/api/queues/kept?confirm=kept&accept=messages&accept=archived:q", nil).wantStatus(204)
	e.get("/api/queues/q").wantFields("archiveIsMissing", true)

	e.do("PATCH", "/api/queues/q", `{"createArchive":true}`).wantStatus(200).wantLacking("archiveIsMissing")
	e.get("/api/queues/kept").wantFields("archiveOf", "[q]")
}

// withDisk returns an environment whose store claims to use and to have free so many bytes.
func withDisk(t *testing.T, used, free int64) *env {
	t.Helper()
	disk := func() engine.StoreStatus { return engine.StoreStatus{DataBytes: used, FreeBytes: free} }
	return setup{api: withFiles, engine: engine.Options{Disk: disk}}.stored(t).start(t)
}

func TestDefaultArchivesLeaveRoomForABackup(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct{ used, free int64 }{{0, gib / 4}, {0, 4 * gib}, {2 * gib, 3 * gib}, {gib, 40 * gib}} {
		t.Run(fmt.Sprintf("%dMiBUsed%dMiBFree", c.used>>20, c.free>>20), func(t *testing.T) {
			e := withDisk(t, c.used, c.free)
			e.do("POST", "/api/queues", `{"name":"a","tags":{"queues:archive":"a-kept"},"createArchive":true}`).wantStatus(201)
			e.apply("queues: {b: {archive: b-kept}, c: {archive: c-kept}}").wantStatus(200)

			var growth int64
			for _, name := range []string{"a-kept", "b-kept", "c-kept"} {
				growth += 4 * e.open(name, engine.ActionInspect).ArchiveSize()
			}
			if need, left := c.used+growth+64<<20, c.free-growth; need > left {
				t.Errorf("a backup of the full archives needs %d bytes, but only %d are free", need, left)
			}
		})
	}

	e := withDisk(t, 0, 21*gib)
	e.apply("queues: {a: {archive: kept}}").wantStatus(200)
	e.get("/api/queues/kept").wantFields("tags.queues:archive-size", "2GiB").wantLacking("problems")
}

func TestArchiveOnAFullDiskIsSmallAndHasANotice(t *testing.T) {
	e := withDisk(t, 0, 8<<30)
	e.apply("queues: {a: {archive: a-kept}, large: {tags: {'queues:archive-size': 100GiB}}}").wantStatus(200)
	e.do("POST", "/api/queues", `{"name":"b","tags":{"queues:archive":"b-kept"},"createArchive":true}`).wantStatus(201)

	e.get("/api/queues/large").wantFields("tags.queues:archive-size", "100GiB").wantLacking("problems")
	for _, name := range []string{"a-kept", "b-kept"} {
		e.get("/api/queues/"+name).wantFields("problems.*.code", "[misconfigured]").wantText(name + " keeps only 8MiB")
		e.do("PATCH", "/api/queues/"+name, `{"tags":{"queues:archive-size":"1GiB"}}`).wantStatus(200).wantLacking("problems")
	}
}

// wantLacking checks that the response does not contain the text.
func (r response) wantLacking(text string) response {
	r.t.Helper()
	if body := r.Body.String(); strings.Contains(body, `"`+text+`"`) {
		r.t.Errorf("%s = %s, want no %q in it", r.call, body, text)
	}
	return r
}

func TestArchiveIsNoWayAroundADenyOnItsSource(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.stored(t).start(t).asOperator()
	for queue, archive := range map[string]string{"q": "kept", "other": "other-kept"} {
		e.do("POST", "/api/queues", fmt.Sprintf(`{"name":%q,"tags":{"queues:archive":%q},"createArchive":true}`, queue, archive)).wantStatus(201)
		e.send(queue, "secret")
		e.deleteAll(queue)
	}
	e.get("/api/queues/kept/messages/1/body").wantText("secret")

	e.deny("/api/queues/q", "sqs:ReceiveMessage")

	e.do("GET", "/api/queues/kept/messages/1/body", nil).wantError(403, "access_denied")
	e.do("POST", "/api/queues/kept/receive", `{}`).wantError(403, "access_denied")
	e.get("/api/queues/kept").wantFields("can.bodies", false)
	e.get("/api/queues/other-kept/messages/1/body").wantText("secret")

	e.do("PATCH", "/api/queues/kept", `{"tags":{"queues:archive-size":null},"accept":["archived:q"]}`).wantError(403, "access_denied")
	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":"other-kept"}}`).wantStatus(200)
	e.do("GET", "/api/queues/kept/messages/1/body", nil).wantError(403, "access_denied")
	e.do("GET", "/api/queues/other-kept/messages/1/body", nil).wantError(403, "access_denied")
}
