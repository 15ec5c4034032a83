package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"queues/cmd/queues/server"
	"queues/engine"
	"queues/engine/consumer/subscription"
	"queues/engine/store/postgres"
	"queues/engine/store/sqlite"
)

// checkCommand looks for damage.
type checkCommand struct {
	Path     string          `arg:"" optional:"" name:"file-or-folder" help:"A copy, or the data folder of a server that is stopped. Without it the database of --store is checked, whose servers may run."`
	Database server.Database `embed:""`
}

// Help appears below the usage.
func (checkCommand) Help() string {
	return "Exit status: 0, nothing wrong was found; 1, it is damaged or incomplete; 2, the command line is wrong; " +
		"3, it could not be checked: it is in use, is not there, or may not be read."
}

func (c checkCommand) AfterApply() error {
	if c.Path == "" && c.Database.Given() {
		return c.Database.Check("--store")
	}
	return errors.Join(
		require(c.Path != "", "the name of the file or folder is empty: give one, or a database with --store"),
		require(!server.IsDatabaseURL(c.Path), "that is a database, not a file: name it with --store"))
}

func (c checkCommand) Run(ctx context.Context, env Env) error {
	if c.Path == "" {
		return c.checkDatabase(ctx, env.Out, env.Err)
	}
	info, err := os.Stat(c.Path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return notChecked(fmt.Errorf("%s does not exist", c.Path))
	case err != nil:
		return notChecked(err)
	}
	check, path := sqlite.CheckFile, c.Path
	dir, folder := dataFolderOf(c.Path, info)
	if folder {
		check, path = sqlite.Check, dir
		if untouched(dir) {
			return notChecked(fmt.Errorf("there is no data in %s", dir))
		}
	}
	if err := check(ctx, path); err != nil {
		return verdict(path, folder, err)
	}
	_, err = fmt.Fprintf(env.Out, "%s: nothing wrong was found\n", c.Path)
	return err
}

func (c checkCommand) checkDatabase(ctx context.Context, stdout, stderr io.Writer) error {
	err := postgres.Check(ctx, c.Database.Options(commandLog(stderr)))
	if err == nil {
		_, err = fmt.Fprintf(stdout, "%s: nothing wrong was found\n", c.Database)
		return err
	}
	if _, coded := errors.AsType[*engine.Error](err); coded || ctx.Err() != nil { // findings have no code
		return notChecked(fmt.Errorf("%s could not be checked: %w", c.Database, err))
	}
	if postgres.CuredByDeleting(err) {
		return withFindings(c.Database.String()+" has damaged queues, and the others are sound: delete the queues below, "+
			"with their messages, and create them again. Only a backup of the database has those messages", err)
	}
	return withFindings(c.Database.String()+" is damaged: restore a backup of the database, and run \"queues renew\"", err)
}

// untouched reports whether a folder has nothing that a server leaves in it.
func untouched(dir string) bool {
	for _, name := range []string{sqlite.DataName, sqlite.LockName} {
		if _, err := os.Lstat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			return false
		}
	}
	return true
}

// dataFolderOf returns the data folder if path is one, or is the data file in one.
func dataFolderOf(path string, info fs.FileInfo) (dir string, ok bool) {
	if info.IsDir() {
		return path, true
	}
	dir = filepath.Dir(path)
	own, err := os.Stat(filepath.Join(dir, sqlite.DataName))
	if err != nil || !os.SameFile(own, info) {
		return "", false
	}
	_, err = os.Stat(filepath.Join(dir, sqlite.LockName))
	return dir, err == nil
}

// restoreCommand makes a data folder of a copy.
type restoreCommand struct {
	File   string `arg:"" name:"file" help:"The copy, as \"queues backup\" made it, or - for standard input."`
	Data   string `env:"QUEUES_DATA" default:"data" placeholder:"DIR" help:"Data folder to make (./${default}). One that has data is refused."`
	Resume bool   `help:"Let the subscriptions push at once. Without it they start paused."`
	// Store exists only to be refused with advice.
	Store string `env:"QUEUES_STORE" hidden:""`
}

func (c restoreCommand) AfterApply() error {
	if c.Store != "" || server.IsDatabaseURL(c.Data) {
		return fmt.Errorf("%w\nto take a copy of a data folder there, restore it without --store and QUEUES_STORE, and run \"queues move\"", server.ErrNoBackups)
	}
	return errors.Join(
		require(c.File != "", "the name of the copy is empty: give one"),
		require(c.Data != "", "--data: the name of the folder is empty: give one, or leave the flag out for ./data"))
}

func (c restoreCommand) Run(ctx context.Context, env Env) error {
	o := sqlite.Options{Dir: c.Data, Clock: engine.NewSystemClock(), Log: commandLog(env.Err)}
	var paused int
	if !c.Resume {
		o.OnRestore = func(ctx context.Context, records engine.RecordStore) (err error) {
			paused, err = subscription.PauseRestored(ctx, records, o.Clock.Now())
			return err
		}
	}
	if err := c.restore(ctx, o); err != nil {
		return err
	}
	_, err := fmt.Fprintf(env.Out, "the copy is restored into %s: start the server with --data %s\n%s", c.Data, c.Data, pausedLine(paused, c.Resume))
	return err
}

// pausedLine tells how many subscriptions restore or renew has paused. It is empty with --resume.
func pausedLine(paused int, resume bool) string {
	if resume {
		return ""
	}
	return fmt.Sprintf("subscriptions paused: %d, and new ones start paused. If this is not a drill, run \"queues resume --restored\" once the server is up\n", paused)
}

func (c restoreCommand) restore(ctx context.Context, o sqlite.Options) error {
	if c.File != standardStream {
		return sqlite.Restore(ctx, c.File, o)
	}
	if isTerminal(os.Stdin) {
		return errors.New("standard input has no copy: pipe one in, or name a file")
	}
	in := interruptibleStdin(ctx)
	return errors.Join(sqlite.RestoreStream(ctx, in, o), in.Close())
}
