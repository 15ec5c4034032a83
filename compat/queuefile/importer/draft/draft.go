// Package draft collects the queues, topics, notes and errors that an importer finds.
package draft

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/base/arn"
	"queues/engine/base/configfile"
)

// Limits of one import. The budget counts bytes, and each step costs as much as stepCost bytes.
const (
	budget   = 32 << 20
	stepCost = 64
	maxDepth = 200
)

// ErrWithheld is in the error of [Draft.ReadFile] for a file that the source may not read. A note
// has named that file.
var ErrWithheld = errors.New("hidden, or outside")

// Place is a line of a source.
type Place struct {
	File string
	Line int
}

// Problem returns a text at this place.
func (p Place) Problem(format string, args ...any) configfile.Problem {
	return configfile.Problem{File: p.File, Line: p.Line, Text: fmt.Sprintf("%.400s", fmt.Sprintf(format, args...))}
}

// Beside resolves a path that the source names.
func (p Place) Beside(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(filepath.Dir(p.File), path)
}

// Draft is an import in progress.
type Draft struct {
	// Account and Region are the server's.
	Account, Region string
	// Home is the namespace that the source names for all its queues, if any.
	Home      engine.Namespace
	LookupEnv func(string) (string, bool)
	ReadFile  func(string) ([]byte, error)

	queues        map[string]*Queue // by name
	topics        map[string]*Topic // by ARN
	functions     map[string]queuefile.Function
	notes, errors configfile.Problems
	spent, depth  int
}

// resource is what queues and topics have in common.
type resource struct {
	Tags map[string]string

	at         Place
	attributes map[string]string
	// places say where each attribute was set.
	places map[string]Place
}

func newResource(at Place) resource {
	return resource{Tags: map[string]string{}, at: at, attributes: map[string]string{}, places: map[string]Place{}}
}

// Set sets an attribute, by its name in SQS or SNS.
func (r *resource) Set(at Place, name, value string) {
	r.attributes[name] = value
	r.places[name] = at
}

// Queue is a queue in the terms of SQS.
type Queue struct {
	resource
	Name, ARN, URL string
	Functions      map[string]queuefile.Function
}

// Note reports something that is left out or changed.
func (d *Draft) Note(at Place, format string, args ...any) {
	if d.spent <= budget {
		d.notes = append(d.notes, at.Problem(format, args...))
	}
}

// Fail reports a mistake. The importer goes on, to find the others.
func (d *Draft) Fail(at Place, format string, args ...any) {
	if d.spent <= budget { // later errors only follow from the exhausted budget
		d.errors = append(d.errors, at.Problem(format, args...))
	}
}

// Spend charges one step that handles size bytes, and reports whether the importer may go on.
func (d *Draft) Spend(at Place, size int) bool {
	if d.spent+stepCost+size > budget {
		d.Fail(at, "too much to read: this loops, nests or grows beyond the importer's limit")
	}
	d.spent = min(d.spent+stepCost+size, budget+1)
	return d.spent <= budget
}

// Enter is Spend for a step that may recurse. Each call needs a Leave.
func (d *Draft) Enter(at Place) bool {
	d.depth++
	if d.depth > maxDepth {
		return d.Spend(at, budget)
	}
	return d.Spend(at, 0)
}

// Leave ends the step that Enter began.
func (d *Draft) Leave() { d.depth-- }

// ARN returns the ARN of a resource of the source.
func (d *Draft) ARN(service, name string) string {
	return arn.New(service, cmp.Or(d.Home.Region, d.Region), cmp.Or(d.Home.Account, d.Account), name).String()
}

// URL returns the URL that a queue would have on AWS.
func (d *Draft) URL(name string) string {
	return fmt.Sprintf("https://sqs.%s.amazonaws.com/%s/%s", cmp.Or(d.Home.Region, d.Region), cmp.Or(d.Home.Account, d.Account), name)
}

// Find returns a declared queue, or nil.
func (d *Draft) Find(name string) *Queue { return d.queues[name] }

// Declare returns a queue, and adds it if it is new.
func (d *Draft) Declare(at Place, name string) *Queue {
	if q := d.Find(name); q != nil {
		return q
	}
	q := &Queue{resource: newResource(at), Name: name, ARN: d.ARN("sqs", name), URL: d.URL(name), Functions: map[string]queuefile.Function{}}
	if d.queues == nil {
		d.queues = map[string]*Queue{}
	}
	d.queues[name] = q
	return q
}
