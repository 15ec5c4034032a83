package integration

import (
	"strings"
	"time"
)

var capsOfReceiving = []capability{
	{"74", "OneToTenInAReceive", capBoth(func(c *capClient) {
		q := c.queue().put("a b c d e f g h i j k l")
		q.receive("maxMessages: 0").ends(capInvalid, badParam)
		q.receive("maxMessages: 11").ends(capInvalid, badParam)
		q.receive().carries("a")
		q.gives("b c d e f g h i j k")
	})},
	{"75", "InFlightIsHiddenFromBothAPIs", capBoth(func(c *capClient) {
		q := c.queue().put("a")
		q.next("a")
		c.overSQS = !c.overSQS
		c.pass(29)
		q.gives("")
		c.pass(1)
		q.gives("a")
	})},
	{"76", "EachReceiveCounts", func(c *capClient) {
		q := c.queue().put("a")
		for n := 1; n <= 4; n++ {
			q.next("a").received(n).hide(0).ok()
			c.overSQS = !c.overSQS
		}
	}},
	{"77", "TheTimeoutOfAReceiveBeatsThatOfItsQueue", capBoth(func(c *capClient) {
		q := c.queue("visibilityTimeoutSeconds: 9").put("a")
		q.next("a", "visibilityTimeoutSeconds: 0")
		q.next("a", "visibilityTimeoutSeconds: 3").received(2)
		c.takes(3, func() { q.next("a", "waitSeconds: 20") })
		c.takes(9, func() { q.next("a", "waitSeconds: 20") })
	})},
	{"78", "AnExtensionCountsFromNow", capBoth(func(c *capClient) {
		m := c.queue().put("a").next("a")
		c.pass(25)
		r := m.hide(15).ok()
		if !c.overSQS {
			r.like("visibleAt", `:40\.\d{3}Z$`)
		}
		c.takes(15, func() { m.q.next("a", "waitSeconds: 20") })
	})},
	{"79", "AReleasedMessageKeepsItsPlace", capBoth(func(c *capClient) {
		for _, q := range []capQueue{c.queue(), c.fifo()} {
			q.put("a1 a2").next("a1").hide(0).ok()
			q.gives("a1 a2")
		}
	})},
	{"80", "TwelveHoursFromTheReceive", capBoth(func(c *capClient) {
		m := c.queue().put("a").next("a")
		c.pass(10)
		m.hide(100).ok()
		c.pass(10)
		r := m.hide(43_181).ends("400 visibility_limit_exceeded", badParam)
		if !c.overSQS {
			r.has("error: {details: {maxSeconds: 43180}}")
		}
		m.hide(43_180).ok()
	})},
	{"81", "EachReceiveHasItsOwnHandle", capBoth(func(c *capClient) {
		q := c.queue().put("a")
		first := q.next("a", "visibilityTimeoutSeconds: 0")
		second := q.next("a")
		c.want(first.handle != second.handle, "two receives have one handle")
		c.overSQS = !c.overSQS
		second.ack().ok()
		q.counts(0, 0, 0)
	})},
	{"82", "AHandleOutlivesItsTimeout", capBoth(func(c *capClient) {
		standard := c.queue().put("a").next("a")
		fifo := c.fifo().put("a").next("a")
		c.pass(31)
		standard.ack().ok()
		standard.q.gives("")
		fifo.ack().ends(capOK, badParam)
		fifo.q.gives(c.either("", "a"))
	})},
	{"83", "AStaleHandleChangesNothing", capBoth(func(c *capClient) {
		q := c.queue().put("a")
		old := q.next("a", "visibilityTimeoutSeconds: 0")
		fresh := q.next("a")
		old.ack().ends(capStale, capOK)
		if c.overSQS { // AWS lets an older handle delete the message
			q.counts(0, 0, 0)
		} else {
			old.hide(0).is(capStale)
			q.counts(0, 1, 0)
		}
		fresh.ack().ok()
		fresh.hide(0).ends(capStale, badParam)
	})},
	{"84", "TheHandleIsTheCredential", func(c *capClient) {
		c.guard(root)
		m := c.queue().put("a").next("a")
		c.token = "unknown"
		m.q.api("POST /messages/acknowledge", "receiptHandle: %q", m.handle).is("401 unauthenticated")
		c.signed(bob, "DeleteMessage", args{"QueueUrl": m.q.url, "ReceiptHandle": m.handle}).wantCode(c.t, "InvalidClientTokenId")
		m.hide(5).ok()
		m.ack().ok()
	}},
	{"85", "WhoLostAccessMayFinish", func(c *capClient) {
		c.guard(ann)
		m := c.queue().put("a b").next("a")
		m.q.rule("Deny", ann.arn(), "queue:Receive, queue:Delete")
		m.q.receive().is(capDenied)
		m.hide(5).ok()
		m.ack().ok()
	}},
	{"86", "AReceiveWaitsForAMessage", capBoth(func(c *capClient) {
		q := c.queue("receiveWaitSeconds: 9")
		q.receive("waitSeconds: 21").ends(capInvalid, badParam)
		c.takes(0, func() { q.gives("", "waitSeconds: 0") })
		c.takes(4, func() { q.gives("", "waitSeconds: 4") })
		waiting := q.poll()
		q.put("a")
		c.takes(0, func() { (<-waiting).carries("a") })
	})},
	{"87", "WhoWaitsLongestIsServedFirst", capBoth(func(c *capClient) {
		q := c.queue()
		for _, waiting := range []<-chan capAnswer{q.poll(), q.poll(), q.poll()} {
			q.put("a")
			(<-waiting).carries("a")
		}
	})},
	{"88", "WaitingUsesNoThroughput", func(c *capClient) {
		c.config.StandardRate = 2
		q := c.queue()
		for _, waiting := range []<-chan capAnswer{q.poll(), q.poll(), q.poll(), q.poll()} {
			c.pass(1)
			q.put("a")
			(<-waiting).carries("a")
		}
		capAdmitted(c, 1, func() capAnswer { return q.receive() }) // the last answer took the other
	}},
	{"89", "WithoutRoomToWaitAReceiveAnswersAtOnce", capBoth(func(c *capClient) {
		c.config.MaxWaiting = 1
		q := c.queue()
		waiting := q.poll()
		c.takes(0, func() { q.gives("", "waitSeconds: 20") })
		c.takes(20, func() { (<-waiting).carries("") })
	})},
	{"90", "AStopAnswersWaitingReceives", capBoth(func(c *capClient) {
		waiting := c.queue().poll()
		begun := time.Now()
		c.stop()
		(<-waiting).carries("")
		c.want(time.Since(begun) <= 2*time.Second, "the stop took %v", time.Since(begun))
		c.restart()
	})},
	{"91", "MessagesInFlightAreBounded", capBoth(func(c *capClient) {
		c.config.InFlightLimit = 1
		standard := c.queue().put("a b").next("a")
		fifo := c.fifo().put("a b").next("a")
		standard.q.receive().ends("429 in_flight_limit", "OverLimit")
		fifo.q.receive().ends("429 in_flight_limit", capOK).has("Messages: null")
		standard.ack().ok()
		standard.q.next("b")
	})},
	{"92", "TheEndOfATimeoutWakesAReceive", capBoth(func(c *capClient) {
		m := c.queue().put("a").next("a", "visibilityTimeoutSeconds: 1")
		c.takes(1, func() { (<-m.q.poll()).carries("a") })
	})},
	{"93", "ToAcknowledgeIsToDelete", func(c *capClient) {
		q := c.queue().put("a b c")
		ms := q.gives("a b c")
		c.want(ms[0].ack().status == 204, "an acknowledgement is not answered with 204")
		c.api("POST /live/v1/acknowledge", "receiptHandles: [%q, %q]", ms[0].handle, ms[1].handle).
			has("results: [{index: 0, ok: false, error: {code: receipt_handle_stale}}, {index: 1, ok: true}]")
		q.sqs("DeleteMessage", "ReceiptHandle: %q", ms[2].handle).ok()
		c.pass(31)
		q.gives("")
	}},
	{"94", "AMessageComesUntilItIsAcknowledged", capBoth(func(c *capClient) {
		q := c.queue().put("a b")
		q.gives("a b")[1].ack().ok()
		c.pass(30)
		q.gives("a")
	})},
	{"94a", "TheLifeOfAMessage", capBoth(func(c *capClient) {
		q := c.queue("delaySeconds: 5").put("a")
		q.counts(0, 0, 1)
		c.pass(5)
		q.counts(1, 0, 0)
		q.next("a")
		q.counts(0, 1, 0)
		c.pass(30)
		q.counts(1, 0, 0)
		q.next("a").ack().ok()
		q.counts(0, 0, 0)
	})},
	{"94b", "OnlySQSDeletesTwice", capBoth(func(c *capClient) {
		m := c.queue().put("a").next("a")
		c.queue().sqs("DeleteMessage", "ReceiptHandle: %q", m.handle).is(badHandle)
		m.ack().ok()
		m.ack().ends(capStale, capOK)
	})},
	{"94c", "AHandleIsSignedAndOutlivesItsServer", capBoth(func(c *capClient) {
		m := c.queue().put("a").next("a")
		if !c.overSQS {
			m.like("receiptHandle", `^[\w=-]{1,512}$`)
		}
		for i := 0; i < len(m.handle)-4; i += 5 {
			forged := m
			forged.handle = m.handle[:i] + strings.Trim("AB", m.handle[i:i+1])[:1] + m.handle[i+1:]
			forged.ack().ends("400 receipt_handle_invalid", badHandle)
		}
		c.restart()
		m.ack().ok()
		m.q.counts(0, 0, 0)
	})},
}

