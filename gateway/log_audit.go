package gateway

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"
	"regexp"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/base/audit"
	"queues/gateway/requestlog"
)

// maxLoggedPath bounds a request's path in the audit log, in bytes.
const maxLoggedPath = 300

// auditDetails holds the details of a request that only the audit log needs.
type auditDetails struct {
	// messageIDs are the IDs that have not been written to the audit log yet.
	messageIDs []string
	// space is zero unless the API has called AuditNamespace.
	space engine.Namespace
	// subject identifies a user who authenticated with an identity provider but was denied a session.
	subject string
	// reads is true once the API has called AuditRead.
	reads bool
}

// AuditsMessages reports whether ordinary sends, publishes and receives must call [Exchange.AuditMessage].
func (x *Exchange) AuditsMessages() bool {
	if x.audit == nil {
		return false
	}
	if id := x.Caller.Identity(); id != nil && id.AuditMessages {
		return true
	}
	return x.server.options.Audit.Messages
}

// AuditMessage adds the ID of a sent, received or displayed message to the request's audit record, which
// causes the request to be audited. It does nothing without an audit log.
func (x *Exchange) AuditMessage(id string) {
	if x.audit != nil {
		x.audit.messageIDs = append(x.audit.messageIDs, id)
	}
}

// AuditNamespace sets the account and region in the request's audit record. Call it for a topic, or for a
// queue that the request does not open in the engine.
func (x *Exchange) AuditNamespace(space engine.Namespace) {
	if x.audit != nil {
		x.audit.space = space
	}
}

// AuditSubject records the subject of a user who authenticated with an identity provider but was denied a
// session. Unlike failures of unauthenticated clients, each such denial gets its own audit record.
func (x *Exchange) AuditSubject(subject string) {
	if x.audit != nil {
		x.audit.subject = subject
	}
}

// AuditRead records that the caller is about to read message bodies, and waits until the record is
// written. If it returns a rejection, the API must not send the bodies. After one successful call, further
// calls do nothing.
func (x *Exchange) AuditRead() *Rejection {
	if x.audit == nil || x.audit.reads {
		return nil
	}

	err := x.server.options.Audit.Confirm("read", x.auditRequestAttrs()...)
	x.audit.messageIDs = nil
	if err != nil {
		x.Entry.ReadsBodies = true // so that the rejection is recorded
		return &Rejection{
			Reason: Unavailable,
			Status: http.StatusServiceUnavailable,
			Detail: "the audit log cannot be written: " + err.Error(),
			Text:   "The server cannot write its audit log. Until it can, it shows no message bodies and makes no backups.",
		}
	}

	x.audit.reads = true
	return nil
}

// beginAudit stores the caller in the request's context, so that the audit log can attribute changes to
// the caller. It is not inlined, because its locals would enlarge the stack of every waiting receive.
//
//go:noinline
func (x *Exchange) beginAudit() {
	if x.server.options.Audit == nil {
		return
	}
	x.audit = &auditDetails{}
	x.Request = x.Request.WithContext(audit.WithActor(x.Request.Context(), x.auditActorAttrs))
}

// writeAudit writes a finished request to the audit log if it changed something, read or transferred
// audited messages, or was denied.
func (x *Exchange) writeAudit() {
	if x.audit == nil {
		return
	}

	entry := &x.Entry
	log := x.server.options.Audit
	denied := x.isDenied()
	// Unauthenticated clients must not be able to fill the disk.
	unauthenticatedFailure := x.failed() && x.isUnverified() && (entry.Changes || !entry.Unlogged)

	switch {
	case x.audit.reads:
		writeLine(log.Changes, slog.LevelInfo, "request", x.auditOutcomeAttrs())
	case x.audit.subject != "":
		writeLine(log.Traffic, slog.LevelInfo, "request", x.auditOutcomeAttrs())
	case unauthenticatedFailure, denied && x.Caller.Identity() == nil:
		x.auditOncePerAddress()
	case entry.Changes && !denied:
		writeLine(log.Changes, slog.LevelInfo, "request", x.auditOutcomeAttrs())
	case denied, entry.ReadsBodies, len(x.audit.messageIDs) > 0:
		writeLine(log.Traffic, slog.LevelInfo, "request", x.auditOutcomeAttrs())
	}
}

// auditOncePerAddress audits the first failed request from a client address. Later failures from that
// address are only counted.
func (x *Exchange) auditOncePerAddress() {
	sum := x.server.unauthenticated
	from := event{remote: x.server.clientAddress(x.Request)}.clone()
	r := sum.observe(from, x.ID)
	if r != nil {
		sum.saveAttrs(r, slog.LevelInfo, []slog.Attr{slog.String("remote", from.remote)})
		writeLine(sum.log, slog.LevelInfo, "request", x.auditOutcomeAttrs())
	}
}

