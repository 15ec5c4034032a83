// Package draft collects the queues, topics, notes and errors that an importer finds.
package draft

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"queues/compat"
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

// ErrWithheld is wrapped in the error of [Draft.ReadFile] for a file that the source may not read.
// Importers need not report it, because their caller does.
var ErrWithheld = errors.New("hidden, or outside")

// Place is a position in an imported file. A zero Line means the whole file.
type Place struct {
	File string
	Line int
}

// Problem formats a message for this position, truncated to 400 characters.
func (p Place) Problem(format string, args ...any) configfile.Problem {
	return configfile.Problem{File: p.File, Line: p.Line, Text: fmt.Sprintf("%.400s", fmt.Sprintf(format, args...))}
}

// Beside resolves a relative path against the directory of p's file. An absolute path is returned
// unchanged.
func (p Place) Beside(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(filepath.Dir(p.File), path)
}

// Draft accumulates the resources, warnings and errors of one import.
type Draft struct {
	// Account and Region are the server's.
	Account string
	Region  string
	// Home is the namespace that the source names for its queues and topics, if any.
	Home      engine.Namespace
	LookupEnv func(string) (string, bool)
	ReadFile  func(string) ([]byte, error)
	// ReadManifest is ReadFile with a higher size limit, for the manifests of a CDK cloud assembly.
	// It defaults to ReadFile.
	ReadManifest func(string) ([]byte, error)
	// SkipsInvalidPolicies turns an invalid policy of a queue or topic from an error into a warning.
	SkipsInvalidPolicies bool
	// ReadsTablesAndBuckets makes an importer fill Tables and Buckets, and name those that have no name.
	ReadsTablesAndBuckets bool
	Tables                []queuefile.Table
	Buckets               []queuefile.Bucket
	// Skipped counts the resources and events of services other than SQS and SNS, except Tables and Buckets.
	Skipped int

	queues    map[engine.QueueName]*Queue
	topics    map[string]*Topic // by ARN
	functions map[engine.Namespace]map[string]queuefile.Function
	notes     configfile.Problems
	errors    configfile.Problems
	spent     int
	depth     int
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
	return resource{
		Tags:       map[string]string{},
		at:         at,
		attributes: map[string]string{},
		places:     map[string]Place{},
	}
}

// Place returns where the queue or topic is declared.
func (r *resource) Place() Place { return r.at }

// Set sets an attribute, by its name in SQS or SNS.
func (r *resource) Set(at Place, name, value string) {
	r.attributes[name] = value
	r.places[name] = at
}

// Queue is an imported queue with SQS attributes.
type Queue struct {
	resource
	Namespace engine.Namespace
	Name      string
	ARN       string
	URL       string
	Functions map[string]queuefile.Function
}

// Note adds a warning about a part of the source that was skipped or changed.
func (d *Draft) Note(at Place, format string, args ...any) {
	if d.spent <= budget {
		d.notes = append(d.notes, at.Problem(format, args...))
	}
}

// Detail is like [Draft.Note] for something that needs no action from the user.
func (d *Draft) Detail(at Place, format string, args ...any) {
	if d.spent <= budget {
		note := at.Problem(format, args...)
		note.IsDetail = true
		d.notes = append(d.notes, note)
	}
}

// Fail records an error in the source. The importer continues, so that it can report all errors at once.
func (d *Draft) Fail(at Place, format string, args ...any) {
	if d.spent <= budget { // later errors only follow from the exhausted budget
		d.errors = append(d.errors, at.Problem(format, args...))
	}
}

// Failed reports whether any error has been recorded.
func (d *Draft) Failed() bool { return len(d.errors) > 0 }

// Spend charges one step and size bytes to the import's work budget. If the budget is exhausted, it
// records an error and returns false.
func (d *Draft) Spend(at Place, size int) bool {
	if d.spent+stepCost+size > budget {
		d.Fail(at, "the input is too complex: it has a cycle, is nested too deeply, or expands beyond the size limit")
	}
	d.spent = min(d.spent+stepCost+size, budget+1)
	return d.spent <= budget
}

// Enter begins a recursive step, and returns false if the depth limit or the budget is exceeded. Call
// [Draft.Leave] afterwards in either case.
func (d *Draft) Enter(at Place) bool {
	d.depth++
	if d.depth > maxDepth {
		return d.Spend(at, budget)
	}
	return d.Spend(at, 0)
}

// Leave ends the step that Enter began.
func (d *Draft) Leave() { d.depth-- }

// Namespace returns the default account and region: the source's Home, or else the server's.
func (d *Draft) Namespace() engine.Namespace {
	return engine.Namespace{Account: cmp.Or(d.Home.Account, d.Account), Region: cmp.Or(d.Home.Region, d.Region)}
}

// ARN returns the ARN of a resource in the default namespace.
func (d *Draft) ARN(service, name string) string {
	return arn.New(service, d.Namespace().Region, d.Namespace().Account, name).String()
}

// QueueURL returns the URL that a queue would have on AWS.
func QueueURL(in engine.Namespace, name string) string {
	return fmt.Sprintf("https://sqs.%s.amazonaws.com/%s/%s", in.Region, in.Account, name)
}

// Find returns a declared queue of the default namespace, or nil.
func (d *Draft) Find(name string) *Queue { return d.findIn(d.Namespace(), name) }

func (d *Draft) findIn(in engine.Namespace, name string) *Queue {
	return d.queues[engine.QueueName{Namespace: in, Name: name}]
}

// Declare returns a queue of the default namespace, and adds it if it is new.
func (d *Draft) Declare(at Place, name string) *Queue { return d.DeclareIn(at, d.Namespace(), name) }

// DeclareIn is like [Draft.Declare] for any account and region.
func (d *Draft) DeclareIn(at Place, in engine.Namespace, name string) *Queue {
	if q := d.findIn(in, name); q != nil {
		return q
	}
	full := engine.QueueName{Namespace: in, Name: name}
	q := &Queue{
		resource:  newResource(at),
		Namespace: in,
		Name:      name,
		ARN:       compat.QueueARN(full),
		URL:       QueueURL(in, name),
		Functions: map[string]queuefile.Function{},
	}
	if d.queues == nil {
		d.queues = map[engine.QueueName]*Queue{}
	}
	d.queues[full] = q
	return q
}
