package gateway

import (
	"context"
	"fmt"
	"hash/crc32"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"queues/engine"
	"queues/gateway/requestlog"
)

const (
	// statusGone is the logged status if the client left before the response.
	statusGone = 499
	// slowCall is the working time from which even a successful request is logged.
	slowCall = time.Second
	// maxLoggedName and maxLoggedCause bound a name and an error's cause in
	// the log, in bytes.
	maxLoggedName  = 80
	maxLoggedCause = 400
)

// Entry holds the API-specific fields of a request's log line.
type Entry struct {
	// Action is the requested action, if any. For a successful request it must be a name that the API
	// defines, because the log keeps statistics for each action.
	Action string
	// Protocol is the name of the request's wire protocol.
	Protocol string
	// Queue optionally names the request's queue. It is evaluated only for logging. An invalid name is hidden.
	Queue fmt.Stringer
	// Topic names the topic of a request to SNS, if any.
	Topic string
	// TopicNamespace is the account and region in the topic's ARN. It is set only if the request fails.
	TopicNamespace engine.Namespace
	// SNS is true for an SNS request, and Published is the number of messages that it published. Both are
	// reported to [Options.Calls].
	SNS       bool
	Published int
	// Code is the error code, if any.
	Code string
	// Text is the error text sent to the caller, and Partial the first failed entry of a
	// batch that succeeds. They are for [Options.Calls], not for the log.
	Text    string
	Partial *requestlog.Failure
	// Mistake refines Code for the advice of [Options.Calls].
	Mistake requestlog.Mistake
	// Cause optionally explains an error, or holds a warning about a success.
	Cause error
	// Hint optionally returns details that are costly to compute. It is called only when
	// a line is written.
	Hint func() string
	// Changes marks a request that changes something. Unless rejected, it is always logged and audited.
	Changes bool
	// ReadsBodies marks a request that may show messages without receiving them. Unless
	// rejected, it is logged at every level. Repeats are counted, and logged once a minute.
	// The audit log has each one. The API must call [Exchange.AuditRead] before it sends a body.
	ReadsBodies bool
	// Unlogged marks requests that are neither logged nor counted, such as probes. It does
	// not affect ReadsBodies, or hide Changes from the audit log.
	Unlogged bool
	// HasReceipt is true if the credential of the request is a receipt handle, and the handle is genuine.
	HasReceipt bool
	// NoDenial is true if a 403 status does not mean that access was denied, for example because a limit
	// was exceeded.
	NoDenial bool
}

// writeLog logs the request. Changes to queues always get a line, and at debug level so does
// every request. Otherwise successes are summarized, and each distinct error or slow
// call is logged once a minute.
func (ex *Exchange) writeLog() {
	if ex.Entry.ReadsBodies && !ex.Entry.Changes && ex.status < http.StatusBadRequest {
		ex.writeLogOnce(ex.server.reads, slog.LevelInfo)
		return
	}
	if ex.Entry.Unlogged {
		return
	}

	log := ex.server.log
	sum := ex.server.summary
	ctx := ex.Request.Context()
	isError := ex.Entry.Code != ""
	failed := isError || ex.clientGone
	slow := ex.worked >= slowCall
	// A rejection changes nothing, and must not crowd real changes out of the log.
	change := ex.Entry.Changes && (!isError || ex.status >= 500)

	if ex.Entry.Action != "" && !failed && !change && log.Enabled(ctx, slog.LevelInfo) {
		sum.addSuccess(ex.Entry.Action, ex.worked)
	}
	// A change keeps its real status even if the client is gone, because the log must show whether it took effect.
	if ex.clientGone && !change {
		ex.status = statusGone
	}

	level := ex.logLevel(failed, slow)
	switch {
	case change:
		writeLine(ex.server.changes, max(level, slog.LevelInfo), "request", append(ex.logAttrs(ex.logEvent()), ex.logDetails()...))
	case log.Enabled(ctx, slog.LevelDebug):
		writeLine(log, level, "request", append(ex.logAttrs(ex.logEvent()), ex.logDetails()...))
	case (failed || slow) && log.Enabled(ctx, level):
		ex.writeLogOnce(sum, level)
	}
}

// writeLogOnce logs the request, unless an identical event was logged recently. In that case it only
// counts the request in sum.
func (ex *Exchange) writeLogOnce(sum *summary, level slog.Level) {
	e := ex.logEvent()
	r := sum.observe(e, ex.ID)
	if r == nil {
		return
	}
	attrs := ex.logAttrs(e.clone()) // they outlive the request
	sum.saveAttrs(r, level, attrs)
	writeLine(sum.log, level, "request", append(attrs, ex.logDetails()...))
}

// logLevel returns the request's log level.
func (ex *Exchange) logLevel(failed, slow bool) slog.Level {
	switch {
	case ex.injected.ExplainsError():
		return slog.LevelInfo
	case ex.status >= 500 && ex.status != http.StatusServiceUnavailable:
		return slog.LevelError
	case ex.status >= 500, slow, !failed && ex.Entry.Cause != nil: // the cause of a success is a warning
		return slog.LevelWarn
	case failed:
		return slog.LevelInfo
	}
	return slog.LevelDebug
}

