package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

// statements are the writer's prepared statements. Their texts are beside the
// code that uses them.
type statements struct {
	begin, commit, rollback *sqlitedb.Stmt

	insertMessages, removeMessages, putStates, putMinutes *sqlitedb.Multi

	removeMinutes, size, sizeFresh, sizeHeld *sqlitedb.Stmt

	readState, removeState *sqlitedb.Stmt

	insertQueue, updateQueue, purgeQueue, removeQueue *sqlitedb.Stmt
	dropName, forgetName, findName, trimNames         *sqlitedb.Stmt
	addGarbage, firstGarbage, removeGarbage           *sqlitedb.Stmt
	recordVersion, putRecord, removeRecord            *sqlitedb.Stmt

	stored storedStatements

	fifoStatements
	fairStatements
	bodyStatements
	asideStatements

	holdMessage, chosen *sqlitedb.Stmt

	returnedIDs, freshIDs               *sqlitedb.Stmt
	claimFresh, claimReturned           *sqlitedb.Stmt
	acknowledge, acknowledgeUnexpired   *sqlitedb.Stmt
	readDelivery, moveDelivery, release *sqlitedb.Stmt

	firstKept, outlived, keptSent, endOutlived         *sqlitedb.Stmt
	forgetMoved, forgetMovedUpTo, forgetMovedOf        *sqlitedb.Stmt
	walkReturned, walkFresh                            *sqlitedb.Stmt
	tries, belowLimit, deadLetters                     *sqlitedb.Stmt
	copyMessage, insertMoved, removeDeliveryRow        *sqlitedb.Stmt
	insertMove, findMove, lastMove, trimMoves, putMove *sqlitedb.Stmt
	nextMove, removeMoves, moveQueue, readMeta         *sqlitedb.Stmt

	countDue, promoteDue, firstDue                       *sqlitedb.Stmt
	oldestFresh, oldestHeld, messageFrom                 *sqlitedb.Stmt
	countFresh, countHeld, removeFreshDue, removeHeldDue *sqlitedb.Stmt
	removeFreshRows, removeHeldRows, freePages, shrink   *sqlitedb.Stmt
}

