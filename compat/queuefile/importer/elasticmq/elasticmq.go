// Package elasticmq reads ElasticMQ's configuration file.
//
// The file is in HOCON (https://github.com/lightbend/config/blob/main/HOCON.md). The scanner
// and the parser build a tree with line numbers, and its substitutions are resolved as the
// settings are read. The items of lists are dropped. Only files can be included.
package elasticmq

import (
	"fmt"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"queues/compat/queuefile/importer/draft"
)

type reader struct {
	*draft.Draft
	root *node
	used map[string]bool // top-level keys that were read or substituted
}

// Read adds the queues of a configuration to d, and returns its server settings.
func Read(d *draft.Draft, path string, data []byte) *Server {
	r := &reader{Draft: d, root: &node{kind: object, fields: map[string]*node{}}, used: map[string]bool{}}
	if !parse(d, path, data, r.root) {
		return &Server{}
	}
	server := r.server()
	d.Home.Account = server.Account
	d.Home.Region = server.Region
	queues := maps.Collect(r.section("queues"))
	for name, n := range queues {
		d.Declare(n.at, "", name)
	}
	for _, name := range slices.Sorted(maps.Keys(queues)) {
		r.queue(d.Find("", name), queues[name])
	}
	for key, n := range r.root.fields {
		switch {
		case r.used[key]:
		case key == "queues-storage" || key == "messages-storage":
			d.Note(n.at, "skipped %s: use --data to keep queues and messages", key)
		default:
			d.Note(n.at, "skipped %q: Queues has no such setting", key)
		}
	}
	return server
}

func (r *reader) section(key string) iter.Seq2[string, *node] {
	r.used[key] = true
	return r.each(r.resolve(r.root.fields[key]))
}

// each yields the fields of an object that have a value.
func (r *reader) each(n *node) iter.Seq2[string, *node] {
	return func(yield func(string, *node) bool) {
		if n == nil || n.kind == null || !r.Spend(n.at, 0) {
			return
		}
		if n.kind != object {
			r.Fail(n.at, "expected settings in braces")
		}
		for _, key := range slices.Sorted(maps.Keys(n.fields)) {
			v := r.resolve(n.fields[key])
			if v != nil && r.Spend(v.at, len(key)+len(v.text)) && v.kind != null && !yield(key, v) {
				return
			}
		}
	}
}

var hyphen = regexp.MustCompile(`-[a-z]`)

// camelCase turns a key of ElasticMQ 2, such as copy-to, into its older spelling.
func camelCase(key string) string {
	return hyphen.ReplaceAllStringFunc(key, func(s string) string { return strings.ToUpper(s[1:]) })
}

func (r *reader) queue(q *draft.Queue, n *node) {
	for key, v := range r.each(n) {
		switch camelCase(key) {
		case "defaultVisibilityTimeout":
			q.Set(v.at, "VisibilityTimeout", r.seconds(v))
		case "delay":
			q.Set(v.at, "DelaySeconds", r.seconds(v))
		case "receiveMessageWait":
			q.Set(v.at, "ReceiveMessageWaitTimeSeconds", r.seconds(v))
		case "messageRetentionPeriod":
			q.Set(v.at, "MessageRetentionPeriod", r.seconds(v))
		case "maximumMessageSize":
			q.Set(v.at, "MaximumMessageSize", r.bytes(v))
		case "fifo":
			r.fifo(q, v)
		case "contentBasedDeduplication":
			if r.boolean(v) { // SQS refuses even false on a standard queue
				q.Set(v.at, "ContentBasedDeduplication", "true")
			}
		case "deadLettersQueue":
			r.deadLetters(q, v)
		case "tags":
			for name, tag := range r.each(v) {
				q.Tags[name] = r.text(tag)
			}
		case "copyTo", "moveTo":
			r.Note(v.at, "skipped %s, which SQS does not have: messages sent to %q will not reach %q", key, q.Name, v.text)
		default:
			r.Fail(v.at, "unknown key %q: a queue has defaultVisibilityTimeout, delay, receiveMessageWait, "+
				"deadLettersQueue, fifo, contentBasedDeduplication and tags", key)
		}
	}
}

func (r *reader) fifo(q *draft.Queue, n *node) {
	switch {
	case n.kind == object:
		r.Fail(n.at, "a name with a dot needs quotes: %q", q.Name+".fifo")
	case r.boolean(n) && !strings.HasSuffix(q.Name, ".fifo"):
		r.Fail(n.at, "the name of a FIFO queue must end in .fifo: write %q, with the quotes; ElasticMQ gives the queue that name too", q.Name+".fifo")
	default:
		q.Set(n.at, "FifoQueue", strconv.FormatBool(r.boolean(n)))
	}
}

func (r *reader) deadLetters(q *draft.Queue, n *node) {
	var name, count *node
	for key, v := range r.each(n) {
		switch camelCase(key) {
		case "name":
			name = v
		case "maxReceiveCount":
			count = v
		default:
			r.Fail(v.at, "unknown key %q in deadLettersQueue", key)
		}
	}
	if name == nil || count == nil {
		r.Fail(n.at, "deadLettersQueue needs name and maxReceiveCount")
	} else if dead := r.Find("", r.text(name)); dead == nil {
		r.Fail(name.at, "the dead-letter queue %q is not declared: add it under queues", name.text)
	} else {
		q.Set(n.at, "RedrivePolicy", fmt.Sprintf(`{"deadLetterTargetArn":%q,"maxReceiveCount":%d}`, dead.ARN, r.number(count)))
	}
}
