package compat

import (
	"testing"

	"queues/engine"
)

func TestExemptionsFromActionNames(t *testing.T) {
	t.Parallel()
	allowing := func(actions string) string {
		return `{"Statement":{"Effect":"Allow","Principal":"*","Action":[` + actions + `]}}`
	}
	existing := &engine.Queue{Settings: engine.Settings{Extra: map[string]string{engine.ExtraPolicy: allowing(`"sqs:Get*"`)}}}

	for _, tt := range []struct {
		name    string
		actions string
		caller  Caller
		wantErr bool
	}{
		{name: "NewPatternIsRejected", actions: `"sqs:Get*","sqs:Send*"`, wantErr: true},
		{name: "StoredPattern", actions: `"sqs:Get*","sqs:SendMessage"`},
		{name: "OwnAction", actions: `"queue:Peek"`},
		{name: "LikeAnotherEmulator", actions: `"*"`, caller: Caller{Lenient: true}},
		{name: "AnyPolicyAction", actions: `"*"`, caller: Caller{AnyPolicyAction: true}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if err := checkActionNames(tt.caller, allowing(tt.actions), existing); (err != nil) != tt.wantErr {
				t.Errorf("checkActionNames(%s) = %v; want an error: %t", tt.actions, err, tt.wantErr)
			}
		})
	}
}
