package main

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// anyAction groups the cases that apply to no single action.
const anyAction = "AnyAction"

// protocols are the two protocols, as test names say them.
var protocols = []string{"JSON", "Query"}

// coverage is the set of protocols in which a test passed.
type coverage map[string]bool

// report holds the results of one run.
type report struct {
	// conformance has the passed conformance cases by action, then by name.
	conformance map[string]map[string]coverage
	// bugReports has the covered bug reports by kind, then by name.
	bugReports map[int]map[string]coverage
	// kinds are the kinds' names, as far as their tests say them.
	kinds map[int]string
	// requirements names the client requirements that are met.
	requirements []string
	// replays counts the replayed requests by client.
	replays     map[string]int
	differences []difference
	// sns is the part on SNS. The fields above are about SQS.
	sns snsReport
	// clients is nil with -without-clients. kept is then the existing file's section on clients, if any.
	clients []client
	kept    []byte
}

var (
	// These patterns parse test names.
	kindName = regexp.MustCompile(`^Kind([0-9]{2})$`)
	diffName = regexp.MustCompile(`^TestDiff([0-9]{2})`)
)

// addResults classifies the tests of a run by name. A test that did not pass or occurs twice is an error.
// The test attribute "kind" names a bug category, and "report" (KindNN) links a conformance case to a
// bug report.
func (r *report) addResults(ended outcomes, said attributes) error {
	r.conformance = map[string]map[string]coverage{}
	r.bugReports = map[int]map[string]coverage{}
	r.kinds = map[int]string{}
	r.requirements = nil
	r.replays = map[string]int{}
	errs := []error{ended.notPassed()}
	from := map[string]string{} // the test that a case is in
	for _, name := range slices.Sorted(maps.Keys(ended)) {
		if ended[name] != "pass" {
			continue
		}
		parts := strings.Split(name, "/")
		last := parts[len(parts)-1]
		inProtocol := slices.Contains(protocols, last)
		switch {
		case strings.HasPrefix(name, "TestConformance") && len(parts) == 5 && inProtocol:
			caseID := parts[1] + "/" + parts[2]
			if other, ok := from[caseID]; ok && other != parts[0] {
				errs = append(errs, fmt.Errorf("the case %s occurs in %s and in %s", caseID, other, parts[0]))
			}
			from[caseID] = parts[0]
			markCovered(r.conformance, parts[1], parts[2], last)
			if kind := said[parts[0]+"/"+caseID]["report"]; kind != "" {
				errs = append(errs, r.addBugReport([]string{parts[0], kind, caseID, last}, said))
			}
		case strings.HasPrefix(name, "TestBugReports") && inProtocol:
			if err := r.addBugReport(parts, said); err != nil {
				errs = append(errs, err)
			}
		case strings.HasPrefix(name, "TestClientRequirements/") && len(parts) == 2:
			r.requirements = append(r.requirements, last)
		case strings.HasPrefix(name, "TestClientReplays/") && len(parts) == 3:
			r.replays[parts[1]]++
		default:
			r.sns.addResult(parts)
		}
	}
	if len(r.conformance) == 0 {
		errs = append(errs, errors.New("no conformance test ran"))
	}
	return errors.Join(append(errs, r.matchDifferences(ended))...)
}

// addBugReport records a passed bug report test, given the parts of its name.
func (r *report) addBugReport(parts []string, said attributes) error {
	m := kindName.FindStringSubmatch(parts[1])
	if m == nil || len(parts) < 4 {
		return fmt.Errorf("the test %s names no report of a kind", strings.Join(parts, "/"))
	}
	kind, _ := strconv.Atoi(m[1]) // it has two digits
	markCovered(r.bugReports, kind, parts[2], parts[len(parts)-1])
	if name := said[strings.Join(parts[:3], "/")]["kind"]; name != "" {
		r.kinds[kind] = name
	}
	return nil
}

// markCovered records that a test passed in a protocol.
func markCovered[K comparable](in map[K]map[string]coverage, group K, name, protocol string) {
	if in[group] == nil {
		in[group] = map[string]coverage{}
	}
	if in[group][name] == nil {
		in[group][name] = coverage{}
	}
	in[group][name][protocol] = true
}

// matchDifferences checks that each difference has a test that passed, and each
// such test a difference.
func (r *report) matchDifferences(ended outcomes) error {
	var errs []error
	tested := map[string]bool{}
	for name, outcome := range ended {
		if m := diffName.FindStringSubmatch(name); m != nil && !strings.Contains(name, "/") && outcome == "pass" {
			tested[m[1]] = true
		}
	}
	for _, d := range slices.Concat(r.differences, r.sns.differences) {
		if !tested[d.number] {
			errs = append(errs, fmt.Errorf("difference %s has no test that passes", d.number))
		}
		delete(tested, d.number)
	}
	for _, number := range slices.Sorted(maps.Keys(tested)) {
		errs = append(errs, fmt.Errorf("TestDiff%s is about no row of the differences", number))
	}
	return errors.Join(errs...)
}

// failures is an error that names the clients that failed; nil if none did.
func (r *report) failures() error {
	var errs []error
	for _, c := range r.clients {
		if c.Outcome != "passed" && c.Outcome != "skipped" {
			errs = append(errs, fmt.Errorf("client %s: %s: %s", c.Name, c.Outcome, c.Reason))
		}
	}
	return errors.Join(errs...)
}

// figures counts an action's passed cases in one protocol, its known differences, and the cases that apply
// only to the other protocol.
type figures struct{ covered, different, notApplicable int }

// figures counts an action's cases.
func (r *report) figures(action, protocol string) (f figures) {
	for _, c := range r.conformance[action] {
		if c[protocol] {
			f.covered++
		} else {
			f.notApplicable++
		}
	}
	for _, d := range r.differences {
		if d.concerns(action, protocol) {
			f.different++
		}
	}
	return f
}

// actions are all that have a case or a difference, in the order of their
// names, with AnyAction first.
func (r *report) actions() []string {
	seen := map[string]bool{}
	for a := range r.conformance {
		seen[a] = true
	}
	for _, d := range r.differences {
		for _, a := range d.actions {
			seen[a] = true
		}
	}
	delete(seen, anyAction)
	return append([]string{anyAction}, slices.Sorted(maps.Keys(seen))...)
}

// covered counts what is covered in a protocol, or in any if it is empty.
func covered[K comparable](groups map[K]map[string]coverage, protocol string) (n int) {
	for _, group := range groups {
		for _, c := range group {
			if c[protocol] || protocol == "" {
				n++
			}
		}
	}
	return n
}
