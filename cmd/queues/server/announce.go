package server

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"strings"
)

// NewLog returns the logger of "queues serve" for c, and a function that flushes it at
// exit.
func NewLog(c Config) (log *slog.Logger, end func()) {
	c = c.withDefaults()
	output := writerOf(c.Output)
	return newLog(c, output), output.close
}

// newLog makes the log that the configuration asks for.
func newLog(c Config, to io.Writer) *slog.Logger {
	options := &slog.HandlerOptions{Level: logLevels[c.LogLevel]}
	if c.LogFormat == "json" {
		return slog.New(slog.NewJSONHandler(to, options))
	}
	return slog.New(slog.NewTextHandler(to, options))
}

// newAudit returns the audit logger, which ignores the configured level.
func newAudit(c Config, to io.Writer) *slog.Logger {
	c.LogLevel = "info"
	return newLog(c, to)
}

// droppedLine returns a function that formats the warning about dropped log lines.
func droppedLine(c Config) func(lines, changes int) []byte {
	return func(lines, changes int) []byte {
		var line bytes.Buffer
		newAudit(c, &line).Warn("log lines are missing here: the output could not keep up",
			slog.Int("lines", lines), slog.Int("of_changes", changes))
		return line.Bytes()
	}
}

// promises describes each sync mode.
var promises = map[string]string{
	"full":   "on disk before every answer",
	"normal": "a crash of the machine may lose the last moments",
	"off":    "a crash of the machine may ruin it",
}

// announce prints the endpoints, the data location and a client example. With JSON
// logging it writes one log line instead.
func (a *App) announce() {
	c := a.config
	if c.NoBanner {
		return
	}
	endpoint := a.endpoint("localhost")
	if c.LogFormat == "json" {
		a.logFunctions()
		a.log.Info("serving",
			slog.String("endpoint", endpoint), slog.String("listen", a.Addr()), slog.String("admin", a.AdminAddr()), slog.String("console", a.consoleURL()),
			slog.String("data", a.place()), slog.Bool("temporary", a.temporary != ""), slog.String("sync", c.Sync),
			slog.Bool("access_keys", a.keys != nil), slog.String("account", c.Account), slog.String("region", c.Region), slog.String("version", Version()),
			slog.Int64("max_memory", int64(c.MaxMemory)), slog.Int("max_connections", c.MaxConnections),
			slog.Int64("memory_found", here().memory), slog.Bool("container", here().contained), slog.Int("open_files", here().files))
		return
	}
	var b strings.Builder
	fmt.Fprintf(&b, "Queues %s serves SQS on %s (account %s, region %s)\n", Version(), endpoint, c.Account, c.Region)
	kept := ""
	if a.temporary != "" {
		kept = ", removed at the end"
	}
	promise := fmt.Sprintf("sync=%s: %s%s", c.Sync, promises[c.Sync], kept)
	if c.Database.Given() {
		promise = "committed before every answer"
	}
	fmt.Fprintf(&b, "  data    %s (%s)\n", a.place(), promise)
	fmt.Fprintf(&b, "  limits  %s of requests and answers, %d connections (%s, %d open files)\n", c.MaxMemory, c.MaxConnections, here(), here().files)
	if a.adminListener != nil {
		moved := ""
		if a.adminMoved {
			moved = "  (a free port, because " + c.Admin + " is taken)"
		}
		fmt.Fprintf(&b, "  console %s\n", a.consoleURL())
		fmt.Fprintf(&b, "  health  %s%s\n", a.health("localhost"), moved)
	}
	access, credentials := "everybody may do everything, since there are no access keys (--keys)", "with any credentials"
	if a.keys != nil {
		access, credentials = "callers sign with access keys, and policies say what they may do", "with one of the access keys"
	}
	fmt.Fprintf(&b, "  access  %s\n", access)
	fmt.Fprintf(&b, "  client  aws --endpoint-url %s sqs list-queues --region %s  (%s)\n", endpoint, c.Region, credentials)
	a.describeFunctions(&b)
	a.describeFirstSteps(&b, endpoint)
	// Go through the log writer, to keep the order and avoid interleaved lines.
	_, _ = a.output.Write([]byte(b.String()))
}
