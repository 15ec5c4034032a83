package cli_test

import (
	"testing"

	"queues/cmd/queues/server"
)

func TestURLOrARNNamesAQueue(t *testing.T) {
	t.Setenv("QUEUES_REGION", "eu-north-1")
	const (
		arn = "arn:aws:sqs:eu-west-1:111122223333:jobs"
		url = "https://sqs.eu-west-1.amazonaws.com/111122223333/jobs"
	)
	w := newFixture(t, server.Config{})
	w.run(piped(""), "create "+arn+" --dead-letter-queue "+url+"-dead").ends(0, `"arn":"`+arn+`"`, `"deadLetterQueue":"jobs-dead"`)
	w.run(piped(""), "send "+url+" hello").ends(0)
	w.run(piped(""), "ls "+arn).ends(0, `"visible":1`)
	w.run(piped(""), "show http://localhost:9324/111122223333/jobs --region eu-west-1").ends(0, "hello")
	h := newHandler(t)
	w.run(typed(""), "listen "+url+"-dead --to "+h.URL).says("Region eu-west-1.").stop("jobs-dead: 0 visible")
	w.function(h, arn+"-dead").says("Region eu-west-1.").stop("jobs-dead: 0 visible")

	w.run(piped(""), "show "+arn+" --region us-east-1").ends(2, "URL or ARN says eu-west-1")
	w.run(piped(""), "redrive jobs-dead --yes --to "+arn).ends(2, "another region or account")
	w.run(piped(""), "show "+arn+" --from arn:aws:sqs:eu-west-1:000000000000:other").ends(2, "another region or account")
	w.run(piped(""), "purge old/jobs --confirm jobs").ends(2, "not the name, URL or ARN")
	w.run(piped(""), "rm "+url+" --confirm "+url).ends(0, `"deleted":true`)
}
