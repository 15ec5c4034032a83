package testbench

import (
	"fmt"
	"math/rand/v2"
	"net/http"

	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

func (b *Bench) reset(r *request) (any, error) {
	var in struct {
		Account    string `json:"account"`
		Region     string `json:"region"`
		Queue      string `json:"queue"`
		KeepQueues bool   `json:"keepQueues"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	scope := engine.QueueName{Namespace: engine.Namespace{Account: in.Account, Region: in.Region}, Name: in.Queue}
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
