package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"

	"queues/cmd/queues/backup"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/server"
	"queues/engine"
	"queues/engine/base/shell"
	"queues/engine/store/sqlite"
)

// backupRestoreCommand is "queues backup restore".
type backupRestoreCommand struct {
	jsonFlag
	File    string `arg:"" name:"file" help:"Backup file, a directory of scheduled backups to restore the newest from, or - for standard input. With --salvage, the damaged data directory."`
	Data    string `env:"QUEUES_DATA" default:"data" placeholder:"DIR" help:"Data directory to restore into. It must not contain data (default: ./${default})."`
	Resume  bool   `help:"Leave subscriptions, alarm channels and migrations active instead of pausing them."`
	Salvage bool   `help:"Instead of a backup, copy the intact messages from the damaged data directory of a stopped server, and list what was lost. The damaged directory is not changed."`
	// Store exists only to be rejected with advice.
	Store string `env:"QUEUES_STORE" hidden:""`
}

func (backupRestoreCommand) Help() string {
	return "Subscriptions, alarm channels and migrations start paused, so that a copy cannot affect production. " +
		`If the restored server replaces the original, resume them with "queues admin resume" and "queues migrate resume".` +
		examples("queues backup restore today.db --data restored", "queues backup restore /var/backups/queues --data /var/lib/queues",
			"queues backup restore --salvage data --data salvaged")
}

func (c backupRestoreCommand) AfterApply() error {
	if c.Store != "" || server.IsDatabaseURL(c.Data) {
		return fmt.Errorf("%w\nto load a backup file into PostgreSQL, restore it without --store and QUEUES_STORE, then run \"queues admin postgres move\"", server.ErrNoBackups)
	}
	return errors.Join(
		require(c.File != "", "the backup's path is empty; specify a file or a directory"),
		require(c.Data != "", "--data is empty; specify a directory, or omit the flag to use ./data"))
}

func (c backupRestoreCommand) Run(ctx context.Context, env Env) error {
	if info, err := os.Stat(c.File); err == nil && info.IsDir() && !c.Salvage {
		if c.File, err = backup.Newest(c.File); err != nil {
			return err
		}
	}

	o := sqlite.Options{Dir: c.Data, Clock: engine.NewSystemClock(), Log: commandLog(env.Err)}
	var paused server.PausedCounts
	o.OnRestore = func(ctx context.Context, records engine.RecordStore) (err error) {
		paused, err = server.PrepareRestored(ctx, records, "", o.Clock.Now(), c.Resume)
		return err
	}

	if c.Salvage {
		salvaged, err := c.salvage(ctx, env, o)
		if err != nil {
			return err
		}
		return c.report(env.Out, map[string]any{"file": c.File, "data": c.Data, "paused": paused, "salvage": salvaged},
			"salvaged %s into %s; keep the old directory, and start the server with --data %s\n%s%s",
			c.File, c.Data, shell.Quote(c.Data), salvaged.lines(), pausedLine(paused, c.Resume))
	}

	var corrupt corruptParts
	o.OnCorrupt = func(found *engine.CorruptMessagesError) { corrupt = corruptPartsOf(found) }
	if err := c.restore(ctx, env, o); err != nil {
		return err
	}

	return c.report(env.Out, corrupt.addTo(map[string]any{"file": c.File, "data": c.Data, "paused": paused}),
		"restored %s into %s; start the server with --data %s\n%s%s", c.File, c.Data, shell.Quote(c.Data), corrupt.lines(), pausedLine(paused, c.Resume))
}

// pausedLine returns the text that says what a restore paused and how to resume it, or "" with --resume.
func pausedLine(paused server.PausedCounts, resume bool) string {
	if resume {
		return ""
	}
	const text = "subscriptions paused: %d. Alarm channels and new subscriptions also start paused. If this server replaces the original, run \"queues admin resume\" after starting the server\n"
	lines := fmt.Sprintf(text, paused.Subscriptions)
	if paused.Upstreams > 0 {
		lines += fmt.Sprintf("upstreams paused: %d, because they would consume production messages. \"queues migrate status\" shows how to resume them\n", paused.Upstreams)
	}
	return lines
}

func (c backupRestoreCommand) restore(ctx context.Context, env Env, o sqlite.Options) error {
	var copied atomic.Int64
	o.RestoreProgress = countingWriter(&copied)

	info, statErr := os.Stat(c.File)
	defer showActivity(terminal.New(env.Err, env.ErrWidth, noColor), func() string {
		if statErr != nil { // the size of a pipe is unknown
			return "Restoring: " + megabytes(copied.Load()) + " read"
		}
		if copied.Load() < info.Size() {
			return "Restoring: " + megabytes(copied.Load()) + " of " + megabytes(info.Size())
		}
		return "Verifying the restored data"
	})()

	if c.File != standardStream {
		return sqlite.Restore(ctx, c.File, o)
	}
	if isTerminal(os.Stdin) {
		return errors.New("cannot read a backup from a terminal; redirect standard input, or specify a file")
	}
	return sqlite.RestoreStream(ctx, interruptible{ctx: ctx, r: os.Stdin}, o)
}

// countingWriter returns a writer that only adds the number of its bytes to count.
func countingWriter(count *atomic.Int64) io.Writer {
	return writerFunc(func(part []byte) (int, error) {
		count.Add(int64(len(part)))
		return len(part), nil
	})
}
