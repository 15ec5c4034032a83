package engine

import "time"

// Report describes one queue touched by a commit. A store passes all reports to
// the [ReportFunc] it was opened with. It reports its own commits before their
// calls return, and those of other nodes as soon as it learns of them. The
// function must not block or call the store.
type Report struct {
	// Queue is zero in a report that only says when Sweep has work.
	Queue QueueID
	// Ready is how many messages the commit may have made receivable, 0 for none.
	// Too many is allowed, too few is not. Room freed under an in-flight limit, for
	// any reason, counts as at least one, and so does a group of a FIFO queue that
	// became available: it can be served to one receive at a time.
	Ready int
	// Due is the earliest deadline that the commit set, zero for none.
	Due time.Time
	// Deleted is true when the commit deleted the queue.
	Deleted bool
	// Remote is true for a report that comes after its call has returned, as those of
	// other nodes do. It may repeat an earlier one.
	Remote bool
}

// ReportFunc receives the reports of a commit.
type ReportFunc func([]Report)
