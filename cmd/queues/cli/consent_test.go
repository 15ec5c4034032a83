package cli_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"

	"queues/cmd/queues/server"
	"queues/gateway/gatewaytest"
)

// addLoss makes every dry run state a loss that no command knows.
func (f *fixture) addLoss() {
	const loss = `{"code":"unknown","text":"Messages fall off.","warning":true,"loss":true}`
	f.modify.Store(new(func(r *http.Response) {
		body, _ := io.ReadAll(r.Body) // the command rejects a truncated body
		r.Body.Close()

		body = bytes.Replace(body, []byte(`"effects":[{`), []byte(`"effects":[`+loss+`,{`), 1)
		body = bytes.Replace(body, []byte(`"effects":[]`), []byte(`"effects":[`+loss+`]`), 1)
		r.Header.Del("Content-Length")
		r.Body = io.NopCloser(bytes.NewReader(body))
	}))
}

func TestCommandsRefuseALossThatTheyDoNotKnow(t *testing.T) {
	t.Parallel()
	w := withDeadLetters(t, 1)
	w.mustRun("topic create orders", "topic subscribe orders jobs")
	w.addLoss()

	for _, command := range []string{
		"create other",
		"update jobs --delay 1s",
		"pause jobs",
		"purge dead --yes",
		"purge dead --where provider=acme --yes",
		"purge * --where provider=acme --yes",
		"delete dead --yes",
		"redrive dead --yes",
		"redrive dead --first",
		"topic create other",
		"topic subscribe orders dead",
		"topic unsubscribe orders jobs --yes",
		"topic delete orders --yes",
	} {
		w.run(piped(""), command).wantExit(2, "Messages fall off.", "nothing was changed")
	}

	w.wantQueues("dead jobs")
	w.wantVisible("dead", 2)
	w.run(piped(""), "topic show orders").wantExit(0, `"subscriptionCount":1`)
}

func TestLossNeedsForceOrItsOwnAnswer(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		flags string
		// answers is what the user types. If it is empty, the command runs in a script.
		answers   string
		wantExit  int
		wantMoved int
	}{
		{name: "Yes", flags: "--yes", wantExit: 2},
		{name: "YesInATerminal", flags: "--yes", answers: "y\n", wantExit: 2},
		{name: "ForceWithoutYes", flags: "--force", wantExit: 2},
		{name: "YesAndForce", flags: "--yes --force", wantMoved: 2},
		{name: "AnswerNo", answers: "r\nn\n", wantExit: 2},
		{name: "AnswerYes", answers: "r\ny\n", wantMoved: 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := withDeadLetters(t, 1)
			w.mustRun("update jobs --retention 1m --delay 2m --force")
			env := piped("")
			if c.answers != "" {
				env = typed(c.answers)
			}

			w.run(env, "redrive dead "+c.flags).wantExit(c.wantExit, "will expire before")
			w.wantVisible("dead", 2-c.wantMoved)
		})
	}
}

func TestQueuesAPIKeepsTheQueuesOfASubscription(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "billing", "dead")
	w.mustRun("topic create orders", "topic subscribe orders billing --dead-letter-queue dead")

	wantDeletion := func(queue string, want int) {
		t.Helper()
		request, err := http.NewRequest(http.MethodDelete, "http://"+w.app.Load().Addr()+"/v1/projects/000000000000/queues/"+queue, nil)
		w.must(err)
		request.Close = true
		response, err := w.proxy.Client().Do(request)
		w.must(err)

		got := gatewaytest.ReadResponse(t, response)
		if got.StatusCode != want || strings.Contains(got.Text, "queue_in_use") != (want == http.StatusConflict) {
			t.Errorf("deleting %s returned %d %s, want %d, and queue_in_use with a conflict", queue, got.StatusCode, got.Text, want)
		}
	}

	wantDeletion("billing", http.StatusConflict)
	wantDeletion("dead", http.StatusConflict)
	w.wantQueues("billing dead")

	w.mustRun("topic unsubscribe orders billing --yes")
	wantDeletion("billing", http.StatusNoContent)
}
