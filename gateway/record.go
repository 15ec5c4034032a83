package gateway

import (
	"cmp"
	"errors"
	"strings"

	"queues/engine"
	"queues/engine/auth"
	"queues/gateway/requestlog"
)

// Observer returns the trace to which the engine reports the request's activity, or nil if nothing
// records it.
func (i *requestInfo) Observer() engine.Observer {
	if i.server.options.Calls == nil {
		return nil
	}
	return (*Exchange)(i).requestTrace()
}

// Waiting records that the request starts or stops waiting for an upstream queue, so that the wait does
// not count as working time. It implements [engine.UpstreamRequest].
func (i *requestInfo) Waiting(waits bool) { (*Exchange)(i).Waiting(waits) }

// ProbeAction is the [Entry].Action of a failed health check.
const ProbeAction = "Probe"

// DownstreamHeader marks the calls that a server makes to its upstreams.
const DownstreamHeader = "Queues-Downstream"

// IsFromDownstream implements [engine.UpstreamRequest]. It reports whether another Queues server sent the
// request.
func (i *requestInfo) IsFromDownstream() bool { return i.Request.Header.Get(DownstreamHeader) != "" }

// requestTrace returns the request's trace. The trace is started on first use, because it needs the
// authenticated caller.
func (ex *Exchange) requestTrace() *requestlog.Trace {
	if !ex.trace.Begun() {
		ex.beginTrace()
	}
	return &ex.trace
}

// claimedCaller returns the owner and the ID of the key or token that the request names. Either may be missing.
func (ex *Exchange) claimedCaller() (id *Identity, key string) {
	id = ex.Caller.Identity()
	if id == nil && ex.refusal != nil {
		id = ex.refusal.holder
	}
	if id != nil {
		return id, id.KeyID
	}

	// A long ID, or a part of a malformed credential, may be a misplaced secret.
	if ex.rejection != nil && ex.rejection.Reason == UnknownKey {
		if key = credentialOf(ex.Request).key; len(key) <= maxUnknownKey {
			return nil, key
		}
	}
	return nil, ""
}

// home returns the caller's account and region, also if the caller was refused before it was identified.
func (ex *Exchange) home(id *Identity) engine.Namespace {
	home := engine.Namespace{Account: cmp.Or(ex.Caller.Account, ex.server.options.Account), Region: ex.Caller.Region}
	if id != nil {
		home.Account = id.Account
	}
	if ex.refusal != nil && ex.Caller.Identity() == nil {
		home.Region = ex.server.regionFor(credentialOf(ex.Request).region)
	}
	return home
}

// Who describes the caller for the request log.
func (ex *Exchange) Who() requestlog.Who {
	c := &ex.Caller
	id, _ := ex.claimedCaller()
	who := requestlog.Who{
		Name:      c.key,
		ID:        c.Principal,
		Address:   ex.server.clientAddress(ex.Request),
		Namespace: ex.home(id),
	}
	if id != nil {
		who.ID = id.ID
		arn := id.LastingARN() // prefer the role, because SDKs put a timestamp into session names
		who.Name = arn[max(strings.LastIndexByte(arn, '/'), strings.LastIndexByte(arn, ':'))+1:]
	} else if len(c.key) > maxUnknownKey {
		who.Name = c.Principal
	}
	if agent := ex.Request.Header["User-Agent"]; len(agent) > 0 {
		who.Client = requestlog.ClientOf(agent[0])
	}
	return who
}

// RecordPublish lists the caller among a topic's publishers.
func (ex *Exchange) RecordPublish(topic engine.QueueName, messages int) {
	ex.server.options.Calls.RecordPublish(topic, ex.Who(), messages)
}

func (ex *Exchange) beginTrace() {
	id, callerID := ex.claimedCaller()
	if id != nil {
		callerID = cmp.Or(id.Role, callerID)
	}

	who := ex.Who()
	ex.trace = cmp.Or(ex.server.options.Calls, ex.server.options.Refusals.Log).Begin(who)
	ex.trace.CallerID = cmp.Or(callerID, who.Name, who.Address)
}

// record adds the finished request to [Options.Calls], or else to the failing calls of [Refusals].Log.
func (ex *Exchange) record() {
	entry := &ex.Entry
	options := &ex.server.options
	if options.Calls == nil {
		ex.recordUnlisted()
		return
	}
	if entry.Unlogged {
		return
	}

	trace := ex.requestTrace()
	if entry.SNS {
		trace.SetSNS(entry.Topic, entry.Published)
	}

	action, status := entry.Action, ex.status
	var failure *requestlog.Failure
	if ex.clientGone { // a disconnect is not a server error
		status = statusGone
	} else if entry.Code != "" || entry.Partial != nil {
		action = ex.findTarget()
		failure = ex.failure(action)
	}

	trace.Injected = ex.injected
	trace.End(action, status, ex.worked, failure)
}

// recordUnlisted tracks the producers and consumers on a port without [Options.Calls]. Only requests with a token
// count, because a person at the console sees each error.
func (ex *Exchange) recordUnlisted() {
	refusals := &ex.server.options.Refusals
	if refusals.Log == nil || ex.clientGone {
		return
	}

	_, hasToken := ex.Token()
	failed := ex.Entry.Code != ""
	mayChangeTable := failed || refusals.Log.HasFailures()
	if !hasToken || !mayChangeTable {
		return
	}

	id, _ := ex.claimedCaller()
	action, target := refusals.Target(ex, ex.home(id), nil)
	if action == "" {
		return
	}

	var failure *requestlog.Failure
	if failed {
		failure = ex.failure(action)
	}
	trace := ex.requestTrace()
	trace.Unlisted = true
	trace.SetTarget(target)
	trace.End(action, ex.status, ex.worked, failure)
}

