package diagnose

// OfStore returns the notice of a failing store. It leaves causes other than a full
// disk to the log, because they name the server's files.
func OfStore(diskFull bool) *Notice {
	if diskFull {
		return &Notice{Code: Store, Text: "Nothing new can be stored: the disk is full. Receiving, deleting and purging work, and make room."}
	}
	return &Notice{Code: Store, Text: "Nothing new can be stored safely: the server's data is damaged or gone. Its log says what to do."}
}

// OfDatabase is [OfStore] for a store in a database.
func OfDatabase(diskFull bool) *Notice {
	if diskFull {
		return &Notice{Code: Store, Text: "Nothing new can be stored: the database's disk is full. Make room there."}
	}
	return &Notice{Code: Store, Text: "Nothing new can be stored: the database is unreachable or read-only. This node's log says why."}
}

// OfLockHolder returns the notice of a database session that keeps a queue locked.
func OfLockHolder(queue, who string) *Notice {
	return &Notice{Code: QueueLocked, Text: "Calls to the queue " + queue + " fail: " + who +
		" holds its lock in the database. End that session or transaction."}
}

// OfVacuumBlocker returns the notice of something that keeps a database from reusing space.
func OfVacuumBlocker(kind, who, remedy string) *Notice {
	return &Notice{Code: VacuumBlocked, Text: "The database cannot reuse the space of deleted messages. A " + kind +
		" has held it for over a minute: " + who + ". " + remedy + "."}
}