var capsOfDeadLetters = []capability{
	{"95", "MessagesExpireInFlightToo", capBoth(func(c *capClient) {
		q := c.queue("retentionSeconds: 60").put("a b")
		c.pass(59)
		m := q.next("a")
		c.pass(2)
		q.gives("")
		q.counts(0, 0, 0)
		m.ack().ends(capStale, capOK)
	})},
	{"96", "AReceiveTooManyMovesTheMessage", capBoth(func(c *capClient) {
		q, dead := c.withDead(2)
		q.put("a").next("a").hide(0).ok()
		q.next("a").hide(0).ok()
		dead.gives("")
		q.gives("")
		dead.gives("a")
	})},
	{"97", "ThreeRetriesAreFourReceives", func(c *capClient) {
		e := c.endpoint()
		for receives, retries := range map[int]string{4: "null", 1000: "3"} {
			q, dead := c.withDead(receives)
			q.put("a").subscribe(capAtOnce + "maxRetries: " + retries).ok()
			for range 4 {
				e.gets("a").answer("a: retry")
			}
			dead.next("a", "waitSeconds: 20")
		}
	}},
	{"98", "WithoutADeadLetterQueueAMessageStays", func(c *capClient) {
		e := c.endpoint()
		q := c.queue().put("a")
		q.subscribe(capAtOnce).ok()
		for range 6 {
			e.gets("a").answer("a: retry")
		}
		e.gets("a").answer("a: deadLetter")
		e.gets("a").answer("")
	}},
	{"99", "ADeadLetterQueueIsAnotherOfTheSameType", capBoth(func(c *capClient) {
		q := c.queue()
		f := c.fifo()
		q.redrive(f, 1).ends("400 invalid_redrive", badParam)
		f.redrive(q, 1).ends("400 invalid_redrive", badParam)
		q.redrive(q, 1).ends("400 invalid_redrive", capOK) // AWS allows it
	})},
	{"100", "ADeadLetterQueueMustExist", capBoth(func(c *capClient) {
		gone := c.queue()
		gone.delete().ok()
		c.queue().redrive(gone, 1).ends("400 invalid_redrive", badParam)
	})},
	{"101", "OnlyAFIFODeadLetterStartsItsRetentionAgain", capBoth(func(c *capClient) {
		for kind, left := range map[string]string{"type: standard": "", "type: fifo, contentBasedDedup: true": "a"} {
			q, dead := c.withDead(1, kind, "retentionSeconds: 60")
			q.put("a")
			c.pass(40)
			q.deadLetter("a")
			dead.counts(1, 0, 0)
			c.pass(40)
			dead.gives(left)
		}
	})},
	{"102", "ADeadLetterNamesItsSource", capBoth(func(c *capClient) {
		q, dead := c.withDead(1)
		q.put("a").deadLetter("a")
		dead.next("a").has(c.either("deadLetterSource: %q", "Attributes: {DeadLetterQueueSourceArn: %q}"), c.either(q.id, q.arn))
	})},
	{"103", "ADeadLetterKeepsItsTotalAndGetsNewTries", func(c *capClient) {
		q, dead := c.withDead(1)
		dead.redrive(c.queue(), 1).ok()
		q.put("a").deadLetter("a")
		c.overSQS = true
		dead.deadLetter("a").received(2)
	}},
	{"104", "ADeadLetterKeepsItsGroupButNotItsHandle", func(c *capClient) {
		q, dead := c.withDead(1, "type: fifo, contentBasedDedup: true")
		dead.put("a1") // its deduplication id must not swallow the dead letter
		q.put("a1").deadLetter("a1").ack().is(capStale)
		q.put("a2").deadLetter("a2")
		dead.gives("a1 a1 a2")[2].has("groupId: a")
	}},
	{"105", "DeadLettersGoBack", func(c *capClient) {
		q, dead := c.withDead(1)
		q.put("a").deadLetter("a")
		q.api("POST /redrives", " ").is("400 not_a_dead_letter_queue")
		dead.api("POST /redrives", "maxMessagesPerSecond: 501").is(capInvalid)
		id := dead.api("POST /redrives", " ").text("id")
		q.next("a", "waitSeconds: 20")
		c.pass(5)
		dead.api("GET /redrives/"+id, "").has("status: completed, moved: 1")

		id = dead.put("a b c d e").api("POST /redrives", "destination: %q, maxMessagesPerSecond: 1", q.id).has("status: running, toMove: 5").text("id")
		dead.api("POST /redrives", " ").is("409 redrive_in_progress")
		dead.api("POST /redrives/"+id+"/cancel", "").ok()
		c.pass(5)
		c.sqs("ListMessageMoveTasks", "SourceArn: %q, MaxResults: 10", dead.arn).has("Results: [{Status: CANCELLED}, {Status: COMPLETED}]")
	}},
}
