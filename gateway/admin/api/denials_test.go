package api_test

import (
	"fmt"
	"strings"
	"testing"
)

// deny gives the queue or topic at path a policy that denies an action to everybody.
func (e *env) deny(path, action string) {
	e.t.Helper()
	policy := `{"Statement":[{"Effect":"Deny","Principal":"*","Action":"` + action + `","Resource":"*"}]}`
	e.do("PATCH", path, fmt.Sprintf(`{"attributes":{"Policy":%q}}`, policy)).wantStatus(200)
}

func TestDenyHoldsForOperationsWithTheSameEffect(t *testing.T) {
	t.Parallel()
	// The operations are rows of the permission matrix.
	for action, operations := range map[string][]string{
		"sqs:ReceiveMessage":          {"exportMessages", "getMessageBody", "getShared", "listRecentOfQueue", "deadLetterMessage", "redriveMessage", "redriveMessages"},
		"sqs:DeleteMessage":           {"deleteMessage", "deleteMessages", "deadLetterMessage", "redriveMessage", "redriveMessages"},
		"sqs:ChangeMessageVisibility": {"releaseMessage"},
		"sqs:StartMessageMoveTask":    {"redriveMessage", "redriveMessages"},
	} {
		for _, operation := range operations {
			t.Run(action+"/"+operation, func(t *testing.T) {
				t.Parallel()
				e := setup{keys: true}.start(t).as("*", "queue:Operate")
				e.create("dlq")
				e.create("q", redrive("dlq", 5))
				sent := e.send("q", "held", "visible")
				e.receive("q", 1)
				e.deny("/api/queues/q", action)

				fill := strings.NewReplacer("HELD", fmt.Sprint(sent[0].Sequence), "ID", fmt.Sprint(sent[1].Sequence))
				method, rest, _ := strings.Cut(fill.Replace(matrix[operation].request), " ")
				path, body, _ := strings.Cut(rest, " ")
				e.do(method, "/api"+path, body).wantError(403, "access_denied")

				e.get("/api/queues/q").wantFields("visible", 1, "inFlight", 1)
			})
		}
	}
}

func TestDenyOfReceiveHidesBodiesInListings(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("*")
	e.create("q")
	e.deny("/api/queues/q", "sqs:ReceiveMessage")
	cursor := e.get("/api/queues/q/tail").at("next")
	sent := e.send("q", "private")

	for _, path := range []string{"messages", fmt.Sprint("messages/", sent[0].Sequence), "tail?full=true&after=" + cursor} {
		if got := e.get("/api/queues/q/" + path).wantStatus(200).Body.String(); strings.Contains(got, "private") {
			t.Errorf("GET %s = %s, want no body", path, got)
		}
	}
}

func TestDenyOfPurgeAllowsDeletingOnlyListedMessages(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("*")
	e.create("q")
	sent := e.send("q", "m")
	e.deny("/api/queues/q", "sqs:PurgeQueue")

	e.do("POST", "/api/queues/q/delete", `{"all":true,"confirm":"q"}`).wantError(403, "access_denied")
	e.do("POST", "/api/queues/q/delete", fmt.Sprintf(`{"sequences":["%d"],"accept":["messages"]}`, sent[0].Sequence)).wantStatus(200)
}

func TestDenyOfSubscribeHidesRecentMessages(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("*")
	e.topic("t")
	e.deny("/api/topics/t", "sns:Subscribe")

	e.do("GET", "/api/topics/t/messages", nil).wantError(403, "access_denied")
}

func TestDenyOfPublishPreventsChannelTest(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("*", "queue:Operate")
	e.topic("t")
	e.do("PUT", "/api/channels/team", `{"topic":"t"}`).wantStatus(200)
	e.do("POST", "/api/channels/team/test", nil).wantFields("delivered", true)

	e.deny("/api/topics/t", "sns:Publish")

	got := e.do("POST", "/api/channels/team/test", nil).wantStatus(403).Body.String()
	if want := "the topic's policy denies it"; !strings.Contains(got, want) {
		t.Errorf("POST /api/channels/team/test = %s, want %q", got, want)
	}
}
