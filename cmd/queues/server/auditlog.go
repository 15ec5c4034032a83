package server

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"queues/engine/base/audit"
)

// standardOutput is the value of --audit-log that selects standard output.
const standardOutput = "-"

const (
	// maxAuditTrafficBytes holds about 35,000 lines of sends, receives and denials.
	maxAuditTrafficBytes = 16 << 20
	// maxAuditBackoff is short, because requests for message bodies are rejected until a write succeeds.
	maxAuditBackoff = time.Second
)

// auditOutput writes the audit log's lines to its file or to standard output.
type auditOutput struct {
	buffer *logWriter
	// to is the destination. file is nil if the destination is standard output.
	to   io.Writer
	file *auditFile
	log  *slog.Logger
	// failing is true after a write has failed. closed ends the retries.
	failing atomic.Bool
	closed  atomic.Bool
}

func (c Config) validateAudit() error {
	return require(!c.AuditMessages || c.AuditLog != "", "--audit-messages requires --audit-log")
}

// openAudit opens the log of --audit-log, if there is one.
func (s *Server) openAudit() error {
	config := &s.config
	if config.AuditLog == "" {
		return nil
	}

	output := &auditOutput{log: s.log}
	if config.AuditLog == standardOutput {
		output.to = cmp.Or(config.Stdout, io.Discard)
		config.Stdout = s.output // standard output is reserved for the audit log
	} else {
		output.file = &auditFile{path: config.AuditLog}
		output.to = output.file
		_, err := output.file.open()
		if err != nil && !isTemporary(err) {
			return fmt.Errorf("--audit-log: %w", err)
		}
	}

	output.buffer = &logWriter{
		to:         output,
		maxBytes:   maxAuditTrafficBytes,
		maxBackoff: maxAuditBackoff,
		dropped:    lostLine,
	}
	s.auditOutput = output
	s.onClose(output.close)

	s.audit = audit.New(audit.Output{
		Changes: changeWriter{output.buffer},
		Traffic: output.buffer,
		Confirm: output.buffer.confirm,
		Status:  output.buffer.status,
	}, config.AuditMessages)
	host, _ := os.Hostname() // without a name the line still marks the start
	s.audit.Changes.Info("started", slog.String("version", Version()), slog.String("host", host), slog.Bool("messages", config.AuditMessages))
	return nil
}

// lostLine returns the audit entry that records how many lines were dropped, and how many of them were
// changes.
func lostLine(lines, changes int) []byte {
	return audit.Line("lost", slog.Int("lines", lines), slog.Int("of_changes", changes))
}

// Write writes lines to the destination, and logs when writing starts or stops failing.
func (o *auditOutput) Write(lines []byte) (int, error) {
	if o.closed.Load() {
		return len(lines), nil
	}

	n, err := o.to.Write(lines)
	wasFailing := o.failing.Swap(err != nil)
	switch {
	case err != nil && !wasFailing:
		o.log.Error("the audit log cannot be written: requests for message bodies and backups are rejected until it recovers", slog.Any("error", err))
	case err == nil && wasFailing:
		o.log.Info("the audit log is writable again")
	}
	return n, err
}

// reopenAudit reopens the audit log after SIGHUP. It only needs to write an entry, because every write
// checks whether the file was rotated.
func (s *Server) reopenAudit() {
	if s.audit != nil {
		s.audit.Changes.Info("reopened")
		s.auditOutput.buffer.flush()
	}
}

// close flushes and closes the audit log. It reports the number of unwritten lines in the server's log.
func (o *auditOutput) close() error {
	o.buffer.close()
	o.closed.Store(true)
	lines := o.buffer.unwritten()
	if lines > 0 {
		o.log.Error("the end of the audit log is lost", slog.Int("lines", lines))
	}
	if o.file == nil {
		return nil
	}
	return o.file.replace(nil)
}
