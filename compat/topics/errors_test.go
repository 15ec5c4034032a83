package topics

import (
	"testing"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sns"
)

// The SDKs retry it, so a Publish gets through once the switch has ended.
func TestNotLocalErrorNamesTheQueue(t *testing.T) {
	t.Parallel()
	got := translate(&engine.Error{Code: engine.NotLocal, Text: "the queue q still sends to its upstream"})
	if got.Kind != protocol.ServiceUnavailable || got.Message != "Nothing was done: the queue q still sends to its upstream" {
		t.Errorf("translate(NotLocal) = %+v, want ServiceUnavailable with the queue's name", got)
	}
}

// Terraform retries InvalidParameter for minutes, so only a policy that AWS rejects too may get that code.
func TestOnlyMalformedPolicyIsAnInvalidParameter(t *testing.T) {
	t.Parallel()
	for statement, want := range map[string]*protocol.Kind{
		`{"Effect":"Maybe","Principal":"*","Action":"sns:Publish"}`:                                                  sns.InvalidParameter,
		`{"Effect":"Allow","Principal":"*","Action":"sns:Publish","Condition":{"StringEquals":{"aws:Mood":"good"}}}`: sns.ValidationError,
	} {
		a := attributeChange{Options: Options{HasAuthorizer: true}, attributes: map[string]string{}}
		err := setAll(map[string]string{"Policy": `{"Statement":[` + statement + `]}`}, a.setTopicAttribute)
		if err == nil || translate(err).Kind != want {
			t.Errorf("setting the statement %s returned %v, want %s", statement, err, want.Shape)
		}
	}
}
