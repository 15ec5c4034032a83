package rules

import "queues/engine"

// Claim is what a receive has taken. It outlives its transaction, so that its caller reads
// large contents and decodes all of them without holding the queue.
type Claim struct {
	// Partitions is how many the queue had.
	Partitions int

	result   engine.ReceiveResult
	epoch    Epoch
	repeated bool
	// hidden is false after a timeout of zero. The very next call may then remove the messages.
	hidden bool
	// messages belong to the queue. [Fill] replaces them by contents.
	messages []*Message
	contents []content
}

// Fill gives the claims of all queues the contents that cannot wait for the commit, or that
// are not worth another read. It takes one round trip at most.
func Fill(queues []*Queue) {
	var qs queries
	for _, q := range queues {
		for _, c := range q.claims {
			for _, m := range c.messages {
				if m.Size <= smallBytes || !c.hidden {
					qs.content(&q.rows, m)
				}
			}
		}
	}
	qs.read()
	for _, q := range queues {
		for _, c := range q.claims {
			c.contents = make([]content, len(c.messages))
			for i, m := range c.messages {
				c.contents[i] = m.content(q.Kind)
			}
			c.messages = nil
		}
	}
}

// Complete reports whether the claim has all its contents.
func (c *Claim) Complete() bool {
	for i := range c.contents {
		if c.contents[i].meta == nil {
			return false
		}
	}
	return true
}

// Advanced reports whether the claim has hidden messages that were visible, so that the next
// receive takes others.
func (c *Claim) Advanced() bool { return c.hidden && !c.repeated }

// ReadRest reads the contents that [Fill] has left. It runs after the commit.
func (c *Claim) ReadRest(r Reader) error {
	var qs []*Query
	var unread []*content
	for i := range c.contents {
		if c.contents[i].meta == nil {
			q := messageQuery(ID(c.result.Messages[i].Sequence), Never)
			q.Epoch = c.epoch
			qs = append(qs, &q)
			unread = append(unread, &c.contents[i])
		}
	}
	if err := r.Read(qs); err != nil {
		return err
	}
	for i, q := range qs {
		for _, m := range q.Messages {
			unread[i].meta = m.Meta
			unread[i].body = m.Body
		}
	}
	return nil
}

// IsEmpty reports whether the receive has taken nothing.
func (c *Claim) IsEmpty() bool { return len(c.result.Messages) == 0 }

// Result returns the answer to the receive. It leaves out a message that has left the queue
// since the commit. It also leaves out a damaged one, and passes that to damaged: its claim
// ends with its deadline, and the others need not wait for it.
func (c *Claim) Result(damaged func(ID, error)) engine.ReceiveResult {
	if c.IsEmpty() {
		return c.result // the frame of decode would double the stack of a long poll
	}
	return c.decode(damaged)
}

func (c *Claim) decode(damaged func(ID, error)) engine.ReceiveResult {
	res := c.result
	res.Messages = res.Messages[:0]
	for i, d := range c.result.Messages {
		if c.contents[i].meta == nil {
			continue
		}
		message, err := c.contents[i].decode()
		if err != nil {
			damaged(ID(d.Sequence), err)
			continue
		}
		d.Message = message
		res.Messages = append(res.Messages, d)
	}
	return res
}

// Undo is [Queue.Release] for a claim that never reached its receiver, also after its deadline.
func (c *Claim) Undo(q *Queue) {
	if c.repeated {
		return // the first receiver may have the messages
	}
	for i := range c.result.Messages {
		receipts{q: q, stale: engine.StaleFails}.release(c.result.Messages[i].Ref)
	}
	line{q}.update()
}
