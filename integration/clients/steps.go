package main

import (
	"bufio"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// fullSteps are the steps of a client that covers the whole API of SQS.
var fullSteps = []string{
	"create", "find", "tags", "send", "receive", "visibility", "delete", "batch", "long-poll", "cut-off",
	"fifo", "dead-letter", "move-task", "purge", "delete-queue", "missing-queue",
}

// topicSteps are the steps of a client that covers SNS.
var topicSteps = []string{"create-topic", "subscribe", "publish", "publish-batch", "fifo-topic", "list-topics", "missing-topic"}

// deploymentSteps are the steps that show how a client copes with a server in production: it recognizes
// throttling, keeps working after a restart, and can authenticate with an endpoint token.
var deploymentSteps = []string{"throttling", "restart", "endpoint-token"}

// outcome is how a step or a client ended.
type outcome string

const (
	passed  outcome = "passed"
	failed  outcome = "failed"
	skipped outcome = "skipped"
)

// step is one line of a script's report.
type step struct {
	Name    string  `json:"name"`
	Outcome outcome `json:"outcome"`
	// Reason says why, unless it passed.
	Reason string `json:"reason,omitempty"`
}

// scriptReport is a script's parsed output.
type scriptReport struct {
	version string
	steps   []step
	// done is true if the script ran to its end.
	done bool
	// other holds the lines that are no part of the report.
	other []string
}

// testLine matches a result line of go test.
var testLine = regexp.MustCompile(`^ *--- (PASS|FAIL|SKIP): (\S+) \([0-9.]+s\)$`)

// testOutcomes are the outcomes of Go's tests.
var testOutcomes = map[string]outcome{"PASS": passed, "FAIL": failed, "SKIP": skipped}

// parse reads a script's output. It never fails: unknown lines go to other, and verify reports missing
// steps. It calls restart for each line that asks for a restart of the server.
func parse(r io.Reader, restart func()) scriptReport {
	var a scriptReport
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		line := strings.TrimRight(lines.Text(), " \r")
		verb, rest, _ := strings.Cut(line, " ")
		name, reason, _ := strings.Cut(strings.TrimPrefix(rest, "ok "), ": ")
		test := testLine.FindStringSubmatch(line)

		switch {
		case line == "done":
			a.done = true
		case line == "restart":
			restart()
		case verb == "version":
			a.version = rest
		case verb == "ok" && rest != "":
			a.steps = append(a.steps, step{Name: rest, Outcome: passed, Reason: ""})
		case verb == "not" && strings.HasPrefix(rest, "ok "):
			a.steps = append(a.steps, step{Name: name, Outcome: failed, Reason: reason})
		case verb == "skip" && reason != "":
			a.steps = append(a.steps, step{Name: name, Outcome: skipped, Reason: reason})
		case test != nil:
			s := step{Name: test[2], Outcome: testOutcomes[test[1]]}
			if s.Outcome == skipped {
				s.Reason = "its own tests skip it"
			}
			a.steps = append(a.steps, s)
		case line != "":
			a.other = append(a.other, line)
		}
	}

	if err := lines.Err(); err != nil {
		a.other = append(a.other, err.Error())
	}
	return a
}

// verify returns the reasons why the script failed, or nothing if it passed. exit is the error of its
// process.
func (r scriptReport) verify(required []string, exit error) []string {
	var why []string
	ran := 0
	reported := map[string]bool{}
	for _, s := range r.steps {
		if reported[s.Name] {
			why = append(why, fmt.Sprintf("%s: reported twice", s.Name))
		}
		reported[s.Name] = true
		switch s.Outcome {
		case passed:
			ran++
		case failed:
			why = append(why, strings.TrimSuffix(s.Name+": "+s.Reason, ": "))
		}
	}

	if !r.done {
		why = append(why, "its script did not come to the end")
	}
	for _, name := range required {
		if !reported[name] {
			why = append(why, fmt.Sprintf("%s: not reported", name))
		}
	}
	if ran == 0 {
		why = append(why, "no step passed")
	}
	if exit != nil && (r.done && len(why) == 0 || !r.done) {
		why = append(why, "its script: "+exit.Error())
	}
	return slices.Clip(why)
}
