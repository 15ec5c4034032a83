package gateway

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/base/audit"
)

// maxLoggedPath bounds a request's path in the audit log, in bytes.
const maxLoggedPath = 300

// auditNotes are what only the audit log needs to know of a request.
type auditNotes struct {
	// messageIDs are those that no line has named yet.
	messageIDs []string
	// space is zero unless the API has named it.
	space engine.Namespace
	// subject is whom a provider has vouched for, if the server has denied them a session.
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
	return x.s.o.Audit.Messages
}

// AuditMessage has the request recorded, with the ID of a message that it has sent, received or shown.
func (x *Exchange) AuditMessage(id string) {
	if x.audit != nil {
		x.audit.messageIDs = append(x.audit.messageIDs, id)
	}
}

// AuditNamespace names the namespace of a topic, or of a queue that the request does not open in the engine.
func (x *Exchange) AuditNamespace(space engine.Namespace) {
	if x.audit != nil {
		x.audit.space = space
	}
}

// AuditSubject names whom a provider has vouched for, when the server denies them a session.
// They are no stranger, so the denial gets a line of its own.
func (x *Exchange) AuditSubject(subject string) {
	if x.audit != nil {
		x.audit.subject = subject
	}
}

// AuditRead records that the caller is about to get bodies, and waits until that line is written.
// After a rejection the API must send none. Only the first call of a request does anything.
func (x *Exchange) AuditRead() *Rejection {
	if x.audit == nil || x.audit.reads {
		return nil
	}
	err := x.s.o.Audit.Confirm("read", x.auditRequestAttrs()...)
	x.audit.messageIDs = nil
	if err != nil {
		x.Entry.ReadsBodies = true // so that the rejection is recorded
		return &Rejection{
			Reason: Unavailable, Status: http.StatusServiceUnavailable, Detail: "the audit log cannot be written: " + err.Error(),
			Text: "The server cannot write its audit log. Until it can, it shows no message bodies and makes no backups.",
		}
	}
	x.audit.reads = true
	return nil
}

// beginAudit makes the request the actor of the changes that it causes.
// If it were inlined, its locals would add to the stack of every waiting receive.
//
//go:noinline
func (x *Exchange) beginAudit() {
	if x.s.o.Audit == nil {
		return
	}
	x.audit = &auditNotes{}
	x.Request = x.Request.WithContext(audit.WithActor(x.Request.Context(), x.auditActorAttrs))
}

// writeAudit records the finished request, if a review would ask about it.
func (x *Exchange) writeAudit() {
	if x.audit == nil {
		return
	}
	e := &x.Entry
	log := x.s.o.Audit
	denied := x.isDenied()
	// Whoever cannot prove who they are must not be able to fill the disk.
	strangerFailed := x.failed() && x.isUnverified() && (e.Changes || !e.Unlogged)
	switch {
	case x.audit.reads:
		writeLine(log.Changes, slog.LevelInfo, "request", x.auditOutcomeAttrs())
	case x.audit.subject != "":
		writeLine(log.Traffic, slog.LevelInfo, "request", x.auditOutcomeAttrs())
	case strangerFailed, denied && x.Caller.Identity() == nil:
		x.auditOncePerAddress()
	case e.Changes && !denied:
		writeLine(log.Changes, slog.LevelInfo, "request", x.auditOutcomeAttrs())
	case denied, e.ReadsBodies, len(x.audit.messageIDs) > 0:
		writeLine(log.Traffic, slog.LevelInfo, "request", x.auditOutcomeAttrs())
	}
}

// auditOncePerAddress records the first failure from an address, and only counts those that follow.
func (x *Exchange) auditOncePerAddress() {
	sum := x.s.strangers
	from := event{remote: x.s.remote(x.Request)}.clone()
	r := sum.first(from, x.ID)
	if r != nil {
		sum.keep(r, slog.LevelInfo, []slog.Attr{slog.String("remote", from.remote)})
		writeLine(sum.log, slog.LevelInfo, "request", x.auditOutcomeAttrs())
	}
}

func (x *Exchange) failed() bool { return x.Entry.Code != "" || x.status >= http.StatusBadRequest }

// isDenied reports whether the caller was not accepted, or lacked a permission. The status alone
// does not tell: SQS hides some denials as a missing queue, and answers some limits with 403.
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

// auditActorAttrs says who makes the request, by which key, and from where.
func (x *Exchange) auditActorAttrs() []slog.Attr {
	principal := cmp.Or(x.Caller.Name(), anonymous)
	subject := x.audit.subject
	var keyID string
	id := x.Caller.Identity()
	switch {
	case id != nil:
		keyID = id.KeyID
		subject = id.Subject
	case x.isUnverified(): // it could claim to be anybody
		principal = anonymous
	case len(x.Caller.key) <= maxUnknownKey:
		keyID = x.Caller.key
	}
	return appendTexts(make([]slog.Attr, 0, 24), // with room for the rest of a line
		slog.String("principal", principal),
		slog.String("subject", subject),
		slog.String("key_id", keyID),
		slog.String("remote", x.s.remote(x.Request)),
		slog.String("action", clip(x.Entry.Action, maxLoggedName)),
		slog.String("request_id", x.ID))
}

// auditRequestAttrs adds to the actor what the request is about. It leaves out the query, which may hold a
// part of a body or a signature.
func (x *Exchange) auditRequestAttrs() []slog.Attr {
	e := x.logEvent()
	space := x.audit.space
	// The engine knows best: a caller can make a URL look like that of another queue.
	opened, ok := x.trace.Queue()
	if ok && !x.Entry.SNS {
		e.queue = clip(opened.Name, maxLoggedName)
		space = opened.Namespace
	}
	attrs := appendTexts(x.auditActorAttrs(),
		slog.String("protocol", x.Entry.Protocol),
		slog.String("method", clip(x.Request.Method, maxLoggedName)),
		slog.String("path", clip(x.Request.URL.Path, maxLoggedPath)),
		e.subject(),
		slog.String("region", clip(cmp.Or(space.Region, e.region), maxLoggedName)),
		slog.String("account", clip(cmp.Or(space.Account, e.account), maxLoggedName)))
	if len(x.audit.messageIDs) > 0 {
		attrs = append(attrs, slog.Any("message_ids", x.audit.messageIDs))
	}
	return attrs
}

// auditOutcomeAttrs adds to the request how it has ended.
func (x *Exchange) auditOutcomeAttrs() []slog.Attr {
	e := &x.Entry
	attrs := appendTexts(x.auditRequestAttrs(), slog.String("result", x.auditResult()), slog.Int("status", x.status), slog.String("code", e.Code))
	if e.Cause != nil && x.failed() {
		attrs = append(attrs, slog.String("cause", clip(e.Cause.Error(), maxLoggedCause)))
	}
	if e.Hint != nil {
		attrs = appendTexts(attrs, slog.String("detail", clip(e.Hint(), maxLoggedCause)))
	}
	if x.gone {
		attrs = append(attrs, slog.Bool("client_gone", true))
	}
	return append(attrs, milliseconds("duration_ms", time.Since(x.start)))
}

// appendTexts appends the attributes that are not empty.
func appendTexts(attrs []slog.Attr, more ...slog.Attr) []slog.Attr {
	for _, a := range more {
		if a.Value.String() != "" {
			attrs = append(attrs, a)
		}
	}
	return attrs
}
