package loadgen

import (
	"bytes"
	"slices"
)

// Check reports whether the body of a 200 response is correct. Checks search for
// substrings instead of parsing, to keep the generator cheap.
type Check func(r *Request, body []byte) bool

// Nothing accepts the response of an action without output.
func Nothing(r *Request, body []byte) bool {
	if r.wire.Protocol == JSON {
		return len(body) == 0
	}
	return contains(body, []byte("<"+r.Action.String()+"Response")) && !contains(body, []byte("Result"))
}

// Queue accepts a response with the given queue URL.
func Queue(url string) Check {
	return func(r *Request, body []byte) bool {
		rest, ok := r.wire.Protocol.next(body, memberQueueURL)
		if ok && r.wire.Protocol == JSON {
			rest, ok = bytes.CutPrefix(rest, []byte{'"'})
		}
		rest, same := bytes.CutPrefix(rest, []byte(url))
		return ok && same && len(rest) > 0 && (rest[0] == '"' || rest[0] == '<')
	}
}

// Queues accepts a list in which exactly n queue names start with prefix.
func Queues(prefix string, n int) Check { return Times("/"+prefix, n) }

// Times accepts a response that contains text n times.
func Times(text string, n int) Check {
	wanted := []byte(text)
	return func(_ *Request, body []byte) bool { return bytes.Count(body, wanted) == n }
}

// Members accepts a response that contains the member n times.
func Members(name string, n int) Check {
	m := newMember(name)
	return func(r *Request, body []byte) bool { return r.wire.Protocol.count(body, m) == n }
}

// Texts accepts a response with at least these members, given as alternating names and
// values. It and the checks below expect compact JSON, as SQS writes it, and values
// that need no escaping.
func Texts(members ...string) Check {
	return all(members, func(name, value string) string { return "<" + name + ">" + value + "</" + name + ">" })
}

// Attributes accepts a response with at least these attributes, given as alternating
// names and values.
func Attributes(attributes ...string) Check {
	return all(attributes, func(name, value string) string { return "<Name>" + name + "</Name><Value>" + value + "</Value>" })
}

// Tags accepts a response with exactly these tags, given as alternating keys and
// values.
func Tags(tags ...string) Check {
	have := all(tags, func(key, value string) string { return "<Key>" + key + "</Key><Value>" + value + "</Value>" })
	n := len(tags) / 2
	return func(r *Request, body []byte) bool {
		if !have(r, body) {
			return false
		}
		if r.wire.Protocol == Query {
			return bytes.Count(body, []byte("<Key>")) == n
		}
		return n == 0 && !contains(body, []byte(`"Tags"`)) || bytes.Count(body, []byte{'"'}) == 4*n+2
	}
}

// all accepts a response that contains all the name-value pairs. xml formats a pair for
// Query; the JSON form is always the same.
func all(pairs []string, xml func(name, value string) string) Check {
	var wanted [][2][]byte
	for i := 0; i+1 < len(pairs); i += 2 {
		name := pairs[i]
		value := pairs[i+1]
		wanted = append(wanted, [2][]byte{JSON: []byte(`"` + name + `":"` + value + `"`), Query: []byte(xml(name, value))})
	}
	return func(r *Request, body []byte) bool {
		return !slices.ContainsFunc(wanted, func(w [2][]byte) bool { return !contains(body, w[r.wire.Protocol]) })
	}
}

var memberTaskHandle = newMember("TaskHandle")

// TaskHandleIn returns the handle in the response to the start of a move task, or empty
// if there is none.
func (w *Wire) TaskHandleIn(body []byte) string { return w.Protocol.first(body, memberTaskHandle) }
