package api

import (
	"slices"
	"testing"

	"go.yaml.in/yaml/v4"
)

// withoutDryRun lists the operations that are neither a GET nor an action.
var withoutDryRun = []string{
	// They send, receive or settle messages.
	"sendMessages", "sendBytes", "loadMessages", "publish", "receiveMessage", "acknowledge", "testConsumer", "testChannel",
	"putWorker", "deleteWorker", "nextBatch", "answerBatch",
	// They change nothing.
	"explainMessage", "explainQueuePolicy", "explainTopicPolicy", "checkAccount", "checkUpstream", "createBackup",
	// They change only the caller's session.
	"createSession", "deleteSession", "startSignIn", "finishSignIn",
}

func TestEveryWriteHasADryRun(t *testing.T) {
	t.Parallel()
	var contract struct{ Paths map[string]pathItem }
	if err := yaml.Unmarshal([]byte(OpenAPI), &contract); err != nil {
		t.Fatal(err)
	}

	for path, item := range contract.Paths {
		for method, op := range item.Methods {
			isAction := actions[op.ID] != nil
			wantAction := method != "get" && !slices.Contains(withoutDryRun, op.ID)
			if isAction != wantAction {
				t.Errorf("%s %s: %s is in actions: %t, want %t", method, path, op.ID, isAction, wantAction)
			}

			hasParameter := slices.ContainsFunc(op.Parameters, func(p parameter) bool { return p.Ref == "#/components/parameters/dryRun" })
			takesDryRun := hasParameter || (method != "delete" && op.Body != nil)
			if isAction && !takesDryRun {
				t.Errorf("%s %s is an action, but the OpenAPI document gives it no way to ask for a dry run", method, path)
			}
		}
	}
}
