//go:build unix

package datafile

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/engine"
)

func TestDirectory(t *testing.T) {
	t.Parallel()
	// URL metacharacters are literal in a path.
	dir := filepath.Join(t.TempDir(), "new", "a?b#c%20d e")
	f := open(t, options(dir))

	for path, want := range map[string]os.FileMode{
		dir:                          0o700,
		f.Path():                     0o600,
		f.Path() + "-wal":            0o600,
		filepath.Join(dir, LockName): 0o600,
	} {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Mode().Perm(); got != want {
			t.Errorf("%s has mode %o, want %o", path, got, want)
		}
	}

	if err := f.Close(); err != nil {
		t.Errorf("Close: %v", err)
	}
}

func TestLoosePermissionsAreReportedOrFixed(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	o := options(dir)
	f := open(t, o)
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(f.Path(), 0o644); err != nil {
		t.Fatal(err)
	}

	o.Log = slog.New(slog.NewTextHandler(&log, nil))
	f = open(t, o)
	if info, err := os.Stat(f.Path()); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the data file has mode %v (%v), want 600", info.Mode(), err)
	}
	for _, want := range []string{"chmod 700", "others could read the data file"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log does not say %q: %s", want, log.String())
		}
	}

	log.Reset()
	if _, err := Lock(o); err == nil || log.String() != "" {
		t.Errorf("a folder that cannot be locked: got %v after %q, want the error alone", err, log.String())
	}
	if err := f.Close(); err != nil {
		t.Errorf("Close: %v", err)
	}
}

// TestForeignFileKeepsItsMode checks that a file that is rejected is not touched.
func TestForeignFileKeepsItsMode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, DataName)
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	execOn(t, dir, "CREATE TABLE t (x)")
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
	_, err := tryOpen(options(dir))
	wantCode(t, "Open", err, engine.DataForeign)
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o644 {
		t.Errorf("the foreign file has mode %v, %v; want 644", info.Mode(), err)
	}
}
