package gateway

import (
	"context"
	"fmt"
	"hash/crc32"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"queues/gateway/calls"
)

const (
	// statusGone is the status in the log of an answer that nobody was there for.
	statusGone = 499
	// slowCall is how long the server may work on a request before that has a line
	// of its own, however it ends.
	slowCall = time.Second
	// maxLoggedName and maxLoggedCause bound a queue's name and an error's cause in
	// the log, in bytes.
	maxLoggedName  = 80
	maxLoggedCause = 400
)

// Entry is what the log says of a request, besides who sent it and how it ended.
type Entry struct {
	// Action is what the request asked for, by a name of the API's own when it
	// succeeds; successes are summed up by it. Empty for none.
	Action string
	// Protocol is the wire form of the request.
	Protocol string
	// Queue names the queue that the request speaks of. It is asked only when a line
	// is written. Nil for none.
	Queue fmt.Stringer
	// Code is the error's; empty for none.
	Code string
	// Text is what the caller is told of the error, and Partial the first failed entry
	// of a batch that succeeds. They are for [Options.Calls], not for the log.
	Text    string
	Partial *calls.Failure
	// Cause is why, if the code does not say it, or a warning about a success; nil for no
	// more.
	Cause error
	// Hint finds out more where that costs something, and is called only when a line
	// is written. Nil for no more.
	Hint func() string
	// Changes is true for what changes a queue, unless it is refused: that always has
	// a line.
	Changes bool
	// Unlogged is true for requests that have no line and do not count, such as
	// those of probes.
	Unlogged bool
}

// log puts the request into the log. A change to a queue always has a line. At
// the level debug every other request has one too. Above it successes are summed
// up, and only errors and slow calls have lines: the same one once a minute.
func (x *Exchange) log() {
	if x.Entry.Unlogged {
		return
	}
	log, sum, ctx := x.s.log, x.s.summary, x.Request.Context()
	isError := x.Entry.Code != ""
	failed, slow := isError || x.gone, x.worked >= slowCall
	// A refusal has changed nothing: it must not take the room of real changes.
	change := x.Entry.Changes && (!isError || x.status >= 500)
	if x.Entry.Action != "" && !failed && !change && log.Enabled(ctx, slog.LevelInfo) {
		sum.succeeded(x.Entry.Action, x.worked)
	}
	if x.gone && !change { // of a change it matters more what came of it
		x.status = statusGone
	}
	level := x.level(failed, slow)
	switch {
	case change:
		writeLine(x.s.audit, max(level, slog.LevelInfo), "request", append(x.attrs(x.event()), x.details()...))
	case log.Enabled(ctx, slog.LevelDebug):
		writeLine(log, level, "request", append(x.attrs(x.event()), x.details()...))
	case (failed || slow) && log.Enabled(ctx, level):
		e := x.event()
		if r := sum.first(e, x.ID); r != nil {
			attrs := x.attrs(e.clone()) // they stay
			sum.keep(r, level, attrs)
			writeLine(log, level, "request", append(attrs, x.details()...))
		}
	}
}

// level is that of the request's line.
func (x *Exchange) level(failed, slow bool) slog.Level {
	switch {
	case x.status >= 500 && x.status != http.StatusServiceUnavailable:
		return slog.LevelError
	case x.status >= 500, slow:
		return slog.LevelWarn
	case failed:
		return slog.LevelInfo
	}
	return slog.LevelDebug
}

// event is what happened to whom. Two that are equal are the same for the log.
type event struct {
	action string
	// code is the error's; empty for none.
	code       string
	slow, gone bool
	// cause tells errors of the same code apart; see gist.
	cause uint32
	// many is true for those of callers and queues that are not told apart.
	many                                      bool
	queue, region, account, principal, remote string
}

func (x *Exchange) event() event {
	e := event{
		action: x.Entry.Action, code: x.Entry.Code, slow: x.worked >= slowCall, gone: x.gone,
		region: x.Caller.Region, account: x.Caller.Account, principal: x.Caller.Name(), remote: x.s.remote(x.Request),
	}
	if x.Entry.Queue != nil {
		e.queue = clip(x.Entry.Queue.String(), maxLoggedName)
	}
	if x.Entry.Cause != nil {
		e.cause = gist(x.Entry.Cause.Error())
	}
	return e
}

// gist is a checksum of a cause without its numbers, times and hashes, which differ
// each time that the same thing goes wrong.
func gist(cause string) uint32 {
	const shortestHash = 40
	var words []byte
	for word := range strings.FieldsFuncSeq(clip(cause, maxLoggedCause), func(r rune) bool { return strings.ContainsRune(` ('":`, r) }) {
		if (word[0] < '0' || word[0] > '9') && len(word) < shortestHash {
			words = append(words, word...)
		}
	}
	return crc32.ChecksumIEEE(words)
}

// clone has none of the memory of the request that the event is cut from.
func (e event) clone() event {
	for _, text := range []*string{&e.queue, &e.region, &e.account, &e.principal, &e.remote} {
		*text = strings.Clone(*text)
	}
	return e
}

// attrs are what the log says of an event, whenever it says it.
func (x *Exchange) attrs(e event) []slog.Attr {
	attrs := make([]slog.Attr, 0, 16) // with the details
	attrs = append(attrs,
		slog.String("action", e.action),
		slog.String("protocol", x.Entry.Protocol),
		slog.String("queue", e.queue),
		slog.String("region", e.region),
		slog.String("account", e.account),
		slog.String("principal", e.principal),
		slog.String("remote", e.remote),
		slog.Int("status", x.status))
	if e.gone && x.status != statusGone {
		attrs = append(attrs, slog.Bool("client_gone", true))
	}
	if e.slow {
		attrs = append(attrs, slog.Bool("slow", true))
	}
	if e.code == "" {
		if warning := x.Entry.Cause; warning != nil {
			attrs = append(attrs, slog.String("warning", clip(warning.Error(), maxLoggedCause)))
		}
		if x.Entry.Hint != nil {
			attrs = append(attrs, slog.String("detail", clip(x.Entry.Hint(), maxLoggedCause)))
		}
		return attrs
	}
	attrs = append(attrs, slog.String("code", e.code))
	if cause := x.Entry.Cause; cause != nil {
		attrs = append(attrs, slog.String("cause", clip(cause.Error(), maxLoggedCause)))
	}
	if x.Entry.Hint != nil {
		if hint := x.Entry.Hint(); hint != "" {
			attrs = append(attrs, slog.String("hint", hint))
		}
	}
	return attrs
}

// details are what only this request has.
func (x *Exchange) details() []slog.Attr {
	return []slog.Attr{
		milliseconds("duration_ms", time.Since(x.start)),
		milliseconds("worked_ms", x.worked),
		slog.String("request_id", x.ID),
	}
}

func milliseconds(key string, d time.Duration) slog.Attr {
	return slog.Float64(key, float64(d.Microseconds())/1000)
}

// writeLine goes straight to the handler: the logger would look up which line of
// the program this is, and nobody shows it.
func writeLine(log *slog.Logger, level slog.Level, text string, attrs []slog.Attr) {
	line := slog.NewRecord(time.Now(), level, text, 0)
	line.AddAttrs(attrs...)
	_ = log.Handler().Handle(context.Background(), line) // nobody is left to tell
}

// clip cuts text to at most so many bytes.
func clip(text string, most int) string {
	return strings.ToValidUTF8(text[:min(len(text), most)], "")
}
