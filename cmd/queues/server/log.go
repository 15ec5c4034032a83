package server

import (
	"bytes"
	"io"
	"log/slog"
)

// newLog returns a logger with the configured level and format.
func newLog(c Config, to io.Writer) *slog.Logger {
	options := &slog.HandlerOptions{Level: logLevels[c.LogLevel]}
	if c.LogFormat == "json" {
		return slog.New(slog.NewJSONHandler(to, options))
	}
	return slog.New(slog.NewTextHandler(to, options))
}

// changeLog returns the logger for configuration changes. Its lines have a separate buffer limit, so heavy
// traffic cannot displace them. Except on a development server, the log level does not hide them either.
func (s *Server) changeLog() *slog.Logger {
	c := s.config
	if !c.Dev {
		c.LogLevel = "info"
	}
	return s.forDeveloper(newLog(c, changeWriter{s.output}))
}

// droppedLine returns a function that formats the warning about dropped log lines.
func droppedLine(c Config) func(lines, changes int) []byte {
	c.LogLevel = "info"
	return func(lines, changes int) []byte {
		var line bytes.Buffer
		newLog(c, &line).Warn("log lines are missing here: the output could not keep up",
			slog.Int("lines", lines), slog.Int("of_changes", changes))
		return line.Bytes()
	}
}