// event is the key by which the log detects repeats.
type event struct {
	action string
	// code is the error code, if any.
	code     string
	slow     bool
	gone     bool
	injected string
	// cause tells errors of the same code apart; see fingerprint.
	cause uint32
	// many marks an event that merges callers and queues; see maxRepeats.
	many      bool
	queue     string
	topic     string
	region    string
	account   string
	principal string
	remote    string
}

func (ex *Exchange) logEvent() event {
	e := event{
		action:    ex.Entry.Action,
		code:      ex.Entry.Code,
		slow:      ex.worked >= slowCall,
		gone:      ex.clientGone,
		injected:  ex.injected.String(),
		region:    ex.Caller.Region,
		account:   ex.Caller.Account,
		principal: ex.Caller.Name(),
		remote:    ex.server.clientAddress(ex.Request),
	}
	if ex.Entry.Queue != nil {
		e.queue = requestlog.SafeQueue(ex.Entry.Queue.String())
	}

	e.topic = truncate(requestlog.SafeTopic(ex.Entry.Topic), maxLoggedName)
	if ex.Entry.Cause != nil {
		e.cause = fingerprint(ex.Entry.Cause.Error())
	}
	return e
}

// fingerprint returns a checksum of a cause without its numbers, times and hashes, which
// differ each time that the same thing goes wrong.
func fingerprint(cause string) uint32 {
	const shortestHash = 40
	var words []byte
	for word := range strings.FieldsFuncSeq(truncate(cause, maxLoggedCause), func(r rune) bool { return strings.ContainsRune(` ('":`, r) }) {
		if (word[0] < '0' || word[0] > '9') && len(word) < shortestHash {
			words = append(words, word...)
		}
	}
	return crc32.ChecksumIEEE(words)
}

// clone returns a copy that shares no memory with the request.
func (e event) clone() event {
	for _, text := range []*string{&e.queue, &e.topic, &e.region, &e.account, &e.principal, &e.remote} {
		*text = strings.Clone(*text)
	}
	return e
}

// subject returns the log attribute for the event's topic, or for its queue if it has no topic.
func (e event) subject() slog.Attr {
	if e.topic != "" {
		return slog.String("topic", e.topic)
	}
	return slog.String("queue", e.queue)
}

// logAttrs returns the log attributes that all repeats of an event share.
func (ex *Exchange) logAttrs(e event) []slog.Attr {
	attrs := make([]slog.Attr, 0, 16) // with the details
	attrs = append(attrs,
		slog.String("action", e.action),
		slog.String("protocol", ex.Entry.Protocol),
		e.subject(),
		slog.String("region", e.region),
		slog.String("account", e.account),
		slog.String("principal", e.principal),
		slog.String("remote", e.remote),
		slog.Int("status", ex.status))

	if e.gone && ex.status != statusGone {
		attrs = append(attrs, slog.Bool("client_gone", true))
	}
	if e.injected != "" {
		attrs = append(attrs, slog.String("injected", e.injected))
	}
	if ex.Entry.ReadsBodies {
		attrs = append(attrs, slog.Bool("reads_bodies", true))
	}
	if e.slow {
		attrs = append(attrs, slog.Bool("slow", true))
	}

	if e.code == "" {
		if warning := ex.Entry.Cause; warning != nil {
			attrs = append(attrs, slog.String("warning", truncate(warning.Error(), maxLoggedCause)))
		}
		if ex.Entry.Hint != nil {
			attrs = append(attrs, slog.String("detail", truncate(ex.Entry.Hint(), maxLoggedCause)))
		}
		return attrs
	}

	attrs = append(attrs, slog.String("code", e.code))
	if cause := ex.Entry.Cause; cause != nil {
		attrs = append(attrs, slog.String("cause", truncate(cause.Error(), maxLoggedCause)))
	}
	if ex.Entry.Hint != nil {
		if hint := ex.Entry.Hint(); hint != "" {
			attrs = append(attrs, slog.String("hint", hint))
		}
	}
	return attrs
}

// logDetails returns the log attributes specific to this request.
func (ex *Exchange) logDetails() []slog.Attr {
	return []slog.Attr{
		milliseconds("duration_ms", time.Since(ex.start)),
		milliseconds("worked_ms", ex.worked),
		slog.String("request_id", ex.ID),
	}
}

func milliseconds(key string, d time.Duration) slog.Attr {
	return slog.Float64(key, float64(d.Microseconds())/1000)
}

// writeLine is like [slog.Logger.LogAttrs], but avoids the cost of looking up the source line.
func writeLine(log *slog.Logger, level slog.Level, text string, attrs []slog.Attr) {
	if !log.Enabled(context.Background(), level) {
		return
	}
	line := slog.NewRecord(time.Now(), level, text, 0)
	line.AddAttrs(attrs...)
	_ = log.Handler().Handle(context.Background(), line) // nowhere to report an error
}

// truncate truncates text to maxBytes of valid UTF-8.
func truncate(text string, maxBytes int) string {
	return strings.ToValidUTF8(text[:min(len(text), maxBytes)], "")
}
