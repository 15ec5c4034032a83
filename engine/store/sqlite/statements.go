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
		{to: &w.begin, name: "begin", text: "BEGIN IMMEDIATE"},
		{to: &w.commit, name: "commit", text: "COMMIT"},
		{to: &w.rollback, name: "rollback", text: "ROLLBACK"},
		{to: &w.readState, name: "state.read", text: readStateSQL},
		{to: &w.removeState, name: "state.remove", text: removeStateSQL},
		{to: &w.removeMinutes, name: "minutes.remove", text: removeMinutesSQL},
		{to: &w.size, name: "size.one", text: sizeSQL},
		{to: &w.sizeFresh, name: "size.fresh", text: sizeFreshSQL},
		{to: &w.sizeHeld, name: "size.held", text: sizeHeldSQL},
		{to: &w.insertQueue, name: "queue.insert", text: insertQueueSQL},
		{to: &w.updateQueue, name: "queue.update", text: updateQueueSQL},
		{to: &w.purgeQueue, name: "queue.purge", text: purgeQueueSQL},
		{to: &w.removeQueue, name: "queue.remove", text: removeQueueSQL},
		{to: &w.dropName, name: "name.drop", text: dropNameSQL},
		{to: &w.forgetName, name: "name.forget", text: forgetNameSQL},
		{to: &w.findName, name: "name.find", text: findNameSQL},
		{to: &w.trimNames, name: "name.trim", text: trimNamesSQL},
		{to: &w.addGarbage, name: "garbage.add", text: addGarbageSQL},
		{to: &w.firstGarbage, name: "garbage.first", text: firstGarbageSQL},
		{to: &w.removeGarbage, name: "garbage.remove", text: removeGarbageSQL},
		{to: &w.recordVersion, name: "record.version", text: recordVersionSQL},
		{to: &w.putRecord, name: "record.put", text: putRecordSQL},
		{to: &w.removeRecord, name: "record.remove", text: removeRecordSQL},
		{to: &w.chosen, name: "edit.choose", text: chosenSQL},
		{to: &w.holdMessage, name: "send.hold", text: holdMessageSQL},
		{to: &w.returnedIDs, name: "receive.returned_ids", text: returnedIDsSQL},
		{to: &w.freshIDs, name: "receive.fresh_ids", text: freshIDsSQL},
		{to: &w.claimFresh, name: "receive.claim_fresh", text: claimFreshSQL},
		{to: &w.claimReturned, name: "receive.claim_returned", text: claimReturnedSQL},
		{to: &w.acknowledge, name: "acknowledge.find", text: acknowledgeSQL},
		{to: &w.acknowledgeUnexpired, name: "acknowledge.find_unexpired", text: acknowledgeUnexpiredSQL},
		{to: &w.readDelivery, name: "delivery.read", text: readDeliverySQL},
		{to: &w.moveDelivery, name: "visibility.move", text: moveDeliverySQL},
		{to: &w.release, name: "release.undo", text: releaseSQL},
		{to: &w.firstKept, name: "kept.first", text: firstKeptSQL},
		{to: &w.outlived, name: "kept.over", text: outlivedSQL},
		{to: &w.keptSent, name: "kept.sent", text: keptSentSQL},
		{to: &w.endOutlived, name: "kept.end", text: endOutlivedSQL},
		{to: &w.forgetMoved, name: "moved.forget", text: forgetMovedSQL},
		{to: &w.forgetMovedUpTo, name: "moved.forget_up_to", text: forgetMovedUpToSQL},
		{to: &w.forgetMovedOf, name: "moved.forget_of", text: forgetMovedOfSQL},
		{to: &w.walkReturned, name: "sift.returned", text: walkReturnedSQL},
		{to: &w.walkFresh, name: "sift.fresh", text: walkFreshSQL},
		{to: &w.tries, name: "sift.tries", text: triesSQL},
		{to: &w.belowLimit, name: "sift.unspent", text: belowLimitSQL},
		{to: &w.deadLetters, name: "redrive.spent", text: deadLettersSQL},
		{to: &w.copyMessage, name: "redrive.copy", text: copyMessageSQL},
		{to: &w.insertMoved, name: "redrive.moved", text: insertMovedSQL},
		{to: &w.removeDeliveryRow, name: "delivery.remove", text: removeDeliverySQL},
		{to: &w.insertMove, name: "move.insert", text: insertMoveSQL},
		{to: &w.findMove, name: "move.find", text: findMoveSQL},
		{to: &w.lastMove, name: "move.last", text: listMovesSQL},
		{to: &w.trimMoves, name: "move.trim", text: trimMovesSQL},
		{to: &w.putMove, name: "move.put", text: putMoveSQL},
		{to: &w.nextMove, name: "move.next", text: nextMoveSQL},
		{to: &w.removeMoves, name: "move.remove", text: removeMovesSQL},
		{to: &w.moveQueue, name: "move.queue", text: moveQueueSQL},
		{to: &w.readMeta, name: "move.meta", text: readMetaSQL},
		{to: &w.countDue, name: "promote.count", text: countDueSQL},
		{to: &w.promoteDue, name: "promote.move", text: promoteDueSQL},
		{to: &w.firstDue, name: "promote.first", text: firstDueSQL},
		{to: &w.oldestFresh, name: "expire.oldest_fresh", text: oldestFreshSQL},
		{to: &w.oldestHeld, name: "expire.oldest_held", text: oldestHeldSQL},
		{to: &w.messageFrom, name: "expire.message_from", text: messageFromSQL},
		{to: &w.countFresh, name: "sweep.count_fresh", text: countFreshSQL},
		{to: &w.countHeld, name: "sweep.count_held", text: countHeldSQL},
		{to: &w.removeFreshDue, name: "sweep.remove_fresh_deliveries", text: removeFreshDeliveriesSQL},
		{to: &w.removeHeldDue, name: "sweep.remove_held_deliveries", text: removeHeldDeliveriesSQL},
		{to: &w.removeFreshRows, name: "sweep.remove_fresh", text: removeFreshSQL},
		{to: &w.removeHeldRows, name: "sweep.remove_held", text: removeHeldSQL},
		{to: &w.freePages, name: "sweep.free_pages", text: freePagesSQL},
		{to: &w.shrink, name: "sweep.shrink", text: shrinkSQL},
	})
	for _, p := range []struct {
		to                         **sqlitedb.Multi
		name, head, params, behind string
	}{
		{to: &w.insertMessages, name: "send.messages", head: insertMessagesSQL, params: insertMessageParams, behind: ""},
		{to: &w.removeMessages, name: "acknowledge.messages", head: removeMessagesSQL, params: "?", behind: ")"},
		{to: &w.putMinutes, name: "minutes.put", head: putMinutesSQL, params: "(?, ?, ?)", behind: ""},
		{to: &w.putStates, name: "state.put", head: putStatesSQL, params: putStateParams, behind: ""},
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
		{to: &w.groupName, name: "redrive.group_name", text: groupNameSQL},
		{to: &w.holdDeadLetter, name: "redrive.bury", text: holdDeadLetterSQL},
		{to: &w.freshMembers, name: "move.walk_members", text: freshMembersSQL},
		{to: &w.headInLine, name: "move.head_in_line", text: headInLineSQL},
		{to: &w.findGroup, name: "group.find", text: findGroupSQL},
		{to: &w.addGroup, name: "group.add", text: addGroupSQL},
		{to: &w.readGroup, name: "group.read", text: readGroupSQL},
		{to: &w.groupOf, name: "group.of", text: groupOfSQL},
		{to: &w.setGroup, name: "group.set", text: setGroupSQL},
		{to: &w.moveHead, name: "group.move_head", text: moveHeadSQL},
		{to: &w.removeGroup, name: "group.remove", text: removeGroupSQL},
		{to: &w.lastTurn, name: "group.last_turn", text: lastTurnSQL},
		{to: &w.headOfGroup, name: "group.head", text: headOfGroupSQL},
		{to: &w.line, name: "receive.line", text: lineSQL},
		{to: &w.lineHeads, name: "receive.line_heads", text: lineHeadsSQL},
		{to: &w.runOfGroup, name: "receive.run", text: runOfGroupSQL},
		{to: &w.flipMembers, name: "promote.move_members", text: promoteMembersSQL},
		{to: &w.dueMembers, name: "promote.members", text: dueMembersSQL},
		{to: &w.countRange, name: "promote.count_range", text: countRangeSQL},
		{to: &w.countRangeBack, name: "promote.count_range_back", text: countRangeBackSQL},
		{to: &w.waitingGroups, name: "promote.waiting", text: waitingGroupsSQL},
		{to: &w.rangeHeads, name: "promote.range_heads", text: rangeHeadsSQL},
		{to: &w.lastBefore, name: "promote.last_before", text: lastBeforeSQL},
		{to: &w.expiredRows, name: "expire.rows", text: expiredRowsSQL},
		{to: &w.recall, name: "dedup.recall", text: recallSQL},
		{to: &w.lastGeneration, name: "dedup.generation", text: lastGenerationSQL},
		{to: &w.forgetDedup, name: "dedup.forget", text: forgetDedupSQL},
		{to: &w.oldestDedup, name: "dedup.oldest", text: oldestDedupSQL},
		{to: &w.addAttempt, name: "attempt.add", text: addAttemptSQL},
		{to: &w.findAttempt, name: "attempt.find", text: findAttemptSQL},
		{to: &w.readMember, name: "attempt.member", text: readMemberSQL},
		{to: &w.repeatMember, name: "attempt.repeat", text: repeatMemberSQL},
		{to: &w.forgetAttempts, name: "attempt.forget", text: forgetAttemptsSQL},
		{to: &w.oldestAttempt, name: "attempt.oldest", text: oldestAttemptSQL},
		{to: &w.deadGroups, name: "sweep.groups", text: deadGroupsSQL},
	})
	for _, p := range []struct {
		to                         **sqlitedb.Multi
		name, head, params, behind string
	}{
		{to: &w.claimEach, name: "receive.claim_members", head: claimEachSQL, params: claimEachParams, behind: claimEachTail},
		{to: &w.lockGroups, name: "receive.lock_groups", head: lockGroupsSQL, params: "?", behind: ")"},
		{to: &w.remember, name: "dedup.remember", head: rememberSQL, params: rememberParams, behind: rememberTail},
		{to: &w.rememberAny, name: "dedup.remember_any", head: rememberSQL, params: rememberAnyParams, behind: rememberAnyTail},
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
		{to: &w.findFair, name: "fair.find", text: findFairSQL},
		{to: &w.addFair, name: "fair.add", text: addFairSQL},
		{to: &w.fairName, name: "fair.name", text: fairNameSQL},
		{to: &w.putFair, name: "fair.put", text: putFairSQL},
		{to: &w.removeFair, name: "fair.remove", text: removeFairSQL},
		{to: &w.deadFair, name: "sweep.fair", text: deadFairSQL},
		{to: &w.dueGroups, name: "promote.groups", text: dueGroupsSQL},
		{to: &w.heldGroups, name: "expire.groups", text: heldGroupsSQL},
		{to: &w.staleFair, name: "expire.stale_heads", text: staleFairSQL},
		{to: &w.staleLate, name: "expire.stale_late_heads", text: staleLateSQL},
		{to: &w.liveFlights, name: "receive.live_flights", text: liveFlightsSQL},
		{to: &w.fairHeads, name: "receive.heads", text: fairHeadsSQL},
		{to: &w.fairLate, name: "receive.late_heads", text: fairLateSQL},
		{to: &w.fairMembers, name: "receive.members", text: fairMembersSQL},
		{to: &w.noisyGroups, name: "receive.noisy", text: noisyGroupsSQL},
		{to: &w.forgetMovedHeld, name: "moved.forget_held", text: forgetMovedHeldSQL},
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
		{to: &s.body, name: "read.body", text: readBodySQL},
		{to: &s.bodies, name: "read.bodies", text: readBodiesSQL},
		{to: &s.originBody, name: "read.past_body", text: readOriginBodySQL},
		{to: &s.originBodies, name: "read.past_bodies", text: readOriginBodiesSQL},
		{to: &s.sizes, name: "read.sizes", text: sizesSQL},
	})
}
