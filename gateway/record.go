package gateway

import (
	"cmp"
	"strings"

	"queues/engine"
	"queues/gateway/requestlog"
)

// Observer lets the engine report to [Options.Calls] what the request does.
func (i *requestInfo) Observer() engine.Observer {
	if i.s.o.Calls == nil {
		return nil
	}
	return (*Exchange)(i).traced()
}

// Waiting implements [engine.UpstreamRequest].
func (i *requestInfo) Waiting(waits bool) { (*Exchange)(i).Waiting(waits) }

// DownstreamHeader marks the calls that a server makes to its upstreams.
const DownstreamHeader = "Queues-Downstream"

// IsFromDownstream implements [engine.UpstreamRequest].
func (i *requestInfo) IsFromDownstream() bool { return i.Request.Header.Get(DownstreamHeader) != "" }

// traced returns the request's trace. It begins late, when the caller is known.
func (x *Exchange) traced() *requestlog.Trace {
	if x.trace.Begun() {
		return &x.trace
	}
	c := &x.Caller
	who := requestlog.Who{
		Name: c.key, ID: c.Principal, Address: x.s.remote(x.Request), Namespace: engine.Namespace{Account: c.Account, Region: c.Region},
	}
	if id := c.Identity(); id != nil {
		arn := cmp.Or(id.Role, id.ARN) // SDKs name a session by the time
		who.Name = arn[max(strings.LastIndexByte(arn, '/'), strings.LastIndexByte(arn, ':'))+1:]
	} else if len(c.key) > maxUnknownKey {
		who.Name = c.Principal
	}
	if agent := x.Request.Header["User-Agent"]; len(agent) > 0 {
		who.Client = requestlog.ClientOf(agent[0])
	}
	x.trace = x.s.o.Calls.Begin(who)
	return &x.trace
}

// record puts the finished request into [Options.Calls].
func (x *Exchange) record() {
	e := &x.Entry
	if x.s.o.Calls == nil || e.Unlogged {
		return
	}
	status := x.status
	failure := e.Partial
	switch {
	case x.gone: // a receiver that stops waiting is no error of the server
		status = statusGone
	case e.Code != "":
		failure = &requestlog.Failure{Code: e.Code, Text: e.Text, Mistake: e.Mistake}
		if e.Cause != nil {
			failure.Cause = engine.ErrorCode(e.Cause)
		}
		if x.rejection != nil {
			failure.Advice = advice[x.rejection.Reason]
			failure.Mistake = x.rejection.mistake
		}
	}
	if e.SNS {
		x.traced().OfSNS(e.Topic, e.Published)
	}
	x.traced().Injected = x.injected
	x.traced().End(e.Action, status, x.worked, failure)
}
