package storetest

import (
	"context"

	"queues/engine"
)

// Publish stores the copies of a topic's messages.
func (m *Model) Publish(ctx context.Context, p engine.PublishParams) ([]engine.Published, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	topic, now, err := m.queue(ctx, p.Topic)
	if err != nil {
		return nil, err
	}
	targets, err := m.data.targetsOf(p)
	if err != nil {
		return nil, err
	}

	if topic.Extra[engine.ExtraVersion] != p.Version {
		return nil, engine.ErrTopicChanged
	}
	if err := m.data.checkCopyLimits(p); err != nil {
		return nil, err
	}

	published := make([]engine.Published, len(p.Messages))
	messages := map[*modelQueue][]engine.NewMessage{}
	results := map[*modelQueue][]*engine.Sent{}
	last := topic.sequence
	for i, given := range p.Messages {
		n := engine.NewMessage{Message: engine.Message{Group: given.Group, Dedup: given.Dedup}, OtherDedup: given.OtherDedup}
		before, again := topic.sentBefore(n, now)
		if !again {
			before, again = topic.sentAsOther(n, last, now)
		}
		if again {
			topic.uncommittedLifetime.Deduplicated++
			published[i].Sent = engine.Sent{ID: before.id, Sequence: before.sequence, Duplicate: true}
			continue
		}

		topic.sequence++
		topic.uncommitted.Sent++
		topic.sends[topic.dedupKey(n, now)] = modelSend{group: n.Group, id: given.ID, sequence: topic.sequence, at: now, window: topic.DedupWindow()}
		published[i].Sent = engine.Sent{ID: given.ID, Sequence: topic.sequence}
		published[i].Copies = make([]engine.Sent, len(given.Copies))
		for k, c := range given.Copies {
			q := m.data.queues[c.Queue.ID]
			messages[q] = append(messages[q], c.Final(topic.sequence))
			results[q] = append(results[q], &published[i].Copies[k])
		}
	}

	reports := []engine.Report{{Queue: topic.ID}}
	for _, q := range targets {
		sent, report := m.send(q, messages[q], now)
		reports = append(reports, report)
		for i := range sent {
			*results[q][i] = sent[i]
		}
	}
	m.data.commit(reports...)
	return published, nil
}

// targetsOf returns the queues that get copies, each once.
func (d *modelData) targetsOf(p engine.PublishParams) (targets []*modelQueue, err error) {
	seen := map[*modelQueue]bool{}
	for _, given := range p.Messages {
		for _, c := range given.Copies {
			q := d.queues[c.Queue.ID]
			if q == nil {
				return nil, fail(engine.QueueNotFound, "the queue does not exist")
			}
			if !seen[q] {
				seen[q] = true
				targets = append(targets, q)
			}
		}
	}
	return targets, nil
}

// checkCopyLimits checks the limits with all copies together.
func (d *modelData) checkCopyLimits(p engine.PublishParams) error {
	byQueue := map[*modelQueue]int64{}
	byAccount := map[string]int64{}
	for _, given := range p.Messages {
		for _, c := range given.Copies {
			q := d.queues[c.Queue.ID]
			byQueue[q] += storedSize(c.Message)
			byAccount[q.Name.Account] += storedSize(c.Message)
			if err := p.Limits.Check(q.stats.Bytes-d.exemption(q)+byQueue[q], d.accountBytes(q)+byAccount[q.Name.Account]); err != nil {
				return engine.RejectedBy(c.Queue, err)
			}
		}
	}
	return nil
}