func (x *Exchange) failed() bool { return x.Entry.Code != "" || x.status >= http.StatusBadRequest }

// isDenied reports whether the request failed authentication or authorization. The status alone is not
// enough, because SQS reports some denials as a missing queue, and some limits as 403.
func (x *Exchange) isDenied() bool {
	if !x.failed() {
		return false
	}
	_, lacksPermission := errors.AsType[*auth.DeniedError](x.Entry.Cause)
	forbidden := x.status == http.StatusForbidden && !x.Entry.NoDenial
	return lacksPermission || forbidden || x.status == http.StatusUnauthorized
}

func (x *Exchange) auditResult() string {
	switch {
	case x.isDenied():
		return "denied"
	case x.aborted, x.status == 0:
		return "interrupted"
	case x.failed():
		return "failed"
	}
	return "ok"
}

// auditActorAttrs returns the audit attributes that identify the caller, its key and its address.
func (x *Exchange) auditActorAttrs() []slog.Attr {
	principal := cmp.Or(x.Caller.Name(), anonymous)
	subject := x.audit.subject
	var keyID string
	id := x.Caller.Identity()
	switch {
	case id != nil:
		keyID = id.KeyID
		subject = id.Subject
	case x.isUnverified(): // the claimed identity cannot be trusted
		principal = anonymous
	case len(x.Caller.key) <= maxUnknownKey:
		keyID = x.Caller.key
	}

	return appendNonEmpty(make([]slog.Attr, 0, 24), // leaves capacity for the rest of the record
		slog.String("principal", principal),
		slog.String("subject", subject),
		slog.String("key_id", keyID),
		slog.String("remote", x.server.clientAddress(x.Request)),
		slog.String("action", truncate(x.Entry.Action, maxLoggedName)),
		slog.String("request_id", x.ID))
}

// auditRequestAttrs returns the audit attributes for the caller and the requested resource. It omits the
// query string, which may contain part of a message body or a signature.
func (x *Exchange) auditRequestAttrs() []slog.Attr {
	e := x.logEvent()
	space := requestlog.SafeNamespace(x.audit.space)
	// Prefer the queue that the engine opened, because a crafted URL can appear to name another queue.
	opened, ok := x.trace.Queue()
	if ok && !x.Entry.SNS {
		e.queue = truncate(opened.Name, maxLoggedName)
		space = opened.Namespace
	}

	attrs := appendNonEmpty(x.auditActorAttrs(),
		slog.String("protocol", x.Entry.Protocol),
		slog.String("method", truncate(x.Request.Method, maxLoggedName)),
		slog.String("path", x.auditedPath(e)),
		e.subject(),
		slog.String("region", truncate(cmp.Or(space.Region, e.region), maxLoggedName)),
		slog.String("account", truncate(cmp.Or(space.Account, e.account), maxLoggedName)))
	if len(x.audit.messageIDs) > 0 {
		attrs = append(attrs, slog.Any("message_ids", x.audit.messageIDs))
	}
	return attrs
}

// plainPath matches a path that consists of names and IDs.
var plainPath = regexp.MustCompile(`^[\w./-]*$`)

// auditedPath returns the request's path, unless the request has failed and may have a message body in place of a name.
func (x *Exchange) auditedPath(e event) string {
	path := truncate(x.Request.URL.Path, maxLoggedPath)
	if !x.failed() || path == "/" {
		return path
	}

	if e.queue == requestlog.InvalidName || e.topic == requestlog.InvalidName || !plainPath.MatchString(path) {
		return requestlog.InvalidName
	}
	return path
}

// auditOutcomeAttrs returns auditRequestAttrs plus the result, status and duration of the request.
func (x *Exchange) auditOutcomeAttrs() []slog.Attr {
	e := &x.Entry
	attrs := appendNonEmpty(x.auditRequestAttrs(), slog.String("result", x.auditResult()), slog.Int("status", x.status), slog.String("code", e.Code))
	if e.Cause != nil && x.failed() {
		attrs = append(attrs, slog.String("cause", truncate(e.Cause.Error(), maxLoggedCause)))
	}
	if e.Hint != nil {
		attrs = appendNonEmpty(attrs, slog.String("detail", truncate(e.Hint(), maxLoggedCause)))
	}
	if x.clientGone {
		attrs = append(attrs, slog.Bool("client_gone", true))
	}
	return append(attrs, milliseconds("duration_ms", time.Since(x.start)))
}

// appendNonEmpty appends the attributes that are not empty.
func appendNonEmpty(attrs []slog.Attr, more ...slog.Attr) []slog.Attr {
	for _, a := range more {
		if a.Value.String() != "" {
			attrs = append(attrs, a)
		}
	}
	return attrs
}
