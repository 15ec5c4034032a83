package cli_test

import (
	"testing"

	"queues/cmd/queues/server"
)

func TestURLOrARNNamesAQueue(t *testing.T) {
	t.Setenv("QUEUES_REGION", "eu-north-1")
	const (
		arn = "arn:aws:sqs:eu-west-1:111122223333:jobs"
		url = "http://sqs.example.com/queue/eu-west-1/111122223333/jobs"
	)
	w := newFixture(t, server.Config{})
	w.run(piped(""), "create "+arn+" --dead-letter-queue "+url+"-dead").wantExit(0, `"arn":"`+arn+`"`, `"deadLetterQueue":"jobs-dead"`)
	w.run(piped(""), "send "+url+" hello").wantExit(0)
	w.run(piped(""), "list "+arn).wantExit(0, `"visible":1`)
	w.run(piped(""), "show http://localhost:9324/111122223333/jobs --region eu-west-1").wantExit(0, "hello")

	h := newHandler(t)
	w.run(typed(""), "run "+url+"-dead --url "+h.URL).awaitOutput("Region eu-west-1.").stop("jobs-dead: 0 available")
	w.function(h, arn+"-dead").awaitOutput("Region eu-west-1.").stop("jobs-dead: 0 available")

	w.run(piped(""), "show "+arn+" --region us-east-1").wantExit(2, "URL or ARN specifies eu-west-1")
	w.run(piped(""), "redrive jobs-dead --yes --to "+arn).wantExit(2, "another region or account")
	w.run(piped(""), "show "+arn+" --source arn:aws:sqs:eu-west-1:000000000000:other").wantExit(2, "another region or account")
	w.run(piped(""), "purge old/jobs --yes").wantExit(2, "not the name, URL or ARN")
	w.run(piped(""), "delete "+url+" --yes").wantExit(0, `"deleted":true`)
}

func TestURLOfAnotherServerChangesNothing(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs", "dead")
	w.send("jobs", "a")

	for _, base := range []string{"http://sqs.example.com:9424", "https://sqs.us-east-1.amazonaws.com"} {
		url := base + "/000000000000/jobs"
		for _, line := range []string{
			"purge " + url + " --yes",
			"redrive jobs --to " + url,
			"send " + url + " b",
			"receive " + url + " --delete",
			"redrive dead --yes --to " + url,
		} {
			w.run(piped(""), line).wantExit(2, "does not match the server at "+w.proxy.URL)
		}
		w.run(piped(""), "show "+url).wantExit(0, "may belong to another server")
	}

	w.wantVisible("jobs", 1)
	w.run(piped(""), "purge 000000000000/jobs --yes").wantExit(0, "on the server at "+w.proxy.URL)
	w.run(piped(""), "delete jobs --yes").wantExit(0, "on the server at "+w.proxy.URL)
}

func TestEmptyNameIsRejected(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")

	w.run(piped(""), "send", "", "x").wantExit(2, "<queue> is empty")
	w.run(piped(""), "migrate check", "").wantExit(2, "<queue> is empty")
	w.run(piped(""), "alarm delete", "").wantExit(2, "<alarm> is empty")
	w.run(piped(""), "update jobs", "--dead-letter-queue", "").wantExit(2, "--dead-letter-queue is empty")
	w.run(piped(""), "list", "").wantExit(0, "jobs")
}
