package main

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
)

// anyAction groups the cases that apply to no single action.
const anyAction = "AnyAction"

// report holds the results of one run. The template reads its exported fields and methods.
type report struct {
	tests       []*test
	differences []difference

	AWSTests map[string]*awsTest
	// Clients is nil with -without-clients. KeptClients is then the existing report's section on clients, if any.
	Clients     []client
	KeptClients string
}

// check returns an error if the report would be incomplete or untrue.
func (r *report) check() error {
	errs := []error{r.checkDifferences(), r.linkAWSTests()}

	for _, suite := range []string{"sqs", "sns"} {
		if r.Total(suite).Cases == 0 {
			errs = append(errs, fmt.Errorf("no conformance case ran in the suite %s", suite))
		}
	}
	for _, c := range r.Clients {
		if c.Outcome != "passed" && c.Outcome != "skipped" {
			errs = append(errs, fmt.Errorf("client %s: %s: %s", c.Name, c.Outcome, c.Reason))
		}
	}
	return errors.Join(errs...)
}

// counts describes a group of conformance cases.
type counts struct {
	Cases      int
	Observed   int
	Documented int
	Inferred   int
	// InferredText counts the observed and documented cases that compare a guessed error text.
	InferredText int
	Portable     int
	JSON         int
	Query        int
	Differences  int
}

func (c *counts) add(t *test) {
	c.Cases++

	evidence := t.attribute("evidence")
	switch evidence {
	case "observed":
		c.Observed++
	case "documented":
		c.Documented++
	default:
		c.Inferred++
	}
	if evidence != "inferred" && t.hasInferredText() {
		c.InferredText++
	}

	if t.attribute("portable") == "true" {
		c.Portable++
	}
	if t.ranIn("JSON") {
		c.JSON++
	}
	if t.ranIn("Query") {
		c.Query++
	}
}

// Total counts the cases and differences of the given suites.
func (r *report) Total(suites ...string) (total counts) {
	for _, t := range r.tests {
		if slices.Contains(suites, t.suite) && t.attribute("action") != "" {
			total.add(t)
		}
	}

	for _, d := range r.differences {
		if slices.Contains(suites, d.suite) {
			total.Differences++
		}
	}
	return total
}

// ByAction counts a suite's cases and differences for each action.
func (r *report) ByAction(suite string) map[string]*counts {
	actions := map[string]*counts{}
	countsOf := func(action string) *counts {
		if actions[action] == nil {
			actions[action] = &counts{}
		}
		return actions[action]
	}

	for _, t := range r.tests {
		if action := t.attribute("action"); t.suite == suite && action != "" {
			countsOf(action).add(t)
		}
	}

	for _, d := range r.differences {
		for _, action := range d.actions {
			if d.suite == suite {
				countsOf(action).Differences++
			}
		}
	}
	return actions
}

// BugReports counts the regression tests for each kind of bug report.
func (r *report) BugReports() map[string]int {
	kinds := map[string]int{}
	for _, t := range r.tests {
		if kind := t.attribute("bug-report"); kind != "" {
			kinds[kind]++
		}
	}
	return kinds
}

// Requirements counts the tests that name clients which depend on their behavior.
func (r *report) Requirements() (n int) {
	for _, t := range r.tests {
		if t.attribute("required-by") != "" {
			n++
		}
	}
	return n
}

// Replays counts the tests named TestClientReplays/CLIENT/NAME for each client.
func (r *report) Replays() map[string]int {
	clients := map[string]int{}
	for _, t := range r.tests {
		if parts := strings.Split(t.name, "/"); parts[0] == "TestClientReplays" && len(parts) == 3 {
			clients[parts[1]]++
		}
	}
	return clients
}

// StartUps lists the SNS clients that have a test named TestStartUp/CLIENT.
func (r *report) StartUps() string {
	var clients []string
	for _, t := range r.tests {
		if path.Dir(t.name) == "TestStartUp" {
			clients = append(clients, path.Base(t.name))
		}
	}

	slices.Sort(clients)
	return strings.Join(clients, ", ")
}
