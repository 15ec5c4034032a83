// Package audit writes the audit log: one line of JSON for each event that a review asks about.
// The gateway describes requests, and the owner of a setting its changes. No caller may pass a
// body, a receipt handle or a secret.
//
// A nil *Log is one that is off.
package audit

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"time"
)

// Output takes the lines of a [Log].
type Output struct {
	// Changes and Traffic take a line without blocking, and count what they must drop. Each has
	// room of its own, so that many denials or messages cannot push out a change.
	Changes, Traffic io.Writer
	// Confirm returns once the line has left the process, or with the reason why it has not.
	Confirm func(line []byte) error
	// Status must not block.
	Status func() Status
}

// Status is the state of one node's log.
type Status struct {
	// Err says why lines cannot be written just now; nil if they can.
	Err error
	// Lost counts the lines that were dropped since the start.
	Lost int64
}

// Log is an audit log. Make one with [New].
type Log struct {
	// Changes and Traffic write to the parts of [Output]. Their messages are the events.
	Changes, Traffic *slog.Logger
	// Messages is true if sends, publishes and receives are recorded too.
	Messages bool

	output Output
}

// New returns a log that writes to output.
func New(output Output, messages bool) *Log {
	return &Log{Changes: newLogger(output.Changes), Traffic: newLogger(output.Traffic), Messages: messages, output: output}
}

// Confirm writes a line and waits for it. After an error the line may still be written later.
func (l *Log) Confirm(event string, attrs ...slog.Attr) error {
	return l.output.Confirm(Line(event, attrs...))
}

// FileEvent records an event that concerns one of the server's configuration files.
func (l *Log) FileEvent(event, path string, details ...slog.Attr) {
	if l == nil {
		return
	}
	ctx := WithFile(context.Background(), path)
	l.Changes.LogAttrs(ctx, slog.LevelInfo, event, append(actorOf(ctx), details...)...) //nolint:sloglint // callers pass a constant
}

// Status returns the log's state. One that is off never fails.
func (l *Log) Status() Status {
	if l == nil {
		return Status{}
	}
	return l.output.Status()
}

// Line returns an event as a line of the log.
func Line(event string, attrs ...slog.Attr) []byte {
	var line bytes.Buffer
	newLogger(&line).LogAttrs(context.Background(), slog.LevelInfo, event, attrs...) //nolint:sloglint // callers pass a constant
	return line.Bytes()
}

// newLogger returns a logger whose lines begin with the time in UTC and the event, and have no level.
func newLogger(to io.Writer) *slog.Logger {
	replace := func(groups []string, a slog.Attr) slog.Attr {
		if len(groups) > 0 {
			return a
		}
		switch a.Key {
		case slog.TimeKey:
			return slog.String(a.Key, a.Value.Time().UTC().Format(time.RFC3339Nano))
		case slog.LevelKey:
			return slog.Attr{}
		case slog.MessageKey:
			a.Key = "event"
		}
		return a
	}
	return slog.New(slog.NewJSONHandler(to, &slog.HandlerOptions{ReplaceAttr: replace}))
}

type actorKey struct{}

// WithActor returns a context whose changes are those of an actor, such as a request. Describe is
// called for each change. Without an actor, a change is the server's own.
func WithActor(ctx context.Context, describe func() []slog.Attr) context.Context {
	return context.WithValue(ctx, actorKey{}, describe)
}

// WithFile returns a context whose changes come from one of the server's files.
func WithFile(ctx context.Context, path string) context.Context {
	return WithActor(ctx, func() []slog.Attr { return []slog.Attr{server, slog.String("file", path)} })
}

var server = slog.String("principal", "server")

func actorOf(ctx context.Context) []slog.Attr {
	if describe, ok := ctx.Value(actorKey{}).(func() []slog.Attr); ok {
		return describe()
	}
	return []slog.Attr{server}
}
