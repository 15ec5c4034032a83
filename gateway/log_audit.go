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
	// queues are the queues that a request across queues reads.
	queues []string
	// space is zero unless the API has called AuditNamespace.
	space engine.Namespace
	// subject identifies a user who authenticated with an identity provider but was denied a session.
	subject string
	// reads is true once the API has called AuditRead.
	reads bool
}

// AuditsMessages reports whether ordinary sends, publishes and receives must call [Exchange.AuditMessage].
func (ex *Exchange) AuditsMessages() bool {
	if ex.audit == nil {
		return false
	}
	if id := ex.Caller.Identity(); id != nil && id.AuditMessages {
		return true
	}
	return ex.server.options.Audit.Messages
}

// AuditMessage adds the ID of a sent, received or displayed message to the request's audit record, which
// causes the request to be audited. It does nothing without an audit log.
func (ex *Exchange) AuditMessage(id string) {
	if ex.audit != nil {
		ex.audit.messageIDs = append(ex.audit.messageIDs, id)
	}
}

// AuditQueue adds a queue to the audit record of a request that reads the messages of several queues.
func (ex *Exchange) AuditQueue(name string) {
	if ex.audit != nil {
		ex.audit.queues = append(ex.audit.queues, name)
	}
}

// AuditNamespace sets the account and region in the request's audit record. Call it for a topic, or for a
// queue that the request does not open in the engine.
func (ex *Exchange) AuditNamespace(space engine.Namespace) {
	if ex.audit != nil {
		ex.audit.space = space
	}
}

// AuditSubject records the subject of a user who authenticated with an identity provider but was denied a
// session. Unlike failures of unauthenticated clients, each such denial gets its own audit record.
func (ex *Exchange) AuditSubject(subject string) {
	if ex.audit != nil {
		ex.audit.subject = subject
	}
}

// AuditRead records that the caller is about to read message bodies, and waits until the record is
// written. If it returns a rejection, the API must not send the bodies. After one successful call, further
// calls do nothing.
func (ex *Exchange) AuditRead() *Rejection {
	if ex.audit == nil || ex.audit.reads {
		return nil
	}

	err := ex.server.options.Audit.Confirm("read", ex.auditRequestAttrs()...)
	ex.audit.messageIDs = nil
	ex.audit.queues = nil
	if err != nil {
		ex.Entry.ReadsBodies = true // so that the rejection is recorded
		return &Rejection{
			Reason: Unavailable,
			Status: http.StatusServiceUnavailable,
			Detail: "the audit log cannot be written: " + err.Error(),
			Text:   "The server cannot write its audit log. Until it can, it shows no message bodies and makes no backups.",
		}
	}

	ex.audit.reads = true
	return nil
}

// beginAudit stores the caller in the request's context, so that the audit log can attribute changes to
// the caller. It is not inlined, because its locals would enlarge the stack of every waiting receive.
//
//go:noinline
func (ex *Exchange) beginAudit() {
	if ex.server.options.Audit == nil {
		return
	}
	ex.audit = &auditDetails{}
	ex.Request = ex.Request.WithContext(audit.WithActor(ex.Request.Context(), ex.auditActorAttrs))
}

// writeAudit writes a finished request to the audit log if it changed something, read or transferred
// audited messages, or was denied.
func (ex *Exchange) writeAudit() {
	if ex.audit == nil {
		return
	}

	entry := &ex.Entry
	log := ex.server.options.Audit
	denied := ex.isDenied()
	// Unauthenticated clients must not be able to fill the disk.
	unauthenticatedFailure := ex.failed() && ex.isUnverified() && (entry.Changes || !entry.Unlogged)

	switch {
	case ex.audit.reads:
		writeLine(log.Changes, slog.LevelInfo, "request", ex.auditOutcomeAttrs())
	case ex.audit.subject != "":
		writeLine(log.Traffic, slog.LevelInfo, "request", ex.auditOutcomeAttrs())
	case unauthenticatedFailure, denied && ex.Caller.Identity() == nil:
		ex.auditOncePerAddress()
	case entry.Changes && !denied:
		writeLine(log.Changes, slog.LevelInfo, "request", ex.auditOutcomeAttrs())
	case denied, entry.ReadsBodies, len(ex.audit.messageIDs) > 0:
		writeLine(log.Traffic, slog.LevelInfo, "request", ex.auditOutcomeAttrs())
	}
}

// auditOncePerAddress audits the first failed request from a client address. Later failures from that
// address are only counted.
func (ex *Exchange) auditOncePerAddress() {
	sum := ex.server.unauthenticated
	from := event{remote: ex.server.clientAddress(ex.Request)}.clone()
	r := sum.observe(from, ex.ID)
	if r != nil {
		sum.saveAttrs(r, slog.LevelInfo, []slog.Attr{slog.String("remote", from.remote)})
		writeLine(sum.log, slog.LevelInfo, "request", ex.auditOutcomeAttrs())
	}
}

