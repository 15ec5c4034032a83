package server_test

import (
	"testing"
	"time"
)

func TestQueuesAPIDeadLetters(t *testing.T) {
	t.Parallel()

	runOverBothAPIs(t, "RetentionAppliesToInFlightMessages", func(t *testing.T, c *dualClient) {
		q := c.createQueue(t, args{"retentionSeconds": 60})
		q.sendEach(t, "a", "b")

		advance(59 * time.Second)
		m := q.wantNext(t, "a")

		advance(2 * time.Second)
		q.wantNoMessage(t)
		q.wantCounts(t, messageCounts{})
		m.acknowledge(t).wantOutcomeByAPI(t, staleHandle, noError)
	})

	runOverBothAPIs(t, "DeadLettersAfterMaxReceiveCount", func(t *testing.T, c *dualClient) {
		q, dead := c.createWithDeadLetterQueue(t, 2, nil)
		q.sendEach(t, "a")

		q.wantNext(t, "a").changeVisibility(t, 0).wantOK(t)
		q.wantNext(t, "a").changeVisibility(t, 0).wantOK(t)
		dead.wantNoMessage(t)
		q.wantNoMessage(t)
		dead.wantMessages(t, "a")
	})

	runInBubble(t, "ThreeRetriesAreFourReceives", func(t *testing.T, c *dualClient) {
		endpoint := c.startEndpoint(t)

		for receives, retries := range map[int]any{4: nil, 1000: 3} {
			q, dead := c.createWithDeadLetterQueue(t, receives, nil)
			q.sendEach(t, "a")
			q.subscribe(t, args{"batchTimeoutSeconds": 0, "retryDelaySeconds": 1, "maxRetries": retries}).wantOK(t)

			for range 4 {
				endpoint.awaitPush(t, "a").respond(t, pushResult{body: "a", outcome: "retry"})
			}

			dead.wantNextWith(t, "a", args{"waitSeconds": 20})
		}
	})

	runInBubble(t, "MessageIsKeptWithoutDeadLetterQueue", func(t *testing.T, c *dualClient) {
		endpoint := c.startEndpoint(t)
		q := c.createQueue(t, nil)
		q.sendEach(t, "a")
		q.subscribe(t, args{"batchTimeoutSeconds": 0, "retryDelaySeconds": 1}).wantOK(t)

		for range 6 {
			endpoint.awaitPush(t, "a").respond(t, pushResult{body: "a", outcome: "retry"})
		}

		endpoint.awaitPush(t, "a").respond(t, pushResult{body: "a", outcome: "deadLetter"})
		endpoint.awaitPush(t, "a").respond(t)
	})

	runOverBothAPIs(t, "DeadLetterQueueMustBeAnotherQueueOfSameType", func(t *testing.T, c *dualClient) {
		q := c.createQueue(t, nil)
		fifo := c.createFIFOQueue(t)

		q.setRedrive(t, fifo, 1).wantOutcomeByAPI(t, "400 invalid_redrive", badParam)
		fifo.setRedrive(t, q, 1).wantOutcomeByAPI(t, "400 invalid_redrive", badParam)
		q.setRedrive(t, q, 1).wantOutcomeByAPI(t, "400 invalid_redrive", noError) // AWS allows it
	})

	runOverBothAPIs(t, "DeadLetterQueueMustExist", func(t *testing.T, c *dualClient) {
		gone := c.createQueue(t, nil)
		gone.delete(t).wantOK(t)

		q := c.createQueue(t, nil)
		q.setRedrive(t, gone, 1).wantOutcomeByAPI(t, "400 invalid_redrive", badParam)
	})

	runOverBothAPIs(t, "DeadLetteringRestartsRetentionOnlyForFIFO", func(t *testing.T, c *dualClient) {
		for _, tc := range []struct {
			settings args
			left     []string
		}{
			{settings: args{"type": "standard", "retentionSeconds": 60}},
			{settings: args{"type": "fifo", "contentBasedDedup": true, "retentionSeconds": 60}, left: []string{"a"}},
		} {
			q, dead := c.createWithDeadLetterQueue(t, 1, tc.settings)
			q.sendEach(t, "a")

			advance(40 * time.Second)
			q.deadLetter(t, "a")
			dead.wantCounts(t, messageCounts{Visible: 1})

			advance(40 * time.Second)
			dead.wantMessages(t, tc.left...)
		}
	})

	runOverBothAPIs(t, "DeadLetterNamesItsSource", func(t *testing.T, c *dualClient) {
		q, dead := c.createWithDeadLetterQueue(t, 1, nil)
		q.sendEach(t, "a")

		q.deadLetter(t, "a")
		m := dead.wantNext(t, "a")
		if c.overSQS {
			m.wantFields(t, "Attributes.DeadLetterQueueSourceArn", q.arn)
		} else {
			m.wantFields(t, "deadLetterSource", q.id)
		}
	})

	runInBubble(t, "DeadLetterKeepsReceiveCountAndGetsNewAttempts", func(t *testing.T, c *dualClient) {
		q, dead := c.createWithDeadLetterQueue(t, 1, nil)

		dead.setRedrive(t, c.createQueue(t, nil), 1).wantOK(t)
		q.sendEach(t, "a")
		q.deadLetter(t, "a")
		c.overSQS = true
		dead.deadLetter(t, "a").wantReceiveCount(t, 2)
	})

	runInBubble(t, "DeadLetterKeepsItsGroupButNotItsHandle", func(t *testing.T, c *dualClient) {
		q, dead := c.createWithDeadLetterQueue(t, 1, args{"type": "fifo", "contentBasedDedup": true})
		dead.sendEach(t, "a1") // its deduplication ID must not swallow the dead letter
		q.sendEach(t, "a1")

		q.deadLetter(t, "a1").acknowledge(t).wantError(t, staleHandle)
		q.sendEach(t, "a2")
		q.deadLetter(t, "a2")
		dead.wantMessages(t, "a1", "a1", "a2")[2].wantFields(t, "groupId", "a")
	})

	runInBubble(t, "StartAndCancelRedrive", func(t *testing.T, c *dualClient) {
		q, dead := c.createWithDeadLetterQueue(t, 1, nil)
		q.sendEach(t, "a")
		q.deadLetter(t, "a")

		q.call(t, "POST", "/redrives", args{}).wantError(t, "400 not_a_dead_letter_queue")
		dead.call(t, "POST", "/redrives", args{"maxMessagesPerSecond": 501}).wantError(t, invalidRequest)

		id := dead.call(t, "POST", "/redrives", args{}).text(t, "id")
		q.wantNextWith(t, "a", args{"waitSeconds": 20})
		advance(5 * time.Second)
		dead.call(t, "GET", "/redrives/"+id, nil).wantFields(t, "status", "completed", "moved", 1)

		dead.sendEach(t, "a", "b", "c", "d", "e")
		resp := dead.call(t, "POST", "/redrives", args{"destination": q.id, "maxMessagesPerSecond": 1})
		resp.wantFields(t, "status", "running", "toMove", 5)

		id = resp.text(t, "id")
		dead.call(t, "POST", "/redrives", args{}).wantError(t, "409 redrive_in_progress")
		dead.call(t, "POST", "/redrives/"+id+"/cancel", nil).wantOK(t)
		advance(5 * time.Second)
		c.callSQS(t, "ListMessageMoveTasks", args{"SourceArn": dead.arn, "MaxResults": 10}).wantFields(t,
			"Results.#", 2,
			"Results.0.Status", "CANCELLED",
			"Results.1.Status", "COMPLETED",
		)
	})
}
