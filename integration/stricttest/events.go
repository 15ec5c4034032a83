package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// event is one line of go test -json.
type event struct {
	Action  string
	Package string
	Test    string
	Output  string
}

// packageRun is a package whose tests run.
type packageRun struct {
	// output holds the output of each test that has not passed yet, and order lists
	// the tests by first output. The package's own output is under "".
	output map[string]*strings.Builder
	order  []string
	// skipped are the tests that were skipped and may not be.
	skipped []string
}

// report turns the events of go test -json into text.
type report struct {
	out io.Writer
	// verbose prints all output as it arrives.
	verbose bool
	// maySkip reports whether the test "PACKAGE TEST" may be skipped.
	maySkip func(name string) bool
	// started has every package, with the names of the tests and benchmarks that it started.
	started map[string][]string
	// failed lists the packages that failed.
	failed []string
}

// read prints what go test prints without -json: the summary line of each
// package, and before it whatever failed. It fails when a test was skipped that
// is not allowed; that a test failed is for go test to report.
func (r *report) read(events io.Reader) error {
	r.started = map[string][]string{}
	var errs []error
	packages := map[string]*packageRun{}
	lines := bufio.NewReader(events)

	for {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return errors.Join(errs...)
		} else if err != nil {
			return err
		}

		var e event
		if err := json.Unmarshal(line, &e); err != nil {
			return fmt.Errorf("go test says %q: %w", line, err)
		}

		p := packages[e.Package]
		if p == nil {
			p = &packageRun{output: map[string]*strings.Builder{}}
			packages[e.Package] = p
		}

		text := ""
		switch {
		case e.Action == "start":
			r.started[e.Package] = nil
		case e.Action == "run":
			r.started[e.Package] = append(r.started[e.Package], e.Test)
		case e.Action == "build-output", e.Action == "output" && r.verbose:
			text = e.Output
		case e.Action == "output":
			p.print(e.Test, e.Output)
		case e.Test != "" && e.Action == "skip" && !r.maySkip(e.Package+" "+e.Test):
			p.skipped = append(p.skipped, e.Test)
		case e.Test != "" && (e.Action == "pass" || e.Action == "skip"):
			p.forget(e.Test)
		case e.Test == "" && (e.Action == "pass" || e.Action == "skip" || e.Action == "fail"):
			text = p.summary(e.Action == "fail", e.Package)
			if e.Action == "fail" {
				r.failed = append(r.failed, e.Package)
			}
			for _, test := range p.skipped {
				errs = append(errs, fmt.Errorf("%s %s was skipped, and %s does not have it", e.Package, test, skipsFile))
			}
			delete(packages, e.Package)
		}

		if _, err := io.WriteString(r.out, text); err != nil {
			return err
		}
	}
}

// print keeps what a test prints until it is known how it ends.
func (p *packageRun) print(test, text string) {
	if strings.HasPrefix(text, "=== ") {
		return
	}
	if p.output[test] == nil {
		p.output[test] = &strings.Builder{}
		p.order = append(p.order, test)
	}
	p.output[test].WriteString(text)
}

// forget discards the output of a test that did not fail, unless it contains a race report. go test
// attributes such a report to the test that printed last, which can be any of several parallel tests.
func (p *packageRun) forget(test string) {
	if output := p.output[test]; output != nil && !strings.Contains(output.String(), "WARNING: DATA RACE") {
		delete(p.output, test)
	}
}

// summary returns the output for a finished package: everything that did not
// pass, then its summary line.
func (p *packageRun) summary(failed bool, name string) string {
	own := ""
	if p.output[""] != nil {
		own = p.output[""].String()
	}

	text := ""
	for _, test := range p.order {
		said := p.output[test]
		if test != "" && said != nil {
			text += said.String()
		}
	}

	switch {
	case failed:
		return text + own
	case len(p.skipped) > 0:
		return text + fmt.Sprintf("FAIL\t%s\t[%d skipped]\n", name, len(p.skipped))
	default:
		own = strings.TrimSuffix(own, "\n")
		return text + own[strings.LastIndexByte(own, '\n')+1:] + "\n"
	}
}