func (ex *Exchange) failed() bool { return ex.Entry.Code != "" || ex.status >= http.StatusBadRequest }

// isDenied reports whether the request failed authentication or authorization. The status alone is not
// enough, because SQS reports some denials as a missing queue, and some limits as 403.
func (ex *Exchange) isDenied() bool {
	if !ex.failed() {
		return false
	}
	_, lacksPermission := errors.AsType[*auth.DeniedError](ex.Entry.Cause)
	forbidden := ex.status == http.StatusForbidden && !ex.Entry.NoDenial
	return lacksPermission || forbidden || ex.status == http.StatusUnauthorized
}

func (ex *Exchange) auditResult() string {
	switch {
	case ex.isDenied():
		return "denied"
	case ex.aborted, ex.status == 0:
		return "interrupted"
	case ex.failed():
		return "failed"
	}
	return "ok"
}

// auditActorAttrs returns the audit attributes that identify the caller, its key and its address.
func (ex *Exchange) auditActorAttrs() []slog.Attr {
	principal := cmp.Or(ex.Caller.Name(), anonymous)
	subject := ex.audit.subject
	var keyID string
	id := ex.Caller.Identity()
	switch {
	case id != nil:
		keyID = id.KeyID
		subject = id.Subject
	case ex.isUnverified(): // the claimed identity cannot be trusted
		principal = anonymous
	case len(ex.Caller.key) <= maxUnknownKey:
		keyID = ex.Caller.key
	}

	return appendNonEmpty(make([]slog.Attr, 0, 24), // leaves capacity for the rest of the record
		slog.String("principal", principal),
		slog.String("subject", subject),
		slog.String("key_id", keyID),
		slog.String("remote", ex.server.clientAddress(ex.Request)),
		slog.String("action", truncate(ex.Entry.Action, maxLoggedName)),
		slog.String("request_id", ex.ID))
}

// auditRequestAttrs returns the audit attributes for the caller and the requested resource. It omits the
// query string, which may contain part of a message body or a signature.
func (ex *Exchange) auditRequestAttrs() []slog.Attr {
	e := ex.logEvent()
	space := requestlog.SafeNamespace(ex.audit.space)
	// Prefer the queue that the engine opened, because a crafted URL can appear to name another queue.
	opened, ok := ex.trace.Queue()
	if ok && !ex.Entry.SNS {
		e.queue = truncate(opened.Name, maxLoggedName)
		space = opened.Namespace
	}

	attrs := appendNonEmpty(ex.auditActorAttrs(),
		slog.String("protocol", ex.Entry.Protocol),
		slog.String("method", truncate(ex.Request.Method, maxLoggedName)),
		slog.String("path", ex.auditedPath(e)),
		e.subject(),
		slog.String("region", truncate(cmp.Or(space.Region, e.region), maxLoggedName)),
		slog.String("account", truncate(cmp.Or(space.Account, e.account), maxLoggedName)))
	if len(ex.audit.queues) > 0 {
		attrs = append(attrs, slog.Any("queues", ex.audit.queues))
	}
	if len(ex.audit.messageIDs) > 0 {
		attrs = append(attrs, slog.Any("message_ids", ex.audit.messageIDs))
	}
	return attrs
}

// plainPath matches a path that consists of names and IDs.
var plainPath = regexp.MustCompile(`^[\w./-]*$`)

// auditedPath returns the request's path, unless the request has failed and may have a message body in place of a name.
func (ex *Exchange) auditedPath(e event) string {
	path := truncate(ex.Request.URL.Path, maxLoggedPath)
	if !ex.failed() || path == "/" {
		return path
	}

	if e.queue == requestlog.InvalidName || e.topic == requestlog.InvalidName || !plainPath.MatchString(path) {
		return requestlog.InvalidName
	}
	return path
}

// auditOutcomeAttrs returns auditRequestAttrs plus the result, status and duration of the request.
func (ex *Exchange) auditOutcomeAttrs() []slog.Attr {
	e := &ex.Entry
	attrs := appendNonEmpty(ex.auditRequestAttrs(), slog.String("result", ex.auditResult()), slog.Int("status", ex.status), slog.String("code", e.Code))
	if e.Cause != nil && ex.failed() {
		attrs = append(attrs, slog.String("cause", truncate(e.Cause.Error(), maxLoggedCause)))
	}
	if e.Hint != nil {
		attrs = appendNonEmpty(attrs, slog.String("detail", truncate(e.Hint(), maxLoggedCause)))
	}
	if ex.clientGone {
		attrs = append(attrs, slog.Bool("client_gone", true))
	}
	return append(attrs, milliseconds("duration_ms", time.Since(ex.start)))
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
