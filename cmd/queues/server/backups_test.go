package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/backup"
)

func TestRestoredAndCopiedServersKeepTheOriginalsBackups(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Backups, c.BackupKeep = t.TempDir(), new(1)
	backUp := func() {
		t.Helper()
		r := run(t, c)
		r.AwaitOutput(t, "a backup is verified")
		r.WantAdmin(t, "GET /metrics", "", 200, "\nqueues_backup_interval_seconds 3600")
		noErrors(t, r.End(t))
	}
	backUp()
	first, err := backup.Newest(c.Backups)
	noErrors(t, err)

	original := c.Data
	c.Data = filepath.Join(t.TempDir(), "copy")
	noErrors(t, os.CopyFS(c.Data, os.DirFS(original)))
	backUp()

	c.Data = original
	noErrors(t, os.RemoveAll(original))
	wantExit(t, exitOK, "restored", "backup", "restore", first, "--data", original)
	backUp()
	if files, err := backup.List(c.Backups); err != nil || len(files) != 3 {
		t.Errorf("backup.List() = %v, %v; want 3 backups, one from each server", files, err)
	}
}

func TestMissingBackupDirectoryIsANotice(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Backups = filepath.Join(t.TempDir(), "unmounted")
	r := run(t, c)
	r.AwaitOutput(t, "a scheduled backup failed")
	r.wantServerNotice(t, "backup")
	r.WantAdmin(t, "GET /metrics", "", 200, "\nqueues_backup_consecutive_failures 1")
	r.WantAdmin(t, "GET /health/ready", "", 200, "ok")
	wantExit(t, exitFailed, "create or mount", "serve", "--dry-run", "--backups", c.Backups)
}

func TestWrongBackupSettings(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]Config{
		"require --backups": {BackupKeep: new(3)},
		"at least 1,":       {Backups: "b", BackupKeep: new(0)},
		"at least 1s":       {Backups: "b", BackupInterval: new(time.Duration)},
		"requires --data":   {Backups: "b", Dev: true},
		"pg_dump":           {Backups: "b", Database: Database{Store: "postgres://localhost/queues"}},
	} {
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Validate() = %v, want an error with %q", err, want)
		}
	}
}
