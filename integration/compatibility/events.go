package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
)

// test is a test or subtest of a run.
type test struct {
	// suite is the last element of the package's path, such as "sqs".
	suite string
	name  string
	// outcome is "pass", "fail" or "skip", or empty if the test did not end.
	outcome string
	// attributes has the values of T.Attr by key.
	attributes map[string][]string
	subtests   []*test
}

// attribute returns the first value of an attribute, or "".
func (t *test) attribute(key string) string {
	if values := t.attributes[key]; len(values) > 0 {
		return values[0]
	}
	return ""
}

// ranIn reports whether a conformance case has a subtest for the protocol.
func (t *test) ranIn(protocol string) bool {
	return slices.ContainsFunc(t.subtests, func(sub *test) bool { return path.Base(sub.name) == protocol })
}

// hasInferredText reports whether a case or one of its subtests compared a guessed error text.
func (t *test) hasInferredText() bool {
	return t.attribute("error-text") == "inferred" || slices.ContainsFunc(t.subtests, (*test).hasInferredText)
}

// readTests parses the output of go test -json. It returns an error unless every package and test passed.
func readTests(events []byte) ([]*test, error) {
	var (
		tests  []*test // a package is a test without a name
		byName = map[string]*test{}
		output strings.Builder
	)
	for line := range bytes.Lines(events) {
		var event struct {
			Action  string
			Package string
			Test    string
			Output  string
			Key     string
			Value   string
		}
		if err := json.Unmarshal(line, &event); err != nil {
			return nil, fmt.Errorf("go test printed %q, which is not an event: %w", line, err)
		}
		if event.Test == "" {
			output.WriteString(event.Output)
		}
		if event.Package == "" {
			continue
		}

		key := event.Package + " " + event.Test
		current := byName[key]
		if current == nil {
			current = &test{suite: path.Base(event.Package), name: event.Test, attributes: map[string][]string{}}
			byName[key] = current
			tests = append(tests, current)
			if parent := byName[path.Dir(key)]; parent != nil {
				parent.subtests = append(parent.subtests, current)
			}
		}

		switch event.Action {
		case "pass", "fail", "skip":
			current.outcome = event.Action
		case "attr":
			current.attributes[event.Key] = append(current.attributes[event.Key], event.Value)
		}
	}

	if err := checkPassed(tests); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, &output)
	}
	return tests, nil
}

// checkPassed returns an error that names the innermost tests that did not pass.
func checkPassed(tests []*test) error {
	notPassed := func(t *test) bool { return t.outcome != "pass" }

	var errs []error
	for _, t := range tests {
		if notPassed(t) && !slices.ContainsFunc(t.subtests, notPassed) {
			errs = append(errs, fmt.Errorf("%s did not pass", path.Join(t.suite, t.name)))
		}
	}
	return errors.Join(errs...)
}
