package draft

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"queues/compat"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/base/configfile"
)

// Finish validates the draft, and returns it as a configuration file together with the warnings. The error
// is a [configfile.Problems].
func (d *Draft) Finish() (*queuefile.File, []configfile.Problem, error) {
	if d.spent > budget {
		return nil, d.notes.Sorted(), d.errors.Sorted()
	}

	file := d.emptyFile()
	for _, q := range slices.SortedFunc(maps.Values(d.queues), func(a, b *Queue) int { return strings.Compare(a.ARN, b.ARN) }) {
		const enforcePolicies = false
		if _, err := compat.CheckPolicy(q.attributes["Policy"], enforcePolicies); err != nil {
			d.skipPolicy(&q.resource, q.Name, cmp.Or[error](err.Cause, errors.New(err.Message)))
		}

		out := d.convert(q)
		d.check(q, out)
		queues := d.section(file, q.Namespace).Queues
		queues[q.Name] = out

		if r := out.Redrive; r != nil && d.findIn(q.Namespace, r.DeadLetterQueue) == nil {
			d.Note(q.places["RedrivePolicy"], "the dead-letter queue %q is not declared, so it is added with default settings", r.DeadLetterQueue)
			d.DeclareIn(q.at, q.Namespace, r.DeadLetterQueue)
			queues[r.DeadLetterQueue] = &queuefile.Queue{}
		}
	}

	file.Tables = d.Tables
	file.Buckets = d.Buckets
	d.addTopics(file)
	for in, functions := range d.functions {
		d.section(file, in).Functions = functions
	}
	slices.SortFunc(file.Namespaces, func(a, b queuefile.Namespace) int { return strings.Compare(a.Account+a.Region, b.Account+b.Region) })

	if len(d.errors) > 0 {
		return nil, d.notes.Sorted(), d.errors.Sorted()
	}
	if problems := validate(file); problems != nil {
		return nil, d.notes.Sorted(), problems
	}
	return file, d.notes.Sorted(), nil
}

// skipPolicy removes the invalid policy of a queue or topic if [Draft.SkipsInvalidPolicies] is set. Otherwise
// the later validation reports it.
func (d *Draft) skipPolicy(r *resource, name string, reason error) {
	if d.SkipsInvalidPolicies {
		d.Note(r.places["Policy"], "skipped the policy of %q, which a server without access keys does not need, because it is invalid: %v", name, reason)
		delete(r.attributes, "Policy")
	}
}

func (d *Draft) emptyFile() *queuefile.File { return &queuefile.File{Namespace: emptySection(d.Home)} }

func emptySection(in engine.Namespace) queuefile.Namespace {
	return queuefile.Namespace{
		Account: in.Account,
		Region:  in.Region,
		Queues:  map[string]*queuefile.Queue{},
		Topics:  map[string]*queuefile.Topic{},
	}
}

// section returns the part of file for an account and region, and adds it if necessary. The
// pointer is valid until the next call.
func (d *Draft) section(file *queuefile.File, in engine.Namespace) *queuefile.Namespace {
	if in == d.Namespace() {
		return &file.Namespace
	}
	i := slices.IndexFunc(file.Namespaces, func(n queuefile.Namespace) bool { return n.Account == in.Account && n.Region == in.Region })
	if i < 0 {
		i = len(file.Namespaces)
		file.Namespaces = append(file.Namespaces, emptySection(in))
	}
	return &file.Namespaces[i]
}

func (d *Draft) convert(q *Queue) *queuefile.Queue {
	out := &queuefile.Queue{Attributes: map[string]string{}, Tags: q.Tags, Functions: q.Functions}
	for name, value := range q.attributes {
		at := q.places[name]
		switch {
		case value == "" && (strings.HasSuffix(name, "Policy") || name == "KmsMasterKeyId"):
			continue // an empty value means that the attribute is not set
		case name == "FifoQueue":
			if !strings.EqualFold(value, strconv.FormatBool(strings.HasSuffix(q.Name, ".fifo"))) {
				d.Fail(at, "queue %q: the name must end in .fifo if and only if FifoQueue is true", q.Name)
			}
		case name == "RedrivePolicy":
			out.Redrive = d.redrive(at, q, value)
		case name != "Policy":
			out.Attributes[name] = value
		case json.Valid([]byte(value)):
			out.Policy = json.RawMessage(value)
		default:
			d.Fail(at, "queue %q: Policy is not JSON", q.Name)
		}
	}
	return out
}

// redrive parses a RedrivePolicy attribute. It reports an error and returns nil if the policy is invalid.
func (d *Draft) redrive(at Place, q *Queue, text string) *queuefile.Redrive {
	policy := struct {
		DeadLetterTargetArn string
		MaxReceiveCount     json.Number
	}{MaxReceiveCount: "10"} // AWS's default

	const invalidPolicy = "queue %q: RedrivePolicy must be JSON with a deadLetterTargetArn and a whole maxReceiveCount"
	if err := json.Unmarshal([]byte(text), &policy); err != nil {
		d.Fail(at, invalidPolicy, q.Name)
		return nil
	}

	arn := policy.DeadLetterTargetArn
	count, err := strconv.Atoi(policy.MaxReceiveCount.String())
	if err != nil || !strings.HasPrefix(arn, "arn:") {
		d.Fail(at, invalidPolicy, q.Name)
		return nil
	}

	name := arn[strings.LastIndex(arn, ":")+1:]
	if local := compat.QueueARN(engine.QueueName{Namespace: q.Namespace, Name: name}); local != arn {
		d.Note(at, "%q is replaced by %q: set --region and --account if your clients use the original ARN", arn, local)
	}
	return &queuefile.Redrive{DeadLetterQueue: name, MaxReceiveCount: count}
}

// check validates a queue in isolation, so that its errors can be reported at their lines in the source.
func (d *Draft) check(q *Queue, out *queuefile.Queue) {
	alone := d.emptyFile()
	queues := d.section(alone, q.Namespace).Queues
	if out.Redrive != nil {
		queues[out.Redrive.DeadLetterQueue] = &queuefile.Queue{}
	}
	queues[q.Name] = out
	for _, p := range validate(alone) {
		d.Fail(q.placeOf(p.Text), "queue %q: %s", q.Name, p.Text)
	}
}

// placeOf returns the position of the longest attribute name that an error message mentions, or else the
// position of the queue.
func (q *Queue) placeOf(mistake string) Place {
	at := q.at
	longest := 0
	for _, name := range slices.Sorted(maps.Keys(q.places)) {
		if len(name) >= longest && strings.Contains(mistake, name) {
			at = q.places[name]
			longest = len(name)
		}
	}
	return at
}

// validate returns the errors that [queuefile.Parse] finds in a file, without their positions.
func validate(file *queuefile.File) configfile.Problems {
	data, err := queuefile.Marshal(file)
	if err != nil {
		return configfile.Problems{{Text: err.Error()}}
	}

	_, err = queuefile.Parse("", data)
	problems, ok := errors.AsType[configfile.Problems](err)
	if err != nil && !ok {
		return configfile.Problems{{Text: err.Error()}}
	}
	for i, p := range problems {
		problems[i] = configfile.Problem{Text: p.Text}
	}
	return problems
}
