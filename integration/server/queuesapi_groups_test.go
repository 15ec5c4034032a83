package server_test

import (
	"strings"
	"testing"
	"time"
)

func TestQueuesAPIGroups(t *testing.T) {
	t.Parallel()

	runOverBothAPIs(t, "FIFOMessageNeedsAGroup", func(t *testing.T, c *dualClient) {
		q := c.createFIFOQueue(t)

		q.send(t, "a", nil).wantOutcomeByAPI(t, "400 missing_group_id", noParam)
		q.send(t, "a", args{"groupId": "é"}).wantOutcomeByAPI(t, invalidRequest, badParam)
		q.send(t, "a", args{"groupId": strings.Repeat("g", 129)}).wantOutcomeByAPI(t, invalidRequest, badParam)
		q.send(t, "a", args{"groupId": strings.Repeat("g", 128)}).wantOK(t)
	})

	runOverBothAPIs(t, "OrderHoldsWithinAGroup", func(t *testing.T, c *dualClient) {
		q := c.createFIFOQueue(t)
		q.sendEach(t, "a1", "b3", "a2", "b1", "b2")

		q.wantNext(t, "a1")
		for _, body := range []string{"b3", "b1", "b2"} {
			q.wantNext(t, body).acknowledge(t).wantOK(t)
		}
	})

	runOverBothAPIs(t, "GroupWaitsForItsWholeBatch", func(t *testing.T, c *dualClient) {
		q := c.createFIFOQueue(t)
		q.sendEach(t, "a1", "a2")

		batch := q.wantMessages(t, "a1", "a2")
		batch[0].acknowledge(t).wantOK(t)
		q.sendEach(t, "a3")
		q.wantNoMessage(t)

		batch[1].acknowledge(t).wantOK(t)
		q.wantMessages(t, "a3")
	})

	runOverBothAPIs(t, "InFlightMessageBlocksItsGroup", func(t *testing.T, c *dualClient) {
		q := c.createFIFOQueue(t)
		q.sendEach(t, "a1", "a2")

		q.wantNext(t, "a1").changeVisibility(t, 7).wantOK(t)
		c.wantDuration(t, 7*time.Second, func() {
			q.receive(t, args{"maxMessages": 10, "waitSeconds": 20}).wantBodies(t, "a1", "a2")
		})
	})

	runOverBothAPIs(t, "GroupsDoNotBlockEachOther", func(t *testing.T, c *dualClient) {
		q := c.createFIFOQueue(t)
		q.sendEach(t, "a1", "a2", "b1", "c1")

		q.wantNext(t, "a1")
		q.wantMessages(t, "b1", "c1")
	})

	runOverBothAPIs(t, "DuplicatesAreDroppedForFiveMinutes", func(t *testing.T, c *dualClient) {
		q := c.createFIFOQueue(t)

		q.send(t, "first", args{"groupId": "g", "dedupId": "d"}).wantOK(t)
		q.wantNext(t, "first").acknowledge(t).wantOK(t)

		advance(299 * time.Second)
		q.send(t, "second", args{"groupId": "g", "dedupId": "d"}).wantOK(t)

		advance(2 * time.Second)
		q.send(t, "third", args{"groupId": "g", "dedupId": "d"}).wantOK(t)
		q.wantMessages(t, "third")
	})

	runInBubble(t, "DuplicateSendReturnsOriginalID", func(t *testing.T, c *dualClient) {
		q := c.createFIFOQueue(t)

		first := q.send(t, "a", args{"groupId": "g"}).messages(t)[0]
		id := first.text(t, "messageId")
		sequence := first.text(t, "sequence")
		q.send(t, "a", args{"groupId": "g"}).wantFields(t,
			"messages.#", 1,
			"messages.0.messageId", id,
			"messages.0.sequence", sequence,
			"messages.0.deduplicated", true,
		)

		resp := q.callSQS(t, "SendMessage", args{"MessageBody": "a", "MessageGroupId": "g"})
		resp.wantFields(t, "MessageId", id)
		resp.wantMatch(t, "SequenceNumber", "^0*"+sequence+"$")
	})

	runOverBothAPIs(t, "FIFOMessageNeedsDeduplicationID", func(t *testing.T, c *dualClient) {
		q := c.createQueue(t, args{"type": "fifo"})
		q.send(t, "a", args{"groupId": "g"}).wantOutcomeByAPI(t, "400 missing_dedup_id", badParam)
	})

	runOverBothAPIs(t, "StandardQueueGroupsDoNotBlock", func(t *testing.T, c *dualClient) {
		q := c.createQueue(t, nil)

		q.send(t, "a", args{"dedupId": "d"}).wantOutcomeByAPI(t, "400 unsupported_for_queue_type", badParam)
		for _, body := range []string{"a", "b"} {
			q.send(t, body, args{"groupId": "g"}).wantOK(t)
			q.wantNext(t, body).wantFields(t, c.either("groupId", "Attributes.MessageGroupId"), "g")
		}
	})

	runOverBothAPIs(t, "StoredOnceButDeliveredAtLeastOnce", func(t *testing.T, c *dualClient) {
		q := c.createFIFOQueue(t)
		q.sendEach(t, "a", "a")

		q.wantMessages(t, "a")
		advance(30 * time.Second)
		q.wantMessages(t, "a")[0].wantReceiveCount(t, 2)
	})

	runInBubble(t, "AttemptIDRepeatsReceive", func(t *testing.T, c *dualClient) {
		c.overSQS = true
		q := c.createFIFOQueue(t)
		q.sendEach(t, "a", "b")

		m := q.wantNextWith(t, "a", args{"ReceiveRequestAttemptId": "try"})
		q.wantNextWith(t, "a", args{"ReceiveRequestAttemptId": "try"}).wantFields(t, "ReceiptHandle", m.handle)

		m.acknowledge(t).wantOK(t)
		q.wantNextWith(t, "b", args{"ReceiveRequestAttemptId": "next"})
	})
}
