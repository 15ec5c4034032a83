//go:build unix

package server

import (
	"bufio"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// The reader of a pipe may start after the server, and may leave.
func TestAuditLogInAPipe(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Declare = "jobs"
	c.AuditLog = filepath.Join(t.TempDir(), "pipe")
	noErrors(t, syscall.Mkfifo(c.AuditLog, 0o600))
	r := run(t, c)
	r.WantAdmin(t, "GET /api/queues/jobs/messages", "", 503, "audit_log_failing")

	pipe, err := os.OpenFile(c.AuditLog, os.O_RDWR, 0)
	noErrors(t, err)
	if line, _ := bufio.NewReader(pipe).ReadString('\n'); !strings.Contains(line, `"event":"started"`) {
		t.Errorf("read %q from the pipe, want the event started", line)
	}
	r.awaitAudit(t)
	r.WantAdmin(t, "GET /api/queues/jobs/messages", "", 200, "")

	noErrors(t, pipe.Close())
	r.WantAdmin(t, "GET /api/queues/jobs/messages", "", 503, "audit_log_failing")
	noErrors(t, r.End(t))
	r.AwaitOutput(t, "the end of the audit log is lost")
}
