package gateway

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"queues/engine"
	"queues/engine/audit"
	"queues/engine/auth"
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
	err := x.s.o.Audit.Confirm("read", (*auditLine)(x).request()...)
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

// auditLine is the view of an exchange that writes its lines to the audit log.
type auditLine Exchange

// begin makes the request the actor of the changes that it causes.
// If it were inlined, its locals would add to the stack of every waiting receive.
//
//go:noinline
func (l *auditLine) begin() {
	if l.s.o.Audit == nil {
		return
	}
	l.audit = &auditNotes{}
	l.Request = l.Request.WithContext(audit.WithActor(l.Request.Context(), l.actor))
}

// write records the finished request, if a review would ask about it.
func (l *auditLine) write() {
	if l.audit == nil {
		return
	}
	e := &l.Entry
	log := l.s.o.Audit
	denied := l.isDenied()
	// Whoever cannot prove who they are must not be able to fill the disk.
	strangerFailed := l.failed() && (*Exchange)(l).isUnverified() && (e.Changes || !e.Unlogged)
	switch {
	case l.audit.reads:
		writeLine(log.Changes, slog.LevelInfo, "request", l.finished())
	case l.audit.subject != "":
		writeLine(log.Traffic, slog.LevelInfo, "request", l.finished())
	case strangerFailed, denied && l.Caller.Identity() == nil:
		l.sumByAddress()
	case e.Changes && !denied:
		writeLine(log.Changes, slog.LevelInfo, "request", l.finished())
	case denied, e.ReadsBodies, len(l.audit.messageIDs) > 0:
		writeLine(log.Traffic, slog.LevelInfo, "request", l.finished())
	}
}

// sumByAddress records the first failure from an address, and only counts those that follow.
func (l *auditLine) sumByAddress() {
	sum := l.s.strangers
	from := event{remote: l.s.remote(l.Request)}.clone()
	r := sum.first(from, l.ID)
	if r != nil {
		sum.keep(r, slog.LevelInfo, []slog.Attr{slog.String("remote", from.remote)})
		writeLine(sum.log, slog.LevelInfo, "request", l.finished())
	}
}

func (l *auditLine) failed() bool { return l.Entry.Code != "" || l.status >= http.StatusBadRequest }

// isDenied reports whether the caller was not accepted, or lacked a permission. The status alone
// does not tell: SQS hides some denials as a missing queue, and answers some limits with 403.
func (l *auditLine) isDenied() bool {
	if !l.failed() {
		return false
	}
	_, lacksPermission := errors.AsType[*auth.DeniedError](l.Entry.Cause)
	forbidden := l.status == http.StatusForbidden && !l.Entry.NoDenial
	return lacksPermission || forbidden || l.status == http.StatusUnauthorized
}

func (l *auditLine) result() string {
	switch {
	case l.isDenied():
		return "denied"
	case l.aborted, l.status == 0:
		return "interrupted"
	case l.failed():
		return "failed"
	}
	return "ok"
}

// actor says who makes the request, by which key, and from where.
func (l *auditLine) actor() []slog.Attr {
	principal := cmp.Or(l.Caller.Name(), anonymous)
	subject := l.audit.subject
	var keyID string
	id := l.Caller.Identity()
	switch {
	case id != nil:
		keyID = id.KeyID
		subject = id.Subject
	case (*Exchange)(l).isUnverified(): // it could claim to be anybody
		principal = anonymous
	case len(l.Caller.key) <= maxUnknownKey:
		keyID = l.Caller.key
	}
	return appendTexts(make([]slog.Attr, 0, 24), // with room for the rest of a line
		slog.String("principal", principal),
		slog.String("subject", subject),
		slog.String("key_id", keyID),
		slog.String("remote", l.s.remote(l.Request)),
		slog.String("action", clip(l.Entry.Action, maxLoggedName)),
		slog.String("request_id", l.ID))
}

// request adds to the actor what the request is about. It leaves out the query, which may hold a
// part of a body or a signature.
func (l *auditLine) request() []slog.Attr {
	e := (*logLine)(l).event()
	space := l.audit.space
	// The engine knows best: a caller can make a URL look like that of another queue.
	opened, ok := l.trace.Queue()
	if ok && !l.Entry.SNS {
		e.queue = clip(opened.Name, maxLoggedName)
		space = opened.Namespace
	}
	attrs := appendTexts(l.actor(),
		slog.String("protocol", l.Entry.Protocol),
		slog.String("method", clip(l.Request.Method, maxLoggedName)),
		slog.String("path", clip(l.Request.URL.Path, maxLoggedPath)),
		e.subject(),
		slog.String("region", clip(cmp.Or(space.Region, e.region), maxLoggedName)),
		slog.String("account", clip(cmp.Or(space.Account, e.account), maxLoggedName)))
	if len(l.audit.messageIDs) > 0 {
		attrs = append(attrs, slog.Any("message_ids", l.audit.messageIDs))
	}
	return attrs
}

// finished adds to the request how it has ended.
func (l *auditLine) finished() []slog.Attr {
	e := &l.Entry
	attrs := appendTexts(l.request(), slog.String("result", l.result()), slog.Int("status", l.status), slog.String("code", e.Code))
	if e.Cause != nil && l.failed() {
		attrs = append(attrs, slog.String("cause", clip(e.Cause.Error(), maxLoggedCause)))
	}
	if e.Hint != nil {
		attrs = appendTexts(attrs, slog.String("detail", clip(e.Hint(), maxLoggedCause)))
	}
	if l.gone {
		attrs = append(attrs, slog.Bool("client_gone", true))
	}
	return append(attrs, milliseconds("duration_ms", time.Since(l.start)))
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
