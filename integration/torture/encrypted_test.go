//go:build linux

package main

import (
	"database/sql"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/engine/store/encryption"
	"queues/integration/torture/contents"
	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

// leaveMessage stores one message made of the given number of markers, kills the server and returns its
// data directory. encrypts sets whether the queue is encrypted.
func leaveMessage(t *testing.T, encrypts string, markers int) (*torture, string) {
	t.Helper()
	part := &torture{
		server: serverBinary(t),
		dir:    t.TempDir(),
		out:    io.Discard,
		report: io.Discard,
		begun:  time.Now(),
		random: rand.New(rand.NewPCG(1, 0)),
	}
	if err := part.encrypt(); err != nil {
		t.Fatal(err)
	}

	data := filepath.Join(part.dir, "data")
	s, err := part.startServer(data, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Kill()
	if err := s.Await(); err != nil {
		t.Fatal(err)
	}

	c := wire.New()
	c.Use(s.URL())
	const key = "huge-1-1"
	for _, a := range []wire.Response{
		c.Call(t.Context(), "CreateQueue", wire.Args{
			"QueueName":  "q",
			"Attributes": map[string]string{"SqsManagedSseEnabled": encrypts},
			"tags":       map[string]string{"queues:max-size": "8MiB"},
		}),
		c.Call(t.Context(), "SendMessage", wire.Args{
			"QueueUrl":    wire.QueueURL("q"),
			"MessageBody": key + "|" + strings.Repeat(load.Marker, markers),
		}),
	} {
		if a.Outcome != history.Done {
			t.Fatalf("CreateQueue or SendMessage returned %+v, want success", a)
		}
	}

	return part, data
}

// TestPlainTextIsFound has a real server write plaintext in spite of its keys.
func TestPlainTextIsFound(t *testing.T) {
	t.Parallel()
	part, data := leaveMessage(t, "false", 1) // with keys, chunks are never plain
	if _, err := part.contentsOf(t.Context(), data); !errors.Is(err, contents.ErrPlainText) || !strings.Contains(err.Error(), "queues.db") {
		t.Errorf("contentsOf(unencrypted queue) returned %v, want ErrPlainText for queues.db", err)
	}

	part.reportEncryption()
	if part.hasViolations() || part.scanner.lines == 0 {
		t.Fatalf("reportEncryption() after %d clean log lines reported %q, want at least one line and no violation", part.scanner.lines, part.violations)
	}

	part.scanner.scan([]byte("level=DEBUG body=" + load.Body("k")))
	part.reportEncryption()
	if !part.hasViolations() {
		t.Error("reportEncryption() reported nothing, want a violation for the body in the log")
	}
}

// TestCorruptEncryptedDataIsDetected feeds damaged data to the checker of the encrypted parts.
func TestCorruptEncryptedDataIsDetected(t *testing.T) {
	t.Parallel()
	part, data := leaveMessage(t, "true", 90_000)
	contentsAfter := func(t *testing.T, damage string) (contents.Found, error) {
		t.Helper()
		dir := t.TempDir()
		db, err := sql.Open("sqlite3", filepath.Join(dir, "queues.db"))
		// The lock's file would tell the store to miss the WAL, which the damage applies.
		if err := errors.Join(err, contents.Copy(data, dir), os.Remove(filepath.Join(dir, "lock"))); err != nil {
			t.Fatal(err)
		}
		if _, err = db.ExecContext(t.Context(), damage); errors.Join(err, db.Close()) != nil {
			t.Fatal(err)
		}
		return part.contentsOf(t.Context(), dir)
	}

	// The body is whole, but not the one of its key.
	found, err := contentsAfter(t, "SELECT 1")
	if err != nil {
		t.Fatalf("contentsOf(intact data): %v", err)
	}
	got := found.Messages["q"]
	if found.Large != 1 || found.Orphaned != 0 {
		t.Fatalf("contentsOf(intact data) has %d large bodies and %d orphaned chunks, want 1 and 0", found.Large, found.Orphaned)
	}
	if len(got) != 1 || !got[0].Altered {
		t.Fatalf("contentsOf(intact data) has the messages %+v, want one that is altered", got)
	}

	found, err = contentsAfter(t, `INSERT INTO uploads (body, queue, chunks, bytes, until) VALUES (zeroblob(16), 0, 1, 1, 1); INSERT INTO chunks VALUES (zeroblob(16), 0, x'00')`)
	if err != nil || found.Orphaned != 1 {
		t.Errorf("contentsOf(unfinished upload) = %+v, %v; want one orphaned chunk", found, err)
	}

	for damage, says := range map[string]string{
		"DELETE FROM chunks WHERE number = 1":                                    "without its whole body",
		"UPDATE chunks SET data = zeroblob(octet_length(data)) WHERE number = 1": "some messages are corrupt",
		"INSERT INTO chunks VALUES (zeroblob(16), 0, x'00')":                     "body without its message",
	} {
		if _, err := contentsAfter(t, damage); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("contentsOf() after %q returned %v, want an error containing %q", damage, err, says)
		}
	}

	if err := encryption.SetEnabled(string(part.keys), encryption.ServerName, false); err != nil {
		t.Fatal(err)
	}
	if found, err := contentsAfter(t, "SELECT 1"); err == nil {
		t.Errorf("contentsOf() with a disabled key = %+v, want an error", found)
	}
}
