package sqlite

import (
	"cmp"
	"fmt"
	"log/slog"
	"time"

	"queues/engine"
)

// SyncMode says what an answer promises.
type SyncMode uint8

// The sync modes.
const (
	// Full: what was answered survives a crash of the machine.
	Full SyncMode = iota
	// Normal: what was answered survives a crash of the process. A crash of the
	// machine may lose the last moments but leaves the data whole.
	Normal
	// Off: a crash of the machine may leave the data unusable.
	Off
)

// pragma is the value of SQLite's synchronous setting.
func (m SyncMode) pragma() int64 {
	switch m {
	case Normal:
		return 1
	case Off:
		return 0
	default:
		return 2
	}
}

// Options configure a [Store]. Dir and Clock are required.
type Options struct {
	// Dir is the data folder; it is made when it is not there.
	Dir   string
	Clock engine.Clock
	// Report is told of every commit; nil for nobody.
	Report engine.ReportFunc
	// OnCommit is told the size and duration of every commit; nil for nobody.
	OnCommit engine.CommitFunc
	// Log takes warnings; nil for nowhere.
	Log *slog.Logger
	// Sync says what an answer promises.
	Sync SyncMode
	// ExpiryGrace is how long nothing expires after an opening that finds the
	// stored clock more than an hour behind: either the store was not running,
	// or the clock is wrong. Zero for no such rule.
	ExpiryGrace time.Duration
	// OnFatal is told, in a goroutine of its own, when the store has failed for
	// good and refuses everything; nil for nobody. The process should end.
	OnFatal func(error)
	// CacheBytes is how much the writer may keep of the data file in memory, and
	// all other connections together; zero for 16 MiB.
	CacheBytes int64
	// Fault is for tests. It is asked at the opening, as "open", and before each
	// step of a transaction, by the step's name: "begin", "commit", or
	// "statement:" and the statement. For the WAL it is asked as "checkpoint" when
	// the writer copies it, as "copy" when it is to be copied beside the writer,
	// and there, on another goroutine, as "copying"; and as "reserve" when the
	// writer asks for room on the disk. What it returns is treated as if the
	// database, or the system, had returned it.
	Fault func(point string) error
}

// cacheSize limits the pages that a connection keeps to a share of CacheBytes.
func (o *Options) cacheSize(share int64) string {
	return fmt.Sprintf("cache_size = -%d", cmp.Or(o.CacheBytes, 16<<20)/share>>10)
}
