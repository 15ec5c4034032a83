// Package sqlitetest makes data directories for tests. Creating the schema is most of what it
// costs to open a new store, so it does that once and copies the file.
package sqlitetest

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"queues/engine/base/envtest"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// Dir returns a temporary data directory with an empty store.
func Dir(t testing.TB) string {
	t.Helper()
	dir := envtest.TempDir(t)
	Prepare(t, dir)
	return dir
}

// Prepare creates an empty store in dir, unless dir already has a data file. The store has a unique secret
// and no stored time, so it works with any clock, including the fake clock of package synctest.
func Prepare(t testing.TB, dir string) {
	t.Helper()
	path := filepath.Join(dir, datafile.DataName)
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return
	}

	empty, err := emptyStore()
	if err != nil {
		t.Fatalf("making an empty store: %v", err)
	}

	secret := make([]byte, len(empty.secret))
	rand.Read(secret)
	if err := os.WriteFile(path, bytes.ReplaceAll(empty.data, empty.secret, secret), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Incompressible returns a random body of size bytes, for tests that depend on the disk space it takes.
func Incompressible(size int) string {
	noise := make([]byte, size)
	rand.Read(noise)
	return base64.StdEncoding.EncodeToString(noise)[:size]
}

// template is the data file of an empty store, and the secret in it.
type template struct {
	data   []byte
	secret []byte
}

// emptyStore builds the template once. It only runs the migrations, because opening a full store could
// commit the current time.
var emptyStore = sync.OnceValues(func() (template, error) {
	dir, err := os.MkdirTemp("", "sqlitetest")
	if err != nil {
		return template{}, err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	folder, err := datafile.Lock(datafile.Options{
		Dir:       dir,
		Configure: func(*sqlitedb.Conn) error { return nil },
		Now:       func() time.Time { return time.Time{} },
		Log:       slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return template{}, err
	}

	file, err := folder.Open()
	if err != nil {
		return template{}, folder.ReleaseAfterError(err)
	}
	if err := file.Close(); err != nil {
		return template{}, err
	}

	data, err := os.ReadFile(filepath.Join(dir, datafile.DataName))
	if err != nil {
		return template{}, err
	}

	return template{data: data, secret: file.Secret[:]}, nil
})
