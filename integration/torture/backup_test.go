//go:build linux

package main

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/powercut"
	"queues/integration/torture/wire"
)

// backupTest is a server with a few messages, and the checker for its backups.
type backupTest struct {
	*testing.T
	c   *backupTrial
	out *torture
}

// send sends a message and notes it in the history.
func (b *backupTest) send(key string) {
	b.Helper()
	h := b.c.load.History
	start := h.Now()
	a := b.c.load.Client.Call(b.Context(), "SendMessage", wire.Args{"QueueUrl": wire.QueueURL("plain"), "MessageBody": load.Body(key)})
	if a.Outcome != history.Done {
		b.Fatalf("SendMessage(%s) = %+v, want success", key, a)
	}
	h.Add(history.Event{
		Op:      history.Send,
		Queue:   "plain",
		Key:     key,
		ID:      a.MessageId,
		Start:   start,
		End:     h.Now(),
		Outcome: history.Done,
	})
}

// remove deletes a message without recording it in the history.
func (b *backupTest) remove(key string) {
	b.Helper()
	url := wire.QueueURL("plain")
	a := b.c.load.Client.Call(b.Context(), "ReceiveMessage", wire.Args{"QueueUrl": url, "MaxNumberOfMessages": 10, "VisibilityTimeout": 0})
	for _, m := range a.Messages {
		if got, _ := load.Key(m.Body); got != key {
			continue
		}
		if a := b.c.load.Client.Call(b.Context(), "DeleteMessage", wire.Args{"QueueUrl": url, "ReceiptHandle": m.ReceiptHandle}); a.Outcome != history.Done {
			b.Fatalf("DeleteMessage(%s) = %+v, want success", key, a)
		}
		return
	}
	b.Fatalf("ReceiveMessage() = %+v, want the message %s", a, key)
}

// noteRemoval writes down that a message was received and deleted.
func (b *backupTest) noteRemoval(key string) {
	h := b.c.load.History
	now := h.Now()
	call := h.NewCall()
	handle := h.NewHandle()
	h.Add(
		history.Event{Op: history.Receive, Queue: "plain", Start: now, End: now, Outcome: history.Done, Call: call},
		history.Event{
			Op:      history.Deliver,
			Queue:   "plain",
			Key:     key,
			Start:   now,
			End:     now,
			Outcome: history.Done,
			Call:    call,
			Handle:  handle,
			Hidden:  time.Hour,
		},
		history.Event{Op: history.Delete, Queue: "plain", Key: key, Start: now, End: now, Outcome: history.Done, Handle: handle},
	)
}

// backUpAndCheck takes a backup, modifies it with spoil, and returns the checker's verdict.
func (b *backupTest) backUpAndCheck(spoil func(data []byte) []byte) string {
	b.Helper()
	admin := b.c.server.Addresses().Admin
	file := filepath.Join(b.c.copies, "copy.db")
	if err := os.RemoveAll(file); err != nil {
		b.Fatal(err)
	}

	before := b.c.load.History.Now()
	if out, err := exec.CommandContext(b.Context(), b.out.server, "backup", "create", "--server="+admin, file).CombinedOutput(); err != nil {
		b.Fatalf("queues backup create: %v: %s", err, out)
	}
	after := b.c.load.History.Now()

	if spoil != nil {
		data, err := os.ReadFile(file)
		if err != nil {
			b.Fatal(err)
		}
		if err := os.WriteFile(file, spoil(data), 0o600); err != nil {
			b.Fatal(err)
		}
	}

	b.out.violations = nil
	if err := b.c.checkBackup(b.Context(), file, before, after); err != nil {
		b.Fatal(err)
	}
	return strings.Join(b.out.violations, "\n")
}