// findTarget gives the trace of a failed request its target, if the request failed before it reached the engine. It
// returns the request's action.
func (ex *Exchange) findTarget() string {
	entry := &ex.Entry
	id, _ := ex.claimedCaller()
	target := requestlog.Target{Name: engine.QueueName{Namespace: ex.home(id)}, IsTopic: entry.SNS}
	action := entry.Action

	switch _, isKnown := ex.trace.Queue(); {
	case ex.rejection != nil && !isKnown && ex.server.options.Refusals.Target != nil:
		var body []byte
		if r := ex.refusal; r != nil && len(r.body) <= largeBodyBytes { // refusing must stay cheap
			body = r.body
		}
		action, target = ex.server.options.Refusals.Target(ex, target.Name.Namespace, body)
	case entry.SNS:
		target.Name = engine.QueueName{Namespace: cmp.Or(entry.TopicNamespace, target.Name.Namespace), Name: entry.Topic}
	case isKnown || entry.Queue == nil:
		return action
	default:
		target.Name.Name = entry.Queue.String()
	}

	ex.trace.SetTarget(target)
	return cmp.Or(entry.Action, action)
}

// failure describes the error of the request, or of the first failed entry of its batch.
func (ex *Exchange) failure(action string) *requestlog.Failure {
	entry := &ex.Entry
	result := entry.Partial
	if entry.Code != "" {
		result = &requestlog.Failure{Code: entry.Code, Text: entry.Text, Mistake: entry.Mistake}
		if entry.Cause != nil {
			result.Cause = engine.ErrorCode(entry.Cause)
		}
	}

	result.Limit = engine.LimitOf(entry.Cause)
	if result.Limit == 0 && result.Cause == engine.Overloaded {
		result.Limit = engine.LimitMemory
	}
	if denied, ok := errors.AsType[*auth.DeniedError](entry.Cause); ok && denied.IsSource {
		result.Advice = "A Deny on a current or former source of this archive stops the caller. The call's error names that queue."
	}
	if ex.rejection != nil {
		result.Advice = advice[ex.rejection.Reason]
		result.Mistake = ex.rejection.mistake
	}

	id, key := ex.claimedCaller()
	if id != nil {
		result.Principal = id.LastingARN()
	}
	result.Key = key
	result.Authenticated = !ex.isUnverified() || entry.HasReceipt
	if r := ex.refusal; r != nil {
		result.Advice = cmp.Or(r.advice, result.Advice)
		result.Authenticated = result.Authenticated || r.isProven
	}

	hasCredential := ex.hasEndpointToken || credentialOf(ex.Request).signed
	result.Stray = !hasCredential && (action == "" || action == ProbeAction)
	return result
}

const wrongNetwork = `The caller's endpoint token arrives without TLS or from another network. If the caller is yours, ` +
	`give it an https:// endpoint, and list its network under the token's "from" in the keys file.`

var overKeyRate = engine.LimitKeyRate.Advice() + " Use batches, or raise the limit."

// advice suggests a fix for each rejection, for the lists of recent and failing calls.
var advice = map[Reason]string{
	Internal:            "This is an internal server error. Please report it, with the cause from the server log.",
	Stopping:            "The server was stopping. The request had no effect, and SDKs retry automatically.",
	NoMemory:            "Too many large messages are in transit at once. Use smaller batches, or raise --max-request-memory.",
	Busy:                "The request rate exceeds the disk's capacity. Send fewer requests, or use batches.",
	SlowBody:            "The client stopped in the middle of its request. Check the network and any proxies.",
	BrokenBody:          "The request was cut off. Check the client's timeouts and any proxies.",
	TooLarge:            "The request exceeds --max-request-bytes. Store large content elsewhere and send a reference to it.",
	LongURL:             "Configure the client to use POST instead of GET.",
	BadHost:             "Check the client's endpoint, and the Host header that a proxy forwards.",
	CrossSite:           "A web page sent this cross-origin request. If the page is yours, allow its origin with --allow-origin.",
	TLSRequired:         "The server runs with --require-tls. Use https://, list any proxy that terminates TLS in --trusted-proxies, and replace any token that was sent unencrypted.",
	Unavailable:         "The store is rejecting writes. Check the free disk space and the server's log.",
	IncompleteSignature: "Check that the access key ID and the secret key are not swapped and contain no spaces.",
	WrongSignature:      "The caller's secret does not match its access key. Correct the secret, or give the caller a new key. If a proxy changes the Host, set --public-url or --trusted-proxies.",
	UnknownKey:          "The key or token is missing, unknown or disabled, or came with a wrong session token. Give the caller one that \"queues key list\" shows as enabled. An application that signs with an IAM role needs an endpoint token.",
	ExpiredToken:        "The caller's temporary credentials have expired. Make the caller renew them.",
	OutdatedSignature:   "The client signs with Signature Version 2. Update it, or set it to version 4.",
}