// prepare prepares everything on the writer's connection.
func (w *statements) prepare(c *sqlitedb.Conn) {
	w.stored.prepare(c)
	prepareAll(c, []preparation{
		{&w.begin, "begin", "BEGIN IMMEDIATE"},
		{&w.commit, "commit", "COMMIT"},
		{&w.rollback, "rollback", "ROLLBACK"},
		{&w.readState, "state.read", readStateSQL},
		{&w.removeState, "state.remove", removeStateSQL},
		{&w.removeMinutes, "minutes.remove", removeMinutesSQL},
		{&w.size, "size.one", sizeSQL},
		{&w.sizeFresh, "size.fresh", sizeFreshSQL},
		{&w.sizeHeld, "size.held", sizeHeldSQL},
		{&w.insertQueue, "queue.insert", insertQueueSQL},
		{&w.updateQueue, "queue.update", updateQueueSQL},
		{&w.purgeQueue, "queue.purge", purgeQueueSQL},
		{&w.removeQueue, "queue.remove", removeQueueSQL},
		{&w.dropName, "name.drop", dropNameSQL},
		{&w.forgetName, "name.forget", forgetNameSQL},
		{&w.findName, "name.find", findNameSQL},
		{&w.trimNames, "name.trim", trimNamesSQL},
		{&w.addGarbage, "garbage.add", addGarbageSQL},
		{&w.firstGarbage, "garbage.first", firstGarbageSQL},
		{&w.removeGarbage, "garbage.remove", removeGarbageSQL},
		{&w.recordVersion, "record.version", recordVersionSQL},
		{&w.putRecord, "record.put", putRecordSQL},
		{&w.removeRecord, "record.remove", removeRecordSQL},
		{&w.chosen, "edit.choose", chosenSQL},
		{&w.holdMessage, "send.hold", holdMessageSQL},
		{&w.returnedIDs, "receive.returned_ids", returnedIDsSQL},
		{&w.freshIDs, "receive.fresh_ids", freshIDsSQL},
		{&w.claimFresh, "receive.claim_fresh", claimFreshSQL},
		{&w.claimReturned, "receive.claim_returned", claimReturnedSQL},
		{&w.acknowledge, "acknowledge.find", acknowledgeSQL},
		{&w.acknowledgeUnexpired, "acknowledge.find_unexpired", acknowledgeUnexpiredSQL},
		{&w.readDelivery, "delivery.read", readDeliverySQL},
		{&w.moveDelivery, "visibility.move", moveDeliverySQL},
		{&w.release, "release.undo", releaseSQL},
		{&w.firstKept, "kept.first", firstKeptSQL},
		{&w.outlived, "kept.over", outlivedSQL},
		{&w.keptSent, "kept.sent", keptSentSQL},
		{&w.endOutlived, "kept.end", endOutlivedSQL},
		{&w.forgetMoved, "moved.forget", forgetMovedSQL},
		{&w.forgetMovedUpTo, "moved.forget_up_to", forgetMovedUpToSQL},
		{&w.forgetMovedOf, "moved.forget_of", forgetMovedOfSQL},
		{&w.walkReturned, "sift.returned", walkReturnedSQL},
		{&w.walkFresh, "sift.fresh", walkFreshSQL},
		{&w.tries, "sift.tries", triesSQL},
		{&w.belowLimit, "sift.unspent", belowLimitSQL},
		{&w.deadLetters, "redrive.spent", deadLettersSQL},
		{&w.copyMessage, "redrive.copy", copyMessageSQL},
		{&w.insertMoved, "redrive.moved", insertMovedSQL},
		{&w.removeDeliveryRow, "delivery.remove", removeDeliverySQL},
		{&w.insertMove, "move.insert", insertMoveSQL},
		{&w.findMove, "move.find", findMoveSQL},
		{&w.lastMove, "move.last", listMovesSQL},
		{&w.trimMoves, "move.trim", trimMovesSQL},
		{&w.putMove, "move.put", putMoveSQL},
		{&w.nextMove, "move.next", nextMoveSQL},
		{&w.removeMoves, "move.remove", removeMovesSQL},
		{&w.moveQueue, "move.queue", moveQueueSQL},
		{&w.readMeta, "move.meta", readMetaSQL},
		{&w.countDue, "promote.count", countDueSQL},
		{&w.promoteDue, "promote.move", promoteDueSQL},
		{&w.firstDue, "promote.first", firstDueSQL},
		{&w.oldestFresh, "expire.oldest_fresh", oldestFreshSQL},
		{&w.oldestHeld, "expire.oldest_held", oldestHeldSQL},
		{&w.messageFrom, "expire.message_from", messageFromSQL},
		{&w.countFresh, "sweep.count_fresh", countFreshSQL},
		{&w.countHeld, "sweep.count_held", countHeldSQL},
		{&w.removeFreshDue, "sweep.remove_fresh_deliveries", removeFreshDeliveriesSQL},
		{&w.removeHeldDue, "sweep.remove_held_deliveries", removeHeldDeliveriesSQL},
		{&w.removeFreshRows, "sweep.remove_fresh", removeFreshSQL},
		{&w.removeHeldRows, "sweep.remove_held", removeHeldSQL},
		{&w.freePages, "sweep.free_pages", freePagesSQL},
		{&w.shrink, "sweep.shrink", shrinkSQL},
	})
	for _, p := range []struct {
		to                         **sqlitedb.Multi
		name, head, params, behind string
	}{
		{&w.insertMessages, "send.messages", insertMessagesSQL, insertMessageParams, ""},
		{&w.removeMessages, "acknowledge.messages", removeMessagesSQL, "?", ")"},
		{&w.putMinutes, "minutes.put", putMinutesSQL, "(?, ?, ?)", ""},
		{&w.putStates, "state.put", putStatesSQL, putStateParams, ""},
	} {
		*p.to = c.PrepareMulti(p.name, p.head, p.params, p.behind)
	}
	w.prepareFIFO(c)
	w.prepareFair(c)
	w.prepareBodies(c)
	w.prepareAside(c)
}

// preparation is a statement to prepare and where it goes. The name is its
// point for faults.
type preparation struct {
	to         **sqlitedb.Stmt
	name, text string
}

// prepareAll prepares statements on a connection.
func prepareAll(c *sqlitedb.Conn, all []preparation) {
	for _, p := range all {
		*p.to = c.Prepare(p.name, p.text)
	}
}

// fifoStatements are the statements of FIFO queues.
type fifoStatements struct {
	findGroup, addGroup, readGroup, setGroup, moveHead, removeGroup *sqlitedb.Stmt
	groupOf, headOfGroup, lastTurn, deadGroups                      *sqlitedb.Stmt

	line, lineHeads, runOfGroup *sqlitedb.Stmt

	dueMembers, flipMembers, waitingGroups              *sqlitedb.Stmt
	countRange, countRangeBack, lastBefore, rangeHeads  *sqlitedb.Stmt
	expiredRows                                         *sqlitedb.Stmt
	recall, forgetDedup, oldestDedup, lastGeneration    *sqlitedb.Stmt
	addAttempt, findAttempt, readMember, repeatMember   *sqlitedb.Stmt
	forgetAttempts, oldestAttempt                       *sqlitedb.Stmt
	groupName, holdDeadLetter, freshMembers, headInLine *sqlitedb.Stmt

	claimEach, lockGroups, remember, rememberAny *sqlitedb.Multi
}

