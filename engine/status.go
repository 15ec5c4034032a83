package engine

import "time"

// Commit describes one transaction of a store that wrote something, or failed.
type Commit struct {
	// Requests is how many calls shared the transaction.
	Requests int
	// Sync is how long it took to make the transaction durable, in real time.
	Sync   time.Duration
	Failed bool
}

// CommitFunc is told of each commit before its calls return. It must not block or call
// the store.
type CommitFunc func(Commit)

// StoreStatus is what a store knows of itself without a transaction.
type StoreStatus struct {
	// Trouble is why the store is not ready, as of its last transaction; nil for none.
	Trouble error
	// DataBytes and WALBytes are the sizes of the data and of its write-ahead log, and
	// FreeBytes is the room that is left for both. A size that is not known is negative.
	DataBytes, WALBytes, FreeBytes int64
	// Nodes counts the living nodes by their program's version; nil for an embedded store.
	// Nobody may change it.
	Nodes map[string]int
	// Holdup is nil while nothing has kept a database from reusing space for long.
	Holdup *Holdup
}

// Holdup is what keeps a database from reusing the space of deleted messages.
type Holdup struct {
	// Kind is "transaction", "prepared transaction", "replication slot" or "standby".
	Kind string
	// Who names the holder, and Remedy says how to end it. Both are for operators only.
	Who, Remedy string
	// Age is how long it has lasted at least.
	Age time.Duration
}

// ErrDiskFull is the trouble of a store that takes nothing new for want of room.
var ErrDiskFull error = &Error{Code: Unavailable, Text: "the disk is full"}
