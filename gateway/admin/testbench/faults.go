package testbench

import (
	"net/http"
	"strconv"
	"strings"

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
	b.handle("POST /test/faults/verify", b.verifyFaults)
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

// verifyFaults fails if a rule has matched no call, because its test has then run without the fault.
func (b *Bench) verifyFaults(r *request) (any, error) {
	if err := r.decode(&struct{}{}); err != nil {
		return nil, err
	}

	var unused []string
	for _, rule := range b.options.Faults.TakeUnused() {
		unused = append(unused, describeRule(rule))
	}
	if len(unused) == 0 {
		return nil, nil
	}

	return nil, jsonapi.Errorf(http.StatusExpectationFailed, "unused_faults",
		"These faults were never triggered, because no call matched them: %.2000s. Check their names, including the suffix .fifo, or set optional if a fault may stay unused.",
		strings.Join(unused, "; "))
}

// describeRule returns a rule's kind and filters, such as "throttle queue=orders".
func describeRule(rule fault.Rule) string {
	text := string(rule.Kind)
	for _, filter := range [][2]string{{"queue", rule.Queue}, {"topic", rule.Topic}, {"action", rule.Action}, {"account", rule.Account}, {"region", rule.Region}} {
		if filter[1] != "" {
			text += " " + filter[0] + "=" + filter[1]
		}
	}
	return text
}

func (b *Bench) removeFaults(r *request) (any, error) {
	scope, ok := compat.ParseQueue(r.query.Get("queue"), engine.Namespace{Account: r.query.Get("account")})
	if !ok {
		return nil, jsonapi.Invalid("The parameter queue must be a name, URL or ARN.")
	}

	if _, err := b.namespace(scope.Account, scope.Region); err != nil {
		return nil, err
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
