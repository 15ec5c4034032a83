package store

import (
	"context"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// Publish delivers a topic's messages to their subscribed queues in one commit, skipping duplicates. It
// returns one result per message.
func (s *Store) Publish(ctx context.Context, p engine.PublishParams) ([]engine.Published, error) {
	return onQueue(ctx, s, p.Topic, func(topic *Entry, published *[]engine.Published) error {
		f, err := newFanOut(ctx, s, topic, &p)
		if err != nil {
			return err
		}

		// The call goes to the worker of the first target queue, which is likely to have that queue
		// cached.
		numbers := append(f.targetNumbers(), topic.Number)
		return f.withAccountSizes(ctx, s, f.targets, func() error {
			return s.submit(ctx, &call{
				name:    "a publish",
				purpose: ForMessages,
				queue:   numbers[0],
				others:  numbers[1:],
				bytes:   f.bytes,
				expect:  f.expect,
				run: func(t *Transaction, _ *rules.Queue) (err error) {
					*published, err = f.run(t)
					return err
				},
			})
		})
	})
}

// fanOut holds the state of one call of Publish.
type fanOut struct {
	*engine.PublishParams
	topic *Entry
	// entries hold the fields of each message that the topic needs for deduplication.
	entries []engine.NewMessage
	// targets are in the order of their first copies.
	targets []*target
	byID    map[engine.QueueID]*target
	bytes   int
	// accounts holds the size of each target's account. It is empty if accounts have no limit.
	accounts map[string]AccountSize
}

// target is a queue that gets copies.
type target struct {
	*Entry
	destination
	copies []placedCopy
}

// placedCopy is a copy together with its position, Messages[message].Copies[index].
type placedCopy struct {
	*engine.Copy
	message int
	index   int
	// compressed is the compressed body, or empty. A body that is built in the transaction is not compressed.
	compressed string
}

// newFanOut prepares a publish to a topic. It groups the per-subscription copies of the messages by target
// queue, and chooses a partition in each queue.
func newFanOut(ctx context.Context, s *Store, topic *Entry, params *engine.PublishParams) (*fanOut, error) {
	fan := &fanOut{PublishParams: params, topic: topic, byID: map[engine.QueueID]*target{}}
	for i, m := range params.Messages {
		fan.entries = append(fan.entries, engine.NewMessage{Message: engine.Message{ID: m.ID, Group: m.Group, Dedup: m.Dedup}, OtherDedup: m.OtherDedup})

		for k := range m.Copies {
			c := &m.Copies[k]
			to := fan.byID[c.Queue.ID]
			if to == nil {
				e, err := s.Entry(ctx, c.Queue.ID)
				if err != nil {
					return nil, err
				}

				partition, err := s.chooseDestination(ctx, e, params.Limits)
				if err != nil {
					return nil, err
				}
				to = &target{Entry: e, destination: partition}
				fan.byID[e.ID] = to
				fan.targets = append(fan.targets, to)
			}

			placed := placedCopy{Copy: c, message: i, index: k}
			if s.options.Compress && c.Numbered == nil {
				placed.compressed = codec.CompressBody(&c.Message)
			}
			to.copies = append(to.copies, placed)
			fan.bytes += c.MemorySize() + messageOverhead
		}
	}

	return fan, nil
}

func (f *fanOut) targetNumbers() []rules.Number {
	numbers := make([]rules.Number, len(f.targets), len(f.targets)+1)
	for i, to := range f.targets {
		numbers[i] = to.number
	}
	return numbers
}

// withAccountSizes adds the account sizes of the remaining targets to f.accounts, and then calls fn.
func (f *fanOut) withAccountSizes(ctx context.Context, s *Store, remaining []*target, fn func() error) error {
	for len(remaining) > 0 && f.accounts[remaining[0].Name.Account] != nil {
		remaining = remaining[1:]
	}
	if len(remaining) == 0 || f.Limits.Account == 0 {
		return fn()
	}

	// Few topics have queues in several accounts, so each is charged all bytes.
	p := AccountParams{Account: remaining[0].Name.Account, Limit: f.Limits.Account, Adds: int64(f.bytes)}
	return s.driver.WithAccountSize(ctx, p, func(size AccountSize) error {
		if f.accounts == nil {
			f.accounts = map[string]AccountSize{}
		}
		f.accounts[p.Account] = size
		return f.withAccountSizes(ctx, s, remaining, fn)
	})
}

// expect registers the rows to prefetch for q, which is the topic or one of the targets.
func (f *fanOut) expect(q *rules.Queue) {
	if q.Number == f.topic.Number {
		q.ExpectAccept(f.entries...)
		return
	}
	for _, c := range f.byID[q.ID].copies {
		q.ExpectSend(c.NewMessage)
	}
}

// run deduplicates the messages in the topic and stores their copies. It does every check first, so that
// an error leaves all queues unchanged.
func (f *fanOut) run(t *Transaction) ([]engine.Published, error) {
	topic, err := t.Queue(f.topic.Number)
	if err != nil {
		return nil, err
	}

	switch {
	case topic.Extra[engine.ExtraVersion] != f.Version:
		return nil, engine.ErrTopicChanged
	case t.diskFullErr != nil:
		return nil, t.diskFullErr
	}

	queues := make([]*rules.Queue, len(f.targets))
	for i, to := range f.targets {
		if queues[i], err = t.partitionOrFirst(to.number); err != nil {
			return nil, engine.RejectedBy(to.Queue, err)
		}
	}

	if err := f.checkLimits(t, queues); err != nil {
		return nil, err
	}

	published := make([]engine.Published, len(f.Messages))
	for i, sent := range topic.Accept(f.entries) {
		published[i].Sent = sent
		if !sent.Duplicate {
			published[i].Copies = make([]engine.Sent, len(f.Messages[i].Copies))
		}
	}

	for i, to := range f.targets {
		to.send(queues[i], published)
	}
	return published, nil
}

func (f *fanOut) checkLimits(t *Transaction, queues []*rules.Queue) error {
	if f.Limits == (engine.ByteLimits{}) {
		return nil
	}

	accountBytes := map[string]int64{}
	for i, q := range queues {
		account := q.Name.Account
		if _, known := accountBytes[account]; !known {
			accountBytes[account] = t.otherBytes(f.accounts[account], account, q.Number) + q.State.Bytes
		}

		var adds int64
		for _, c := range f.targets[i].copies {
			adds += rules.StoredSize(&c.Message)
		}

		accountBytes[account] += adds
		if err := f.Limits.Check(f.targets[i].bytesElsewhere+q.State.Bytes+adds, accountBytes[account]); err != nil {
			return engine.RejectedBy(q.Queue, err)
		}
	}

	return nil
}

// send stores in q, a subscribed queue, its copies of the published messages that are not duplicates. It
// records the results in published.
func (to *target) send(q *rules.Queue, published []engine.Published) {
	messages := make([]engine.NewMessage, 0, len(to.copies))
	results := make([]*engine.Sent, 0, len(to.copies))
	for _, c := range to.copies {
		if original := published[c.message]; !original.Duplicate {
			m := c.Final(original.Sequence)
			m.Compressed = c.compressed
			messages = append(messages, m)
			results = append(results, &original.Copies[c.index])
		}
	}

	for i, sent := range must(q.Send(&engine.SendParams{Messages: messages}, 0)) {
		*results[i] = sent
	}
}
