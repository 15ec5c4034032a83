package cloudformation

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/compat/eventsource"
	"queues/compat/queuefile"
	"queues/engine/base/arn"
	"queues/engine/base/configfile"
	"queues/engine/topic"
)

const defaultTimeout = "3" // Lambda's, in seconds

// function is a Lambda function that a stack declares or refers to. It reaches the draft only
// through a mapping or a subscription, which leaves out the CDK's helper functions.
type function struct {
	stack *template
	// resource is nil if no stack declares the function.
	resource *yaml.Node
	// name is the function's name on the server, where names are unique across accounts and regions.
	name string
	// isAdded reports whether the draft has a function with that name.
	isAdded bool
	// invokeConfigs are its AWS::Lambda::EventInvokeConfig resources.
	invokeConfigs []stackNode
}

func (t *template) declareFunction(id string, resource *yaml.Node) {
	name, err := t.physicalName(id)
	if err != nil { // reported by the mapping or subscription that refers to the function
		return
	}
	key := t.localARN("lambda", "function:"+name).String()
	if other := t.functions[key]; other != nil {
		t.Fail(t.at(resource), "the name of %s: %v", id, t.duplicate("function", name, other.stack.path))
	}
	t.functions[key] = &function{stack: t, resource: resource, name: t.reserveFunctionName(name)}
}

// reserveFunctionName returns base, followed by a number if base is taken.
func (d *deployment) reserveFunctionName(base string) string {
	name := fitName(base)
	for n := 2; d.functionNames[name] && d.Spend(draft.Place{File: d.sourcePath}, 0); n++ {
		name = fitName(fmt.Sprint(base, "-", n))
	}
	d.functionNames[name] = true
	return name
}

// parseFunction splits a function's name, partial ARN or ARN into the function's ARN and its alias or version.
func (t *template) parseFunction(text string) (unqualified arn.ARN, qualifier string) {
	unqualified, isARN := arn.Parse(text)
	if !isARN {
		unqualified = t.localARN("lambda", "")
	}
	if _, after, ok := strings.Cut(text, ":function:"); ok {
		text = after
	}
	name, qualifier, _ := strings.Cut(text, ":")
	unqualified.Resource = "function:" + name
	return unqualified, qualifier
}

// findFunction returns the Lambda function whose name or ARN is text. If no stack declares the function,
// it registers and returns a placeholder whose resource field is nil.
func (t *template) findFunction(text string) *function {
	name, _ := t.parseFunction(text)
	local := t.localARN("lambda", name.Resource).String()
	if f := cmp.Or(t.functions[name.String()], t.functions[local]); f != nil {
		return f
	}
	t.functions[local] = &function{stack: t, name: t.reserveFunctionName(topic.FunctionOf(local))}
	return t.functions[local]
}

// source holds the settings of an event source mapping.
type source struct {
	FunctionName                   string
	Enabled                        string
	BatchSize                      int `json:",string"`
	MaximumBatchingWindowInSeconds int `json:",string"`
	FunctionResponseTypes          []string
	FilterCriteria                 struct{ Filters []struct{ Pattern string } }
	ScalingConfig                  struct {
		MaximumConcurrency int `json:",string"`
	}
}

// source evaluates the properties of an event source mapping, and warns about unsupported properties.
func (t *template) source(properties *yaml.Node) (s source, err error) {
	settings := []string{"FunctionName", "Enabled", "BatchSize", "MaximumBatchingWindowInSeconds", "FunctionResponseTypes", "FilterCriteria", "ScalingConfig"}
	for key, value := range configfile.Fields(properties) {
		if slices.Contains(settings, key.Value) {
			err = t.decode(build(key, object{key.Value: value}), &s)
		} else if key.Value != "EventSourceArn" && key.Value != "Tags" {
			t.skipOn(errors.New("this event source setting is not supported"), key)
		}
		if errors.Is(err, errShape) {
			return s, invalid("%s has the wrong type", key.Value)
		}
		if err != nil {
			return s, err
		}
	}
	return s, nil
}

// readsOtherService reports whether an event source mapping reads a stream or a message broker.
func (t *template) readsOtherService(properties *yaml.Node) bool {
	var text string
	if t.decode(configfile.Field(properties, "EventSourceArn"), &text) == nil {
		if source, ok := arn.Parse(text); ok {
			return source.Service != "sqs"
		}
	}
	has := func(name string) bool { return configfile.Field(properties, name) != nil }
	return slices.ContainsFunc([]string{"StartingPosition", "Topics", "Queues", "SourceAccessConfigurations"}, has)
}

