//go:build external

package console

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"queues/cmd/queues/dev/demo"
)

// Each case causes one delivery status and checks its explanation. TestScale covers the in-flight limit,
// which needs 120,000 messages.
func TestDeliveryStatusExplanations(t *testing.T) {
	c, s := startInProcess(t)
	c.create("dead")
	p := open(t, s.Console, "/")
	expiredOutcome := "expired"
	if *postgres {
		expiredOutcome = "left the queue, outcome unknown to this node" // another node may have deleted it
	}

	for _, test := range []struct {
		queue      string
		attributes []string
		group      string
		// before and after run before and after the message is sent.
		before func(c client, queue string)
		after  func(c client, queue string)
		want   string
		// question is the heading above want, if it is not the usual one.
		question string
		// then performs further steps once the explanation is shown.
		then func(p *page)
	}{
		{
			queue:      "Expired",
			attributes: []string{"MessageRetentionPeriod", "600"},
			after:      func(client, string) { s.Clock.Advance(11 * time.Minute) },
			question:   "What happened to this message",
			want:       expiredOutcome, // the node remembers it, unlike a purged one
		},
		{
			queue:    "Purged",
			after:    func(c client, q string) { c.call("PurgeQueue", q, demo.Args{}) },
			question: "What happened to this message",
			want:     "This message is no longer in Purged.*purged",
		},
		{
			queue:      "Paused",
			attributes: []string{"DelaySeconds", "900"}, // the first reason wins
			after:      func(c client, q string) { c.admin("PATCH", "/queues/"+q, `{"paused":true}`, nil) },
			want:       "The queue is paused",
		},
		{
			queue:      "Delayed",
			attributes: []string{"DelaySeconds", "900"},
			want:       `The message is delayed for 1\d min more, until .{0,12}\d\d:\d\d`,
		},
		{
			queue:      "InFlight",
			attributes: []string{"RedrivePolicy", redrivePolicy("dead", 3)},
			after:      func(c client, q string) { c.receive(q, 1, 900) },
			want:       `The message is in flight for 1\d min more: worker.* received it at .* 2 more receives are left`,
			then: func(p *page) {
				p.click("button", "Make available now")
				p.see("The message is available")
			},
		},
		{
			queue: "BehindItsGroup.fifo",
			group: "anna",
			before: func(c client, q string) {
				c.sendInGroup(q, "anna", "head")
				c.receive(q, 1, 900)
			},
			want: "Its message group anna is blocked by an earlier message",
			then: func(p *page) {
				p.click("link", "View the blocking message")
				p.see("The message is in flight")
			},
		},
		{
			queue:      "NextReceiveMovesIt",
			attributes: []string{"RedrivePolicy", redrivePolicy("dead", 1)},
			after:      func(c client, q string) { c.receive(q, 1, 0) },
			want:       "The message was received once, which is the maximum. The next receive moves it to dead",
		},
		{queue: "NobodyEverAsked", want: "No consumer has .* yet"},
		{
			queue:  "NobodyAsks",
			before: consumeOne,
			after:  func(client, string) { s.Clock.Advance(12 * time.Minute) },
			want:   `No active consumer: .* at .*, 1\d min ago`,
		},
		{
			queue:      "AfterAllOthers",
			attributes: []string{"RedrivePolicy", redrivePolicy("dead", 10)},
			after:      func(c client, q string) { c.receive(q, 3, 0) },
			want:       "The message is available, but other messages are delivered first",
		},
		{
			queue: "NoisyGroup",
			group: "loud",
			before: func(c client, q string) {
				c.sendInGroup(q, "loud", slices.Repeat([]string{"noise"}, 40)...)
				c.receive(q, 40, 900)
			},
			want: "The message is available, but other message groups are delivered first because loud",
		},
		{queue: "Next", before: consumeOne, want: "The message is available and will be delivered next"},
		{queue: "SomeAhead", before: withBacklog(7), want: "The message is available. 7 are ahead"},
		{queue: "ManyAhead", before: withBacklog(1001), want: "The message is available. More than 1,000 are ahead"},
	} {
		p.run(test.queue, func(t *testing.T, p *page) {
			c := c.forTest(t)
			c.create(test.queue, test.attributes...)
			if test.before != nil {
				test.before(c, test.queue)
			}
			c.sendInGroup(test.queue, test.group, "the one")
			path := c.messagePath(test.queue, "newest")
			if test.after != nil {
				test.after(c, test.queue)
			}

			p.visit(path)
			p.see(cmp.Or(test.question, "Why is this message still in the queue") + `\? ` + test.want)
			if test.then != nil {
				test.then(p)
			}
		})
	}
}

// consumeOne sends, receives and deletes a message, so that the queue has a known consumer.
func consumeOne(c client, queue string) {
	c.send(queue, "done")
	check(c.t, c.Delete(c.t.Context(), queue, c.receive(queue, 1, 60)))
}

// withBacklog returns a setup function that gives a queue a known consumer and a backlog of n messages.
func withBacklog(n int) func(client, string) {
	return func(c client, queue string) {
		consumeOne(c, queue)
		c.send(queue, slices.Repeat([]string{"earlier"}, n)...)
	}
}