// prepareFIFO prepares them on the writer's connection.
func (w *statements) prepareFIFO(c *sqlitedb.Conn) {
	prepareAll(c, []preparation{
		{&w.groupName, "redrive.group_name", groupNameSQL},
		{&w.holdDeadLetter, "redrive.bury", holdDeadLetterSQL},
		{&w.freshMembers, "move.walk_members", freshMembersSQL},
		{&w.headInLine, "move.head_in_line", headInLineSQL},
		{&w.findGroup, "group.find", findGroupSQL},
		{&w.addGroup, "group.add", addGroupSQL},
		{&w.readGroup, "group.read", readGroupSQL},
		{&w.groupOf, "group.of", groupOfSQL},
		{&w.setGroup, "group.set", setGroupSQL},
		{&w.moveHead, "group.move_head", moveHeadSQL},
		{&w.removeGroup, "group.remove", removeGroupSQL},
		{&w.lastTurn, "group.last_turn", lastTurnSQL},
		{&w.headOfGroup, "group.head", headOfGroupSQL},
		{&w.line, "receive.line", lineSQL},
		{&w.lineHeads, "receive.line_heads", lineHeadsSQL},
		{&w.runOfGroup, "receive.run", runOfGroupSQL},
		{&w.flipMembers, "promote.move_members", promoteMembersSQL},
		{&w.dueMembers, "promote.members", dueMembersSQL},
		{&w.countRange, "promote.count_range", countRangeSQL},
		{&w.countRangeBack, "promote.count_range_back", countRangeBackSQL},
		{&w.waitingGroups, "promote.waiting", waitingGroupsSQL},
		{&w.rangeHeads, "promote.range_heads", rangeHeadsSQL},
		{&w.lastBefore, "promote.last_before", lastBeforeSQL},
		{&w.expiredRows, "expire.rows", expiredRowsSQL},
		{&w.recall, "dedup.recall", recallSQL},
		{&w.lastGeneration, "dedup.generation", lastGenerationSQL},
		{&w.forgetDedup, "dedup.forget", forgetDedupSQL},
		{&w.oldestDedup, "dedup.oldest", oldestDedupSQL},
		{&w.addAttempt, "attempt.add", addAttemptSQL},
		{&w.findAttempt, "attempt.find", findAttemptSQL},
		{&w.readMember, "attempt.member", readMemberSQL},
		{&w.repeatMember, "attempt.repeat", repeatMemberSQL},
		{&w.forgetAttempts, "attempt.forget", forgetAttemptsSQL},
		{&w.oldestAttempt, "attempt.oldest", oldestAttemptSQL},
		{&w.deadGroups, "sweep.groups", deadGroupsSQL},
	})
	for _, p := range []struct {
		to                         **sqlitedb.Multi
		name, head, params, behind string
	}{
		{&w.claimEach, "receive.claim_members", claimEachSQL, claimEachParams, claimEachTail},
		{&w.lockGroups, "receive.lock_groups", lockGroupsSQL, "?", ")"},
		{&w.remember, "dedup.remember", rememberSQL, rememberParams, rememberTail},
		{&w.rememberAny, "dedup.remember_any", rememberSQL, rememberAnyParams, rememberAnyTail},
	} {
		*p.to = c.PrepareMulti(p.name, p.head, p.params, p.behind)
	}
}

// fairStatements are the statements of the groups of standard queues.
type fairStatements struct {
	findFair, addFair, fairName, putFair, removeFair   *sqlitedb.Stmt
	deadFair, dueGroups, heldGroups                    *sqlitedb.Stmt
	fairHeads, fairLate, fairMembers, noisyGroups      *sqlitedb.Stmt
	forgetMovedHeld, staleFair, staleLate, liveFlights *sqlitedb.Stmt
}

// prepareFair prepares them on the writer's connection.
func (w *statements) prepareFair(c *sqlitedb.Conn) {
	prepareAll(c, []preparation{
		{&w.findFair, "fair.find", findFairSQL},
		{&w.addFair, "fair.add", addFairSQL},
		{&w.fairName, "fair.name", fairNameSQL},
		{&w.putFair, "fair.put", putFairSQL},
		{&w.removeFair, "fair.remove", removeFairSQL},
		{&w.deadFair, "sweep.fair", deadFairSQL},
		{&w.dueGroups, "promote.groups", dueGroupsSQL},
		{&w.heldGroups, "expire.groups", heldGroupsSQL},
		{&w.staleFair, "expire.stale_heads", staleFairSQL},
		{&w.staleLate, "expire.stale_late_heads", staleLateSQL},
		{&w.liveFlights, "receive.live_flights", liveFlightsSQL},
		{&w.fairHeads, "receive.heads", fairHeadsSQL},
		{&w.fairLate, "receive.late_heads", fairLateSQL},
		{&w.fairMembers, "receive.members", fairMembersSQL},
		{&w.noisyGroups, "receive.noisy", noisyGroupsSQL},
		{&w.forgetMovedHeld, "moved.forget_held", forgetMovedHeldSQL},
	})
}

// storedStatements read messages, on whatever connection they are prepared.
type storedStatements struct {
	body, bodies             *sqlitedb.Stmt
	originBody, originBodies *sqlitedb.Stmt
	sizes                    *sqlitedb.Stmt
}

func (s *storedStatements) prepare(c *sqlitedb.Conn) {
	prepareAll(c, []preparation{
		{&s.body, "read.body", readBodySQL},
		{&s.bodies, "read.bodies", readBodiesSQL},
		{&s.originBody, "read.past_body", readOriginBodySQL},
		{&s.originBodies, "read.past_bodies", readOriginBodiesSQL},
		{&s.sizes, "read.sizes", sizesSQL},
	})
}
