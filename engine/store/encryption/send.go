package encryption

import (
	"context"
	"slices"

	"queues/engine"
)

// Encrypts reports whether a queue's new messages are encrypted. It fails if the queue's key cannot be
// used.
func (s *Store) Encrypts(q *engine.Queue) (bool, error) {
	k, _, _, err := s.ring.Load().keysOf(q)
	if err != nil {
		return false, err
	}

	return k != nil, nil
}

// keysFor returns the data keys for a queue's new messages, creating them if necessary. sealer encrypts
// messages, and is nil for an unencrypted queue. hasher hashes deduplication IDs. It is nil for a standard
// queue, and may be nil for an unencrypted queue.
func (s *Store) keysFor(ctx context.Context, queue engine.QueueID) (sealer, hasher *dataKey, _ error) {
	q, err := s.LookupQueue(ctx, engine.QueueKey{ID: queue})
	if err != nil {
		return nil, nil, err
	}

	// A second round follows the creation of a key. More are needed only if the key file is reloaded in
	// between.
	for range 4 {
		k, sealer, hasher, err := s.ring.Load().keysOf(q)
		if err != nil {
			return nil, nil, err
		}

		complete := sealer != nil && (hasher != nil || q.Kind != engine.FIFO)
		if k == nil || complete {
			return sealer, hasher, nil
		}

		err = s.withKeyLock(ctx, s.loadDataKeys, s.ensureDataKeys, func(ctx context.Context) error { return s.ensureDataKeyFor(ctx, k) })
		if err != nil {
			return nil, nil, err
		}
	}

	return nil, nil, &engine.Error{Code: engine.Unavailable, Text: "the encryption keys keep changing"}
}

// Send encrypts the messages with their queue's key and stores them. It stores nothing if the key cannot
// be used.
func (s *Store) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	if s.ring.Load().encryptionOff() {
		return s.Store.Send(ctx, p)
	}

	seal, err := s.sealerOf(ctx, p.Queue)
	if err != nil {
		return nil, err
	}

	p.Messages = slices.Clone(p.Messages) // the caller still needs the unencrypted messages
	for i, m := range p.Messages {
		p.Messages[i] = seal(m)
	}
	return s.Store.Send(ctx, p)
}

// Publish stores a topic's messages in their subscribed queues, encrypting each queue's copy with that
// queue's key and hashing the topic's deduplication IDs. It stores nothing if any of the keys cannot be
// used.
func (s *Store) Publish(ctx context.Context, p engine.PublishParams) ([]engine.Published, error) {
	if s.ring.Load().encryptionOff() {
		return s.Store.Publish(ctx, p)
	}

	p = p.Clone()
	for i := range p.Messages {
		m := &p.Messages[i]
		if m.Dedup != "" {
			common, err := s.commonKey(ctx)
			if err != nil {
				return nil, err
			}
			if common.err != nil {
				return nil, common.err
			}

			m.OtherDedup = m.Dedup
			m.Dedup = common.hash(p.Topic, m.Dedup)
		}

		for k, c := range m.Copies {
			seal, err := s.sealerOf(ctx, c.Queue.ID)
			if err != nil {
				return nil, engine.RejectedBy(c.Queue, err)
			}
			m.Copies[k] = c.With(seal)
		}
	}

	return s.Store.Publish(ctx, p)
}

// sealerOf returns a function that encrypts a new message and hashes its deduplication ID, as far as the
// queue requires.
func (s *Store) sealerOf(ctx context.Context, queue engine.QueueID) (func(engine.NewMessage) engine.NewMessage, error) {
	sealer, hasher, err := s.keysFor(ctx, queue)
	if err != nil {
		return nil, err
	}

	return func(m engine.NewMessage) engine.NewMessage {
		// OtherDedup detects a duplicate of a send from before encryption was turned on or off.
		plain := m.Dedup
		hashed := ""
		if hasher != nil {
			hashed = hasher.hash(queue, plain)
			m.OtherDedup = hashed
		}
		if sealer != nil {
			m.Message = sealer.seal(&m.Message)
			m.Dedup = hashed
			m.OtherDedup = plain
		}
		return m
	}, nil
}

// Edit applies edits, encrypting replacement content with the target queue's key. A message that moves
// unchanged keeps its data key, which also encrypts its last error.
func (s *Store) Edit(ctx context.Context, p engine.EditParams) (engine.EditResult, error) {
	off := s.ring.Load().encryptionOff()
	if p.Record != nil && !off {
		if err := s.sealRecord(ctx, &p); err != nil {
			return engine.EditResult{}, err
		}
	}

	p.Edits = slices.Clone(p.Edits)
	if !off {
		if err := s.sealErrors(ctx, p.Queue, p.Edits); err != nil {
			return engine.EditResult{}, err
		}
	}

	for i, e := range p.Edits {
		if e.Content != nil && e.Content.Key != 0 {
			return engine.EditResult{}, keyError(engine.KeyInvalid, "A message that cannot be decrypted cannot be changed.")
		}
		if e.Content == nil || off {
			continue
		}

		sealer, _, err := s.keysFor(ctx, e.Target)
		if engine.HasCode(err, engine.QueueNotFound) {
			// The underlying store rejects this edit with its own error. It must not be given the
			// plaintext.
			p.Edits[i].Content = &engine.NewMessage{Message: engine.Message{Group: e.Content.Group, Large: e.Content.Large}}
		} else if err != nil {
			return engine.EditResult{}, err
		}

		if sealer != nil {
			content := e.Content.Message
			content.Dedup = "" // the store assigns a new deduplication ID
			p.Edits[i].Content = &engine.NewMessage{Message: sealer.seal(&content), Delay: e.Content.Delay}
		}
	}

	res, err := s.Store.Edit(ctx, p)
	if err != nil {
		return engine.EditResult{}, err
	}

	s.ring.Load().openRecord(&res.Record)
	return res, nil
}
