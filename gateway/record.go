package gateway

import (
	"cmp"
	"strings"

	"queues/engine"
	"queues/gateway/requestlog"
)

// Observer returns the trace to which the engine reports the request's activity, or nil if nothing
// records it.
func (i *requestInfo) Observer() engine.Observer {
	switch {
	case i.s.o.Calls != nil:
		return (*Exchange)(i).requestTrace()
	case i.observesRefusals:
		return (*Exchange)(i).requestTrace().OnlyRefusals()
	}
	return nil
}

// Waiting records that the request starts or stops waiting for an upstream queue, so that the wait does
// not count as working time. It implements [engine.UpstreamRequest].
func (i *requestInfo) Waiting(waits bool) { (*Exchange)(i).Waiting(waits) }

// DownstreamHeader marks the calls that a server makes to its upstreams.
const DownstreamHeader = "Queues-Downstream"

// IsFromDownstream implements [engine.UpstreamRequest]. It reports whether another Queues server sent the
// request.
func (i *requestInfo) IsFromDownstream() bool { return i.Request.Header.Get(DownstreamHeader) != "" }

// requestTrace returns the request's trace. The trace is started on first use, because it needs the
// authenticated caller.
func (x *Exchange) requestTrace() *requestlog.Trace {
	if !x.trace.Begun() {
		x.beginTrace(x.Caller.Identity(), x.Caller.Region)
	}
	return &x.trace
}

// beginTrace starts the request's trace. id is the verified caller, or nil.
func (x *Exchange) beginTrace(id *Identity, region string) {
	c := &x.Caller
	who := requestlog.Who{
		Name: c.key, ID: c.Principal, Address: x.s.clientAddress(x.Request), Namespace: engine.Namespace{Account: c.Account, Region: region},
	}
	var arn, key string
	if id != nil {
		who.ID = id.ID
		who.Account = id.Account
		key = id.KeyID
		arn = cmp.Or(id.Role, id.ARN) // prefer the role, because SDKs put a timestamp into session names
		who.Name = arn[max(strings.LastIndexByte(arn, '/'), strings.LastIndexByte(arn, ':'))+1:]
	} else if len(c.key) > maxUnknownKey {
		who.Name = c.Principal
	}
	if agent := x.Request.Header["User-Agent"]; len(agent) > 0 {
		who.Client = requestlog.ClientOf(agent[0])
	}
	x.trace = cmp.Or(x.s.o.Calls, x.s.o.Refusals.Log).Begin(who)
	x.trace.ARN = arn
	x.trace.Key = key
}

// record adds the finished request to the list of recent calls, [Options.Calls].
func (x *Exchange) record() {
	e := &x.Entry
	if x.observesRefusals && !x.clientGone {
		x.reportFailure()
	}
	if x.s.o.Calls == nil || e.Unlogged {
		return
	}
	status := x.status
	failure := e.Partial
	switch {
	case x.clientGone: // a disconnect is not a server error
		status = statusGone
	case e.Code != "":
		x.reportFailure()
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
		x.requestTrace().SetSNS(e.Topic, e.Published)
	}
	x.requestTrace().Injected = x.injected
	x.requestTrace().End(e.Action, status, x.worked, failure)
}
