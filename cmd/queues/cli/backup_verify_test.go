package cli

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"queues/cmd/queues/backup"
)

// Damage is reported in the output and the exit code.
func TestVerifyFindsCorruption(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	r := run(t, c)
	file := filepath.Join(t.TempDir(), "copy.db")
	wantExit(t, 0, "", "backup", "create", "--server", r.AdminAddr(), file)

	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, data[:len(data)/2], 0o600); err != nil {
		t.Fatal(err)
	}

	wantExit(t, 1, "queues: "+file+" is corrupt and cannot be restored; create a new backup, and", "backup", "verify", file)
	wantExit(t, 1, "not restored", "backup", "restore", file, "--data", filepath.Join(t.TempDir(), "d"))
	wantExit(t, 3, "does not exist", "backup", "verify", file+"x")
	wantExit(t, 1, "missing", "backup", "verify", brokenFolder(t))

	wantExit(t, 2, "", "backup", "verify")
	wantExit(t, 2, "is empty", "backup", "verify", "")
	wantExit(t, 2, "--data", "backup", "restore", file, "--data", "")
	wantExit(t, 2, "is empty", "backup", "restore", "")
	wantExit(t, 0, "Exit status", "backup", "verify", "--help")
}

// A check prints its summary, then a limited number of findings. It omits the advice to
// run a check.
func TestCheckExplainsItsResult(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	good := filepath.Join(t.TempDir(), "copy.db")
	wantExit(t, 0, "", "backup", "create", "--server", r.AdminAddr(), good)
	whole, err := os.ReadFile(good)
	if err != nil {
		t.Fatal(err)
	}

	for name, test := range map[string]struct {
		// make puts something at a path, in an empty directory.
		make  func(path string) error
		code  int
		first string
	}{
		"HolesInACopy": {func(path string) error { return os.WriteFile(path, holes(whole), 0o600) }, 1, "%s is corrupt and cannot be restored; create a new backup"},
		"HolesInData": {func(path string) error {
			return errors.Join(os.Mkdir(path, 0o700), os.WriteFile(filepath.Join(path, "queues.db"), holes(whole), 0o600))
		}, 1, "%s is corrupt; copy its intact messages with \"queues backup restore --salvage %s --data NEW_DIR\", and restore a backup only if that refuses"},
		"Foreign":     {func(path string) error { return os.WriteFile(path, bytes.Repeat([]byte("x"), 8192), 0o600) }, 1, "%s is not a complete backup and cannot be restored; create a new backup"},
		"Empty":       {func(path string) error { return os.WriteFile(path, nil, 0o600) }, 1, "%s is not a complete backup and cannot be restored; create a new backup"},
		"EmptyFolder": {func(path string) error { return os.Mkdir(path, 0o700) }, 3, "There is no data in %s"},
		"OnlyALock": {func(path string) error {
			return errors.Join(os.Mkdir(path, 0o700), os.WriteFile(filepath.Join(path, "lock"), nil, 0o600))
		}, 3, "There is no data in %s"},
		"WithLog": {func(path string) error {
			return errors.Join(os.WriteFile(path, whole, 0o600), os.WriteFile(path+"-wal", []byte("x"), 0o600))
		}, 3, "%s could not be checked.\nqueues: The file %s has a WAL next to it"},
		"Nothing": {func(string) error { return nil }, 3, "%s does not exist"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "x.db")
			if err := test.make(path); err != nil {
				t.Fatal(err)
			}

			code, stdout, stderr := execute(t, "backup", "verify", path)
			want := "queues: " + strings.ReplaceAll(test.first, "%s", path)
			if code != test.code || stdout != "" || !strings.HasPrefix(stderr, want) {
				t.Errorf("queues backup verify: exit %d, stdout %q, stderr %q; want %d, no stdout, and stderr that starts with %q", code, stdout, stderr, test.code, want)
			}
			if n := strings.Count(stderr, "\n"); n > maxFindings+2 || strings.Contains(stderr, "queues backup verify") || test.code == 1 && n < 2 {
				t.Errorf("queues backup verify printed %d lines, want at most %d, a finding if it exits with 1, and no advice to run itself:\n%s", n, maxFindings+2, stderr)
			}
		})
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var out bytes.Buffer
	if code := Execute(ctx, []string{"backup", "verify", good}, &out, &out); code != 3 || !strings.Contains(out.String(), "was interrupted") {
		t.Errorf("queues backup verify: exit %d and %q, want 3 and that it was interrupted", code, &out)
	}
}

// holes returns a database with all but its first pages overwritten.
func holes(whole []byte) []byte {
	const first = 2 * 4096
	return append(slices.Clone(whole[:first]), bytes.Repeat([]byte{0xff}, len(whole)-first)...)
}

// brokenFolder returns a data directory without its data.
func brokenFolder(t *testing.T) string {
	t.Helper()
	c := onFreePorts(t)
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	if err := r.End(t); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(c.Data, "queues.db")); err != nil {
		t.Fatal(err)
	}
	return c.Data
}

// The output stays short however many findings there are.
func TestFindingsAreBounded(t *testing.T) {
	t.Parallel()
	var found []error
	for i := range 24 {
		found = append(found, fmt.Errorf("finding %d", i))
	}
	got := explainCheckError("copy.db", false, errors.Join(errors.Join(found[:3]...), errors.Join(found[3:]...))).Error()
	if strings.Count(got, "\n") != maxFindings+1 || !strings.Contains(got, "\n  finding 9\n") || !strings.HasSuffix(got, "\n  and 14 more") {
		t.Errorf("explainCheckError() =\n%s\nwant a heading, findings 0 to 9, and \"and 14 more\"", got)
	}
}

func TestVerifyAndRestoreDirectoryOfBackups(t *testing.T) {
	t.Parallel()
	r := run(t, onFreePorts(t))
	dir := t.TempDir()
	wantExit(t, exitFailed, "specify the backup file", "backup", "restore", dir, "--data", t.TempDir())

	for _, name := range []string{"queues-1111111111111111-000001-20260101T000000Z.db", "queues-1111111111111111-000002-20260102T000000Z.db"} {
		wantExit(t, exitOK, "", "backup", "create", "--server", r.AdminAddr(), filepath.Join(dir, name))
	}
	copies, err := backup.List(dir)
	noErrors(t, err)
	wantExit(t, exitOK, "-000001-", "backup", "verify", dir)

	noErrors(t, os.Truncate(copies[1].Path, 4096))
	wantExit(t, exitFailed, copies[1].Path+" is ", "backup", "verify", dir)
	wantExit(t, exitOK, "-000002-", "backup", "restore", dir, "--data", t.TempDir())

	noErrors(t, os.Link(copies[0].Path, filepath.Join(dir, "queues-0000000000000000-000003-20300101T000000Z.db")))
	wantExit(t, exitFailed, "several data directories", "backup", "restore", dir, "--data", t.TempDir())
}

// If "queues backup verify" called such a file corrupt or incomplete, its owner might delete it.
func TestVerifyDoesNotJudgeAForeignBackup(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "backup.db")
	wantExit(t, exitOK, "", "backup", "create", "--server", run(t, onFreePorts(t)).AdminAddr(), path)
	data, err := os.ReadFile(path)
	noErrors(t, err)

	const applicationIDOffset = 68 // in the header of a SQLite file
	binary.BigEndian.PutUint32(data[applicationIDOffset:], 7)
	noErrors(t, os.WriteFile(path, data, 0o600))
	wantExit(t, exitNotChecked, "another program", "backup", "verify", path)
}
