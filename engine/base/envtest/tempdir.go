package envtest

import (
	"path/filepath"
	"testing"
)

// TempDir is like t.TempDir, but resolves symbolic links. Use it if the test expects the path in a message of the
// store, which prints resolved paths, because the developer's TMPDIR may be a link.
func TempDir(t testing.TB) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
