package server

import (
	"bytes"
	"io"
	"log/slog"
)

// NewLog returns the logger of "queues serve" for c, and a function that flushes it at
// exit.
func NewLog(c Config) (log *slog.Logger, end func()) {
	c = c.WithDefaults()
	output := logWriterOf(c.Output)
	return newLog(c, output), output.close
}

// newLog returns a logger with the configured level and format.
func newLog(c Config, to io.Writer) *slog.Logger {
	options := &slog.HandlerOptions{Level: logLevels[c.LogLevel]}
	if c.LogFormat == "json" {
		return slog.New(slog.NewJSONHandler(to, options))
	}
	return slog.New(slog.NewTextHandler(to, options))
}

// newChangeLog returns a logger for configuration changes, which logs at level info regardless of the
// configured level.
func newChangeLog(c Config, to io.Writer) *slog.Logger {
	c.LogLevel = "info"
	return newLog(c, to)
}

// changeLog returns the logger for configuration changes. Its lines have a separate buffer limit, so heavy
// traffic cannot displace them.
func (o *logWriter) changeLog(c Config) *slog.Logger { return newChangeLog(c, changeWriter{o}) }

// droppedLine returns a function that formats the warning about dropped log lines.
func droppedLine(c Config) func(lines, changes int) []byte {
	return func(lines, changes int) []byte {
		var line bytes.Buffer
		newChangeLog(c, &line).Warn("log lines are missing here: the output could not keep up",
			slog.Int("lines", lines), slog.Int("of_changes", changes))
		return line.Bytes()
	}
}
