// Package tracing finds the trace that a message belongs to, so that a push or a function can
// continue it. The server records no spans of its own.
//
// Senders write these values, and they end up in HTTP headers. So one that is malformed is not
// passed on. The message itself keeps it.
package tracing

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/topic/envelope"
)

// The names of the headers, and of the message attributes in which OpenTelemetry's propagators carry them.
const (
	parentName = "traceparent"
	stateName  = "tracestate"
	xrayName   = "X-Amzn-Trace-Id"
)

// https://www.w3.org/TR/trace-context/#traceparent-header
// https://docs.aws.amazon.com/xray/latest/devguide/xray-concepts.html#xray-concepts-tracingheader
var (
	parentForm = regexp.MustCompile(`^[0-9a-f]{2}-([0-9a-f]{8})([0-9a-f]{24})-([0-9a-f]{16})-[0-9a-f]([0-9a-f])$`)
	stateForm  = regexp.MustCompile(`^[!-~][ -~]{0,511}$`)
	xrayForm   = regexp.MustCompile(`^([ -~]*; ?)?Root=1-[0-9a-f]{8}-[0-9a-f]{24}(;[ -~]*)?$`)
)

// maxBytes bounds each value. It is the limit of a message's trace header.
const maxBytes = 1024

// Context names a trace. Each field is a valid value of its header, or empty.
type Context struct {
	// Parent and State are W3C's traceparent and tracestate. There is no State without a Parent.
	Parent, State string
	// XRay is AWS's X-Amzn-Trace-Id.
	XRay string
}

// Of returns the context in a message's attributes, or else in its trace header. The attributes
// of a topic's copy may be in its envelope.
func Of(m *engine.Message) Context {
	c := Context{
		Parent: cmp.Or(valid(parentForm, attribute(m, parentName)), valid(parentForm, m.Trace)),
		XRay:   cmp.Or(valid(xrayForm, attribute(m, xrayName)), valid(xrayForm, m.Trace)),
	}
	if c.Parent != "" {
		c.State = valid(stateForm, attribute(m, stateName))
	}
	return c
}

// OfBatch returns the context that all messages share. It is zero if they differ: a request has
// one parent, and must not count the work for the others to it.
func OfBatch(messages []engine.Delivery) (shared Context) {
	for i := range messages {
		c := Of(&messages[i].Message)
		if i > 0 && c != shared {
			return Context{}
		}
		shared = c
	}
	return shared
}

func attribute(m *engine.Message, name string) string {
	for _, a := range m.Attributes {
		if strings.EqualFold(a.Name, name) {
			return string(a.Value)
		}
	}
	return envelope.Attribute(m.Body, name)
}

// valid returns the value if it has the form, and else "".
func valid(form *regexp.Regexp, value string) string {
	if len(value) > maxBytes || !form.MatchString(value) {
		return ""
	}
	return value
}

// Attributes returns the fields that are set, under the names of their headers. [Of] reads them back.
func (c Context) Attributes() (attributes []engine.Attribute) {
	add := func(name, value string) {
		if value != "" {
			attributes = append(attributes, engine.Attribute{Name: name, Type: "String", Value: []byte(value)})
		}
	}
	add(xrayName, c.XRay)
	add(parentName, c.Parent)
	add(stateName, c.State)
	return attributes
}

// ForLambda returns the trace in X-Ray's form, which is all that the Lambda Runtime API carries.
// X-Ray's libraries fail without a root, a parent and a sampling decision, so it makes up those
// that are missing, from the time and 32 random hexadecimal digits.
func (c Context) ForLambda(now time.Time, random string) string {
	header := cmp.Or(c.XRay, c.parentAsXRay(), fmt.Sprintf("Root=1-%08x-%s", now.Unix(), random[:24]))
	if !strings.Contains(header, "Parent=") {
		header += ";Parent=" + random[16:]
	}
	if !strings.Contains(header, "Sampled=") {
		header += ";Sampled=0"
	}
	return header
}

// parentAsXRay writes the ids of Parent as X-Ray does. It is empty without a Parent.
func (c Context) parentAsXRay() string {
	parts := parentForm.FindStringSubmatch(c.Parent)
	if parts == nil {
		return ""
	}
	sampled := 0
	if strings.ContainsAny(parts[4], "13579bdf") { // the lowest bit of the flags
		sampled = 1
	}
	return fmt.Sprintf("Root=1-%s-%s;Parent=%s;Sampled=%d", parts[1], parts[2], parts[3], sampled)
}
