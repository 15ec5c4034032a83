package api_test

import (
	"testing"
	"time"

	"queues/engine"
)

func TestNoticeOfADeletedSourceEndsWhenItsNameUsesTheArchive(t *testing.T) {
	e := withArchive(t)
	e.must(e.open("q", engine.ActionDelete).Delete(t.Context()))
	e.advance(time.Hour)
	e.create("q")
	e.get("/api/queues/kept").wantFields("problems.*.code", "[not_archived]").wantText("deleted 1 queue that used this archive (q)")

	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":"kept"}}`).wantStatus(200)
	e.get("/api/queues/kept").wantLacking("not_archived")

	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:archive":null}}`).wantStatus(200)
	e.get("/api/queues/kept").wantLacking("not_archived")
}

func TestNoticeOfADeletedSourceLastsUntilItIsDismissed(t *testing.T) {
	e := withArchive(t)
	e.do("POST", "/api/queues", `{"name":"other","tags":{"queues:archive":"kept"}}`).wantStatus(201)
	e.must(e.open("q", engine.ActionDelete).Delete(t.Context()))
	e.advance(30 * 24 * time.Hour)
	e.get("/api/queues/kept").wantText("this archive (q)")

	e.do("POST", "/api/queues/kept/dismiss", `{"code":"not_archived"}`).wantStatus(200).wantLacking("not_archived")

	e.must(e.open("other", engine.ActionDelete).Delete(t.Context()))
	e.advance(time.Minute)
	e.get("/api/queues/kept").wantText("this archive (other)")
}

func TestGapOutlastsAQueueThatHadTheNameOfASource(t *testing.T) {
	e := withArchive(t)
	e.must(e.open("q", engine.ActionDelete).Delete(t.Context()))
	e.advance(2 * time.Minute)
	e.create("q")
	e.advance(2 * time.Minute)
	e.must(e.open("q", engine.ActionDelete).Delete(t.Context()))
	e.advance(2 * time.Minute)

	e.do("POST", "/api/queues/kept/redrive", `{"arrivedFrom":"2026-03-04T03:07:00Z","arrivedBefore":"2026-03-04T03:08:00Z","dryRun":true}`).
		wantStatus(200).wantText("gap:not_set_up:q", "between 2026-03-04T03:06:00Z and 2026-03-04T03:08:00Z")
}

func TestMessageThatIsLoadedIntoAnArchiveKeepsItsSource(t *testing.T) {
	t.Parallel()
	e := withProtectedArchive(t)
	saved := e.get("/api/messages.jsonl?queues=*&archives=true").Body.String()

	e.as("sqs:SendMessage@kept").do("POST", "/api/load?queue=*&force=true", saved).wantError(403, "access_denied")
	e.do("POST", "/api/load?queue=*&force=true", saved).wantStatus(200).wantFields("queues.kept", 1)

	e.do("POST", "/api/queues/kept/redrive", `{"sequences":["2"]}`).wantStatus(200).wantFields("count", 1)
	e.get("/api/queues/q/messages/2/body").wantText("secret")
}

func TestEveryLoadIntoAnArchiveNeedsForce(t *testing.T) {
	t.Parallel()
	e := withArchive(t)
	e.send("q", "waiting")
	ofQueue := e.get("/api/queues/q/messages.jsonl").Body.String()
	ofArchive := e.get("/api/queues/kept/messages.jsonl").Body.String()
	ofErasure := e.get("/api/messages.jsonl?queues=kept*&archives=true").Body.String()

	e.do("POST", "/api/load?queue=kept", ofQueue).wantError(400, "into_archive")
	e.do("POST", "/api/load?queue=kept", ofArchive).wantError(400, "into_archive")
	e.do("POST", "/api/load?queue=*&dryRun=true", ofErasure).wantError(400, "into_archive")

	e.do("POST", "/api/load?queue=kept&force=true", ofQueue).wantStatus(200).wantFields("queues.kept", 1)
}

func TestArchivedMessagesOfAPatternLoadIntoTheirSourceUnlessErased(t *testing.T) {
	t.Parallel()
	e := withArchive(t)
	e.send("kept", "without a source")
	const load = "/api/load?queue=*&dryRun=true&force=true"

	saved := e.get("/api/messages.jsonl?queues=*")
	e.do("POST", load, saved.Body.String()).wantStatus(200).wantFields("queues.q", 30, "queues.kept", 1)

	erased := e.get("/api/messages.jsonl?queues=*&archives=true")
	e.do("POST", load, erased.Body.String()).wantStatus(200).wantFields("queues.q", nil, "queues.kept", 31)
}

// withProtectedArchive returns an environment with keys, in which the archive kept has one message of the queue q.
func withProtectedArchive(t *testing.T) *env {
	t.Helper()
	e := setup{keys: true}.stored(t).start(t).asOperator()
	e.do("POST", "/api/queues", `{"name":"q","tags":{"queues:archive":"kept"},"createArchive":true}`).wantStatus(201)
	e.send("q", "secret")
	e.deleteAll("q")
	return e
}

func TestEndingAnArchiveThatProtectsMessagesIsALoss(t *testing.T) {
	t.Parallel()
	e := withProtectedArchive(t)

	e.do("PATCH", "/api/queues/kept", `{"tags":{"queues:archive-size":null},"accept":["archived:q"]}`).
		wantStatus(409).wantText("no longer protects", `"loss":true`)
	e.do("PATCH", "/api/queues/kept", `{"tags":{"queues:archive-size":null},"accept":["archived:q","archive-exposes"]}`).wantStatus(200)
}

func TestDenialOfAnArchiveNamesItsSourceAndTheRemedy(t *testing.T) {
	t.Parallel()
	e := withProtectedArchive(t)
	e.deny("/api/queues/q", "sqs:ReceiveMessage")
	e.do("PATCH", "/api/queues/q", `{"attributes":{"Policy":""}}`).wantStatus(200)

	e.do("GET", "/api/queues/kept/messages/1/body", nil).wantError(403, "access_denied").wantText("messages of the queue q", "give q another policy")

	e.deny("/api/queues/q", "sqs:PurgeQueue")
	e.get("/api/queues/kept/messages/1/body").wantText("secret")
}

func TestLastingDenyKeepsMessagesInTheArchive(t *testing.T) {
	t.Parallel()
	e := withProtectedArchive(t)
	e.deny("/api/queues/q", "sqs:ReceiveMessage")
	e.do("PATCH", "/api/queues/q", `{"attributes":{"Policy":""}}`).wantStatus(200)
	withoutPeek := e.as("sqs:*", "queue:Edit")

	for _, user := range []*env{e, withoutPeek} {
		for path, body := range map[string]string{
			"redrive":                `{"sequences":["1"]}`,
			"messages/1/redrive":     `{"message":{"body":"edited"}}`,
			"messages/1/dead-letter": `{}`,
		} {
			user.do("POST", "/api/queues/kept/"+path, body).wantError(403, "access_denied").wantText("messages of the queue q")
		}
	}

	e.deny("/api/queues/q", "sqs:PurgeQueue")
	withoutPeek.do("POST", "/api/queues/kept/redrive", `{"sequences":["1"]}`).wantStatus(200).wantFields("count", 1)
}
