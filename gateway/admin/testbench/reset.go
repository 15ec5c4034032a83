package testbench

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"

	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

func (b *Bench) reset(r *request) (any, error) {
	// Raw, so that a test's unset variable, "" or null, is an error and does not reset everything.
	var in struct {
		Account    json.RawMessage `json:"account"`
		Region     json.RawMessage `json:"region"`
		Queue      json.RawMessage `json:"queue"`
		KeepQueues bool            `json:"keepQueues"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	var scope engine.QueueName
	for part, given := range map[*string]json.RawMessage{&scope.Account: in.Account, &scope.Region: in.Region, &scope.Name: in.Queue} {
		if given == nil {
			continue
		}
		if json.Unmarshal(given, part) != nil || *part == "" {
			return nil, jsonapi.Invalid("Account, region and queue must be strings that are not empty. Leave one out to mean all.")
		}
	}

	name, err := b.queueName(scope.Name, scope.Account, scope.Region)
	if err != nil {
		return nil, err
	}

	if scope.Name != "" {
		if _, err := r.lookup(name); err != nil {
			return nil, err
		}
		scope = name
		in.KeepQueues = true
	}

	b.options.Faults.Reset(scope)
	return nil, b.options.Reset(r.ctx, scope, in.KeepQueues)
}

// newNamespace returns credentials for a random account, which isolates a test. It stores nothing, because
// without authentication a 12-digit access key ID selects the account.
func (b *Bench) newNamespace(r *request) (any, error) {
	if err := r.decode(&struct{}{}); err != nil {
		return nil, err
	}
	if b.options.Engine.HasAuthorizer() {
		return nil, jsonapi.Errorf(http.StatusConflict, "has_keys", "With access keys, each key has its account. Give each test a key of another account.")
	}
	account := fmt.Sprint(1e11 + rand.Int64N(9e11))
	return map[string]string{
		"account":         account,
		"region":          b.options.Home.Region,
		"endpoint":        b.options.Endpoint(r.exchange.Host()),
		"accessKeyId":     account,
		"secretAccessKey": "test",
	}, nil
}
