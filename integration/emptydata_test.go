package integration

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"queues/cmd/queues/server"
)

var makeEmptyData sync.Once

// emptyData returns a data folder without queues. Call it at the start of a bubble.
// With -short the folder is a copy, since creating the schema is most of a server's start.
func emptyData(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	// The copy stores the time of its first caller, and every later server would go on from it.
	inBubble := time.Now().UTC().Year() == 2000
	if !testing.Short() || *storeURL != "" || !inBubble {
		return dir
	}
	original := filepath.Join(binaryDir, "empty")
	makeEmptyData.Do(func() {
		_, stop := startInProcessWith(t, server.Config{Data: original})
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