// mapping imports an AWS::Lambda::EventSourceMapping by adding its function as a consumer of its queue. It
// skips event sources other than SQS, and returns an error for a disabled or invalid mapping.
func (t *template) mapping(id, properties *yaml.Node) error {
	if t.readsOtherService(properties) {
		t.foreign[mappingType]++
		return nil
	}
	if err := requireFields(properties, "FunctionName", "EventSourceArn"); err != nil {
		return err
	}

	q, err := t.queueAt(configfile.Field(properties, "EventSourceArn"))
	if err != nil {
		return err
	}

	s, err := t.source(properties)
	if err != nil {
		return err
	}
	if isFalse(s.Enabled) {
		return errors.New("it is not enabled")
	}
	if n := len(s.FilterCriteria.Filters); n > eventsource.MaxFilters { // omitting a filter would delete its messages
		return fmt.Errorf("it has %d filters, and this server supports %d", n, eventsource.MaxFilters)
	}

	f := t.findFunction(s.FunctionName)
	if f.resource == nil {
		t.Note(t.at(id), "the function %q is not in this template: its timeout is unknown", f.name)
	}

	out, err := f.settings(atMost(t, eventsource.MaxConcurrency, id, "MaximumConcurrency", s.ScalingConfig.MaximumConcurrency))
	if err != nil {
		return err
	}

	maxWindow, maxBatchSize := int(eventsource.MaxBatchTimeout.Seconds()), eventsource.MaxBatchSize
	if strings.HasSuffix(q.Name, ".fifo") {
		maxWindow = 0
	}

	window := atMost(t, maxWindow, id, "MaximumBatchingWindowInSeconds", s.MaximumBatchingWindowInSeconds)
	if window == 0 {
		maxBatchSize = eventsource.DefaultBatchSize
	}
	out.BatchSize = atMost(t, maxBatchSize, id, "BatchSize", s.BatchSize)
	out.BatchTimeoutSeconds = float64(window)
	out.ItemFailures = new(slices.Contains(s.FunctionResponseTypes, "ReportBatchItemFailures"))

	for _, filter := range s.FilterCriteria.Filters {
		if !json.Valid([]byte(filter.Pattern)) {
			return invalid("a filter's Pattern is not JSON")
		}
		out.Filters = append(out.Filters, json.RawMessage(filter.Pattern))
	}

	// On the server a function has one queue, so each further source needs its own name.
	name := f.name
	if f.isAdded {
		name = t.reserveFunctionName(f.name)
	}
	f.isAdded = true
	out.Program = f.programOrNote(t.at(id), name)
	q.Functions[name] = out
	return nil
}

// atMost returns the value of a function's setting. It reduces a value above the server's limit, with a
// warning instead of an error, because Lambda's quotas change and the queues are useful either way.
func atMost[N int | float64](t *template, limit N, at *yaml.Node, setting string, value N) N {
	if value > limit {
		t.Note(t.at(at), "%s is reduced from %v to %v, the most that this server supports for this function", setting, value, limit)
	}
	return min(value, limit)
}

// settings returns the function's timeout and concurrency. limit is the concurrency of its event source, or zero.
func (f *function) settings(limit int) (out queuefile.Function, err error) {
	t := f.stack
	if f.resource != nil {
		timeout := json.Number(defaultTimeout)
		if err := t.decode(propertyOf(f.resource, "Timeout"), &timeout); err != nil {
			t.skipOn(err, build(f.resource, "the Timeout of "+f.name))
		} else if out.RequestTimeoutSeconds, err = timeout.Float64(); err != nil {
			return out, err
		}
		out.RequestTimeoutSeconds = atMost(t, eventsource.MaxTimeout.Seconds(), f.resource, "the Timeout of "+f.name, out.RequestTimeoutSeconds)
	}

	out.MaxConcurrency, err = t.concurrency(f.resource, limit)
	return out, err
}

// concurrency returns the lower of a function's reserved concurrency and the limit of its event
// source. Zero means no limit.
func (t *template) concurrency(function *yaml.Node, limit int) (int, error) {
	var reserved json.Number
	if err := t.decode(propertyOf(function, "ReservedConcurrentExecutions"), &reserved); err != nil {
		t.Note(t.at(function), "skipped ReservedConcurrentExecutions: %v", err)
	}

	n, err := reserved.Int64()
	if isReserved := err == nil && n >= 0; !isReserved {
		return limit, nil
	}
	if n == 0 {
		return 0, errors.New("its function has a reserved concurrency of 0, which stops it")
	}
	return min(int(n), cmp.Or(limit, eventsource.MaxConcurrency)), nil
}

// programOrNote returns a function's program. If the code cannot be imported, it adds a warning that
// explains how to run the function manually.
func (f *function) programOrNote(at draft.Place, name string) queuefile.Program {
	p, err := f.stack.program(f.resource)
	if err != nil {
		f.stack.Note(at, "the code of %s is not imported (%v): run it with queues run %[1]s -- COMMAND", name, err)
	} else if !p.CanRun() {
		f.stack.Note(at, "the code of %s is not imported: run it with queues run %[1]s -- COMMAND", name)
	}
	return p
}
