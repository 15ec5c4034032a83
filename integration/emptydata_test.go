package integration

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"queues/cmd/queues/app"
)

var makeEmptyData sync.Once

// emptyData returns a data folder without queues. Call it only at the start of a bubble: the
// first caller's time is stored in the copy, and the clock of every later server goes on from it.
// With -short the folder is a copy, since creating the schema is most of a server's start.
func emptyData(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if !testing.Short() || *storeURL != "" {
		return dir
	}
	original := filepath.Join(binaryDir, "empty")
	makeEmptyData.Do(func() {
		_, stop := startInProcessWith(t, app.Config{Data: original})
		stop()
	})
	data, err := os.ReadFile(filepath.Join(original, "queues.db"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "queues.db"), data, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}
