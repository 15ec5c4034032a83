package testbench

import (
	"net/http"
	"strconv"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/testbench/fault"
	"queues/gateway/internal/jsonapi"
)

type faultList struct {
	Faults []fault.Status `json:"faults"`
}

func (b *Bench) handleFaults() {
	b.handle("GET /test/faults", func(*request) (any, error) { return faultList{b.options.Faults.List()}, nil })
	b.handle("POST /test/faults", b.addFault)
	b.handle("DELETE /test/faults", b.removeFaults, "queue", "account")
	b.handle("DELETE /test/faults/{id}", b.removeFault)
}

func (b *Bench) addFault(r *request) (any, error) {
	var in struct {
		fault.Rule
		Delay durationText `json:"delay"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	rule := withPlainNames(in.Rule)
	rule.Delay = string(in.Delay)
	if _, err := b.namespace(rule.Account, rule.Region); err != nil {
		return nil, err
	}

	added, err := b.options.Faults.Add(rule)
	if err != nil {
		return nil, jsonapi.Invalid("The rule is not set: %v.", err)
	}
	return faultList{added}, nil
}

// withPlainNames returns the fault injection rule with any queue URL, queue ARN or topic ARN replaced by a
// bare name. The account and region move to the rule's own fields.
func withPlainNames(rule fault.Rule) fault.Rule {
	space := engine.Namespace{Account: rule.Account, Region: rule.Region}
	if name, ok := topics.ParseTopicARN(rule.Topic); ok {
		rule.Topic = name.Name
		space = name.Namespace
	}
	if name, ok := compat.ParseQueue(rule.Queue, space); ok {
		rule.Queue = name.Name
		space = name.Namespace
	}

	rule.Account = space.Account
	rule.Region = space.Region
	return rule
}

func (b *Bench) removeFaults(r *request) (any, error) {
	for name := range r.query.Values {
		if r.query.Get(name) == "" { // an unset variable must not remove the rules of other tests
			return nil, jsonapi.Invalid("The parameter %s is empty.", name)
		}
	}

	scope, ok := compat.ParseQueue(r.query.Get("queue"), engine.Namespace{Account: r.query.Get("account")})
	if !ok {
		return nil, jsonapi.Invalid("The parameter queue must be a name, URL or ARN.")
	}

	b.options.Faults.RemoveWithin(scope)
	return nil, nil
}

func (b *Bench) removeFault(r *request) (any, error) {
	id, err := strconv.Atoi(r.vars["id"])
	if err != nil || !b.options.Faults.Remove(id) {
		return nil, jsonapi.Errorf(http.StatusNotFound, "not_found", "No rule has this id.")
	}
	return nil, nil
}
