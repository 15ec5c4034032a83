// Package tracing finds the trace that a message belongs to, so that a push or a function can
// continue it. The server records no spans of its own.
//
// Senders control these values, which end up in HTTP headers, so malformed values are not forwarded. The
// message itself is never changed.
package tracing

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"sync"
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
	stateForm  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[!-~][ -~]{0,511}$`) })
	xrayForm   = regexp.MustCompile(`^([ -~]*; ?)?Root=1-[0-9a-f]{8}-[0-9a-f]{24}(;[ -~]*)?$`)
)

// maxBytes bounds each value. It is the limit of a message's trace header.
const maxBytes = 1024

// Context names a trace. Each field is a valid value of its header, or empty.
type Context struct {
	// Parent and State are W3C's traceparent and tracestate. There is no State without a Parent.
	Parent string
	State  string
	// XRay is AWS's X-Amzn-Trace-Id.
	XRay string
}

// Of extracts the trace context from a message's attributes, or else from its trace header. For a message
// from a topic, it also looks at the attributes in the SNS envelope.
func Of(m *engine.Message) Context {
	parent := valid(parentForm, attribute(m, parentName))
	xray := valid(xrayForm, attribute(m, xrayName))
	c := Context{
		Parent: cmp.Or(parent, valid(parentForm, m.Trace)),
		XRay:   cmp.Or(xray, valid(xrayForm, m.Trace)),
	}
	if c.Parent != "" {
		c.State = valid(stateForm(), attribute(m, stateName))
	}
	return c
}

// OfBatch returns the trace context that all messages share. If the contexts differ it returns zero,
// because a request can have only one parent trace.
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

// attribute returns the value of a message attribute, falling back to the SNS envelope in the body.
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

// ForLambda returns the context as an X-Ray header, the only format that the Lambda Runtime API supports.
// X-Ray libraries require a root, a parent and a sampling decision, so missing parts are generated from
// now and from random, which must be 32 hexadecimal digits.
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

// parentAsXRay converts the W3C traceparent to an X-Ray header. It returns "" if there is no Parent.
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