// TestBadBackupsAreDetected feeds faulty copies to the checker of the "backup" part.
func TestBadBackupsAreDetected(t *testing.T) {
	t.Parallel()
	out := &torture{
		settings: settings{Short: true},
		server:   serverBinary(t),
		dir:      t.TempDir(),
		out:      io.Discard,
		report:   io.Discard,
		begun:    time.Now(),
	}
	c, err := newBackupTrial(out, 2)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.start(); err != nil {
		t.Fatal(err)
	}
	defer func() { c.server.Kill() }()

	b := &backupTest{T: t, c: c, out: out}
	if err := load.Create(t.Context(), c.load.Client); err != nil {
		t.Fatal(err)
	}
	if err := fillBallast(t.Context(), c.load.Client, c.ballast); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"gone", "kept", "missed"} {
		b.send(key)
	}

	b.remove("gone")
	b.noteRemoval("gone")
	if got := b.backUpAndCheck(nil); got != "" || c.made != 1 {
		t.Fatalf("checkBackup(valid backup) reported %q and counted %d backups, want no violation and 1", got, c.made)
	}

	page := func(data []byte) int { return bytes.Index(data, []byte(load.Body(ballast + "-1")[50_000:50_100])) }
	for name, tc := range map[string]struct {
		spoil func([]byte) []byte
		want  string
	}{
		"Half": {func(data []byte) []byte { return data[:len(data)/2/4096*4096] }, "backup verify"},
		"TornPage": {func(data []byte) []byte {
			return append(append(data[:8192:8192], make([]byte, 2048)...), data[8192+2048:]...)
		}, "backup verify"},
		"TornMessage": {func(data []byte) []byte {
			clear(data[page(data):][:100])
			// Make it look like live data, or "backup verify" would find the wrong checksum first.
			return []byte(strings.NewReplacer("checksum", "checksun", "copied", "copiee").Replace(string(data)))
		}, "some messages are corrupt"},
	} {
		if got := b.backUpAndCheck(tc.spoil); !strings.Contains(got, tc.want) {
			t.Errorf("checkBackup(%s) reported %q, want %q in it", name, got, tc.want)
		}
	}

	b.remove("missed")
	if got := b.backUpAndCheck(nil); !strings.Contains(got, "lost: missed") || strings.Contains(got, "kept") {
		t.Errorf(`checkBackup(missing message) reported %q, want "lost: missed" and no mention of "kept"`, got)
	}

	b.noteRemoval("kept")
	if got := b.backUpAndCheck(nil); !strings.Contains(got, "reappeared: kept") {
		t.Errorf(`checkBackup(deleted message present) reported %q, want "reappeared: kept"`, got)
	}

	c.ballast++
	if got := b.backUpAndCheck(nil); !strings.Contains(got, "has 2 of 3 messages of ballast") {
		t.Errorf(`checkBackup(missing large message) reported %q, want "has 2 of 3 messages of ballast"`, got)
	}
}

// TestCheckBackupFile checks what a client's directory may have after a power loss.
func TestCheckBackupFile(t *testing.T) {
	t.Parallel()
	made := []byte("whole")
	for name, tc := range map[string]struct {
		image    powercut.Image
		made     []byte
		answered bool
		want     string
	}{
		"NotYet":            {powercut.Image{}, made, false, ""},
		"Whole":             {powercut.Image{copyName: made}, made, true, ""},
		"WholeEarly":        {powercut.Image{copyName: made}, made, false, ""},
		"NameTaken":         {powercut.Image{copyName: nil}, made, false, ""},
		"NameAlone":         {powercut.Image{copyName: nil}, made, true, "backup is incomplete"},
		"Gone":              {powercut.Image{".queues-backup-1.tmp": made}, made, true, "is missing"},
		"Torn":              {powercut.Image{copyName: []byte("who\x00\x00")}, made, false, "backup is incomplete"},
		"FailedWithFile":    {powercut.Image{copyName: made}, nil, false, "failed"},
		"FailedWithoutFile": {powercut.Image{}, nil, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := checkBackupFile(tc.image, tc.made, tc.answered); !strings.Contains(got, tc.want) || tc.want == "" && got != "" {
				t.Errorf("checkBackupFile() = %q, want %q", got, tc.want)
			}
		})
	}
}
