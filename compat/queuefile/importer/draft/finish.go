package draft

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

// Finish checks the queues and topics, and returns them as a file, with the notes.
func (d *Draft) Finish() (*queuefile.File, []configfile.Problem, error) {
	if d.spent > budget {
		return nil, d.notes.Sorted(), d.errors.Sorted()
	}
	file := d.emptyFile()
	for _, name := range slices.Sorted(maps.Keys(d.queues)) {
		q := d.queues[name]
		out := d.convert(q)
		d.check(q, out)
		file.Queues[name] = out
		if r := out.Redrive; r != nil && d.Find(r.DeadLetterQueue) == nil {
			d.Note(q.places["RedrivePolicy"], "the dead-letter queue %q is not declared here: it is added without settings", r.DeadLetterQueue)
			d.Declare(q.at, r.DeadLetterQueue)
			file.Queues[r.DeadLetterQueue] = &queuefile.Queue{}
		}
	}
	file.Topics = d.convertTopics()
	file.Functions = d.functions
	if len(d.errors) > 0 {
		return nil, d.notes.Sorted(), d.errors.Sorted()
	}
	if problems := validate(file); problems != nil {
		return nil, d.notes.Sorted(), problems
	}
	return file, d.notes.Sorted(), nil
}

func (d *Draft) emptyFile() *queuefile.File {
	return &queuefile.File{Namespace: queuefile.Namespace{Account: d.Home.Account, Region: d.Home.Region, Queues: map[string]*queuefile.Queue{}}}
}

func (d *Draft) convert(q *Queue) *queuefile.Queue {
	out := &queuefile.Queue{Attributes: map[string]string{}, Tags: q.Tags, Functions: q.Functions}
	for name, value := range q.attributes {
		at := q.places[name]
		switch {
		case value == "" && (strings.HasSuffix(name, "Policy") || name == "KmsMasterKeyId"): // removes it
		case name == "FifoQueue":
			if !strings.EqualFold(value, strconv.FormatBool(strings.HasSuffix(q.Name, ".fifo"))) {
				d.Fail(at, "queue %q: the name of a FIFO queue must end in .fifo, and no other name may", q.Name)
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

func (d *Draft) redrive(at Place, q *Queue, text string) *queuefile.Redrive {
	policy := struct {
		DeadLetterTargetArn string
		MaxReceiveCount     json.Number
	}{MaxReceiveCount: "10"} // AWS's default
	err := json.Unmarshal([]byte(text), &policy)
	count, countErr := strconv.Atoi(policy.MaxReceiveCount.String())
	arn := policy.DeadLetterTargetArn
	if err != nil || countErr != nil || !strings.HasPrefix(arn, "arn:") {
		d.Fail(at, "queue %q: RedrivePolicy must be JSON with a deadLetterTargetArn and a whole maxReceiveCount", q.Name)
		return nil
	}
	name := arn[strings.LastIndex(arn, ":")+1:]
	if local := d.ARN("sqs", name); local != arn {
		d.Note(at, "%q is taken as %q: set --region and --account if your clients use the first", arn, local)
	}
	return &queuefile.Redrive{DeadLetterQueue: name, MaxReceiveCount: count}
}

// check validates one queue alone, so that its mistakes get lines of the source.
func (d *Draft) check(q *Queue, out *queuefile.Queue) {
	alone := d.emptyFile()
	if out.Redrive != nil {
		alone.Queues[out.Redrive.DeadLetterQueue] = &queuefile.Queue{}
	}
	alone.Queues[q.Name] = out
	for _, p := range validate(alone) {
		d.Fail(q.placeOf(p.Text), "queue %q: %s", q.Name, p.Text)
	}
}

// placeOf returns the place of the longest attribute that a mistake names, or else that of the queue.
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

// validate returns the mistakes that queuefile finds, without places.
func validate(file *queuefile.File) configfile.Problems {
	data, err := queuefile.Marshal(file)
	if err == nil {
		_, err = queuefile.Parse("", data)
	}
	problems, ok := errors.AsType[configfile.Problems](err)
	if err != nil && !ok {
		return configfile.Problems{{Text: err.Error()}}
	}
	for i, p := range problems {
		problems[i] = configfile.Problem{Text: p.Text}
	}
	return problems
}
