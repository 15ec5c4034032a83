package postgres

import (
	"cmp"
	"log/slog"
	"regexp"
	"time"

	"queues/engine"
	"queues/engine/postgres/schema"
)

// DefaultSchema is the schema of a store whose options name none.
const DefaultSchema = "queues"

// Options configure a [Store]. Only URL is required.
type Options struct {
	// URL names the database as libpq does, and the same PG… variables complete it. Of several
	// hosts the store takes the one that can be written.
	URL string
	// Schema holds all of the store, and nothing else.
	Schema string
	// Clock is for tests: it alone counts. Without one the store follows the database's.
	Clock engine.Clock
	// Report is told of every commit; nil for nobody.
	Report engine.ReportFunc
	// Wakeups tells which queues have waiting receives, and is prompted for the work that
	// other nodes leave; nil for a store without an engine.
	Wakeups *engine.Wakeups
	// Version is the program's, for the other nodes to see.
	Version string
	// OnCommit is told the size and duration of every commit; nil for nobody.
	OnCommit engine.CommitFunc
	// Log takes warnings; nil for nowhere.
	Log *slog.Logger
	// ExpiryGrace is how long nothing expires after an opening that finds the last commit
	// more than an hour old: either no node was running, or the clock is wrong.
	ExpiryGrace time.Duration
	// OnFatal is told, in a goroutine of its own, when the store has failed for good and
	// refuses everything; nil for nobody. The process should end.
	OnFatal func(error)
	// NoListen makes the node ask for news instead of listening for them.
	NoListen bool
	// Lanes is how many exchanges run at a time; zero for 2.
	Lanes int
	// CacheBytes bounds the rows kept between exchanges; zero for 16 MiB.
	CacheBytes int64
	// WindowRows is for tests: the most rows that one read takes from a list.
	WindowRows int
	// NoCache is for tests: no rows are kept between exchanges.
	NoCache bool
}

// Roles name the roles to which [Migrate] grants their rights.
type Roles = schema.Roles

var schemaName = regexp.MustCompile(`^[a-z_][a-z0-9_]{0,62}$`)

// complete fills in the defaults.
func (o *Options) complete() error {
	o.Schema = cmp.Or(o.Schema, DefaultSchema)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	o.Lanes = cmp.Or(max(o.Lanes, 0), 2)
	o.CacheBytes = cmp.Or(o.CacheBytes, 16<<20)
	if o.Report == nil {
		o.Report = func([]engine.Report) {}
	}
	if !schemaName.MatchString(o.Schema) {
		return unusable("the name of a schema has 1 to 63 of a-z, 0-9 and _, and begins with no digit", nil)
	}
	return nil
}
