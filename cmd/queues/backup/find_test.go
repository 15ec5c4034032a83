package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestNewestDoesNotIgnoreANewerManualBackup(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name, content string, day int) string {
		path := filepath.Join(dir, name)
		must(0, os.WriteFile(path, []byte(content), 0o600))
		must(0, os.Chtimes(path, time.Time{}, time.Date(2026, 1, day, 0, 0, 0, 0, time.UTC)))
		return path
	}
	const database = "SQLite format 3\x00"

	scheduled := write("queues-1111111122222222-000002-20260103T000000Z.db", database, 3)
	write("older.db", database, 2)
	write("notes.txt", "not a backup", 4)
	if got, err := Newest(dir); got != scheduled || err != nil {
		t.Errorf("Newest() = %q, %v; want %q", got, err, scheduled)
	}

	manual := write("before-upgrade", database, 4)
	if got, err := Newest(dir); err == nil || !strings.Contains(err.Error(), manual) {
		t.Errorf("Newest() = %q, %v; want an error that names %s", got, err, manual)
	}
}
