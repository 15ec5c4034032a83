package diagnose

// OfStore returns a notice that messages cannot be stored, because the disk is full or else because data
// is unwritable or missing. It leaves the details to the log, because they name the server's files.
func OfStore(diskFull bool) *Notice {
	if diskFull {
		return &Notice{Code: Store, Text: "New messages cannot be stored because the disk is full. You can still receive, delete and purge messages to free space."}
	}
	return &Notice{Code: Store, Text: "New messages cannot be stored safely because the server's data cannot be written, or is missing. See the server log for the cause."}
}

// OfCorruptData returns the notice of an embedded store that has found corruption.
func OfCorruptData() *Notice {
	return &Notice{
		Code: Store,
		Text: "New messages cannot be stored safely because the server's data is corrupt. " +
			"Let consumers drain what they can before you stop the server, because it may not start again. " +
			`Then run "queues backup verify DIR", and start again if that finds nothing. ` +
			`Otherwise copy the intact messages with "queues backup restore --salvage DIR --data NEW_DIR", and restore a backup only if that refuses.`,
	}
}

// OfDatabase returns the notice for a PostgreSQL store that cannot be written.
func OfDatabase(diskFull bool) *Notice {
	if diskFull {
		return &Notice{Code: Store, Text: "New messages cannot be stored because the database's disk is full. Free space on the database server."}
	}
	return &Notice{Code: Store, Text: "New messages cannot be stored because the database is unreachable or read-only. See this node's log for the cause."}
}

// OfUnconfirmedCommits returns the notice of a database that accepts writes, but does not confirm them.
func OfUnconfirmedCommits() *Notice {
	return &Notice{Code: Store, Text: "New messages cannot be stored because the database does not confirm commits. If it is running, check that a synchronous standby is connected."}
}

// OfLockHolder returns the notice of a database session that keeps a queue locked.
func OfLockHolder(queue, who string) *Notice {
	return &Notice{
		Code: QueueLocked,
		Text: "Calls to the queue " + queue + " fail: " + who +
			" holds its lock in the database. End that session or transaction.",
	}
}

// OfVacuumBlocker returns a notice that PostgreSQL cannot reuse the space of deleted messages. kind and
// who identify what blocks the vacuum, and remedy tells the operator how to fix it.
func OfVacuumBlocker(kind, who, remedy string) *Notice {
	return &Notice{
		Code: VacuumBlocked,
		Text: "The database cannot reuse the space of deleted messages. A " + kind +
			" has held it for over a minute: " + who + ". " + remedy + ".",
	}
}
