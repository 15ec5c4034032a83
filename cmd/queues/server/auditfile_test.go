package server

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLostAuditLinesAreCounted(t *testing.T) {
	t.Parallel()
	r, log := runAudited(t, onFreePorts(t))
	r.WantAdmin(t, "POST /api/queues", `{"name":"jobs"}`, 201, "")
	r.WantAdmin(t, "GET /api/queues/jobs/messages", "", 200, "")
	r.WantAdmin(t, "GET /metrics", "", 200, "\nqueues_audit_log_failing 0")

	log.broken.Store(true)
	r.WantAdmin(t, "GET /api/queues/jobs/messages", "", 503, "audit_log_failing")
	r.AwaitOutput(t, "the audit log cannot be written")
	for r.audit.Status().Lost == 0 {
		r.audit.Changes.Info("test")
	}

	r.WantAdmin(t, "GET /health/ready", "", 200, "")
	r.WantAdmin(t, "GET /metrics", "", 200, "\nqueues_audit_log_failing 1")
	r.WantAdmin(t, "GET /api/server", "", 200, `"code":"audit_log","text":"The audit log cannot be written`)
	if notice := r.status().AlarmNotices(); len(notice) == 0 || notice[0].Code != "audit_log" {
		t.Errorf("AlarmNotices() = %v, want the notice audit_log", notice)
	}

	log.repair(t, r)
	lost := regexp.MustCompile(`"lines":(\d+)`).FindStringSubmatch(log.want(t, `"event":"lost"`))[1]
	r.WantAdmin(t, "GET /metrics", "", 200, "\nqueues_audit_lines_lost_total "+lost+"\n")
	r.WantAdmin(t, "GET /api/server", "", 200, "Lines lost since this node started: "+lost+".")
	r.WantAdmin(t, "GET /api/queues/jobs/messages", "", 200, "")
}

// Only the first reader waits for a blocked output, and not for long.
func TestConfirmGivesUpOnABlockedOutput(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		to := fakeOutput{held: make(chan struct{})}
		o := logWriterOf(&to)

		began := time.Now()
		for range 2 {
			if err := o.confirm([]byte("read\n")); !errors.Is(err, errStalled) || time.Since(began) != stallTimeout {
				t.Errorf("confirm() = %v after %v, want errStalled after %v", err, time.Since(began), stallTimeout)
			}
		}
		if got := o.unwritten(); got != 1 {
			t.Errorf("unwritten() = %d, want 1", got)
		}

		close(to.held)
		synctest.Wait()
		noErrors(t, o.status().Err, o.confirm([]byte("again\n")))
		if got, _ := to.read(); got != "read\nagain\n" {
			t.Errorf("the output is %q, want %q", got, "read\nagain\n")
		}
	})
}

func TestAuditFileIsPrivateAndFollowsItsPath(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.AuditLog = filepath.Join(t.TempDir(), "audit.log")
	noErrors(t, os.WriteFile(c.AuditLog, []byte("earlier\n"), 0o644))
	r := run(t, c)

	noErrors(t, r.audit.Confirm("before"), os.Rename(c.AuditLog, c.AuditLog+".1"))
	r.hangUp()
	noErrors(t, r.End(t))

	for path, want := range map[string][]string{c.AuditLog + ".1": {"earlier", "started", "before"}, c.AuditLog: {"reopened"}} {
		text, readErr := os.ReadFile(path)
		info, statErr := os.Stat(path)
		noErrors(t, readErr, statErr)
		if !regexp.MustCompile(`^.*` + strings.Join(want, ".*\n.*") + ".*\n$").Match(text) {
			t.Errorf("%s: got %s, want the lines %v", path, text, want)
		}
		if info.Mode().Perm() != 0o600 && runtime.GOOS != "windows" {
			t.Errorf("%s: got the mode %v, want 0600", path, info.Mode())
		}
	}
}

func TestPartOfALineIsRemoved(t *testing.T) {
	t.Parallel()
	f := &auditFile{path: filepath.Join(t.TempDir(), "audit.log")}
	written := []byte("whole\npart")
	_, err := f.Write(written)
	removed := removePartialLine(f.file.Load(), written)
	text, readErr := os.ReadFile(f.path)
	noErrors(t, err, readErr, f.replace(nil))
	if removed != len("part") || string(text) != "whole\n" {
		t.Errorf("removePartialLine removed %d bytes and left %q, want 4 and the whole line", removed, text)
	}
}

func TestUnusableAuditLogStopsTheStart(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.AuditLog = filepath.Join(t.TempDir(), "missing", "audit.log")
	_, startErr := New(c)
	for call, err := range map[string]error{"New": startErr, "DryRun": DryRun(t.Context(), c, io.Discard), "Validate": Config{AuditMessages: true}.Validate()} {
		if err == nil || !strings.Contains(err.Error(), "--audit-log") {
			t.Errorf("%s returned %v, want an error that names --audit-log", call, err)
		}
	}
}
