package window

import (
	"encoding/binary"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/codec"
)

// Send stores messages; see [engine.Store]. otherAccountBytes is the size of
// the account's other queues.
func (w *Window) Send(p engine.SendParams, otherAccountBytes int64) ([]engine.Sent, error) {
	if p.Limits != (engine.ByteLimits{}) {
		size := w.Bytes
		for i := range p.Messages {
			size += storedSize(&p.Messages[i].Message)
		}
		if err := p.Limits.Check(size, otherAccountBytes+size); err != nil {
			return nil, err
		}
	}
	sent := make([]engine.Sent, len(p.Messages))
	for i, n := range p.Messages {
		sent[i] = w.storeOnce(n, 0)
	}
	w.reline()
	w.tx.confirm = true
	return sent, nil
}

// Admit stores messages whose sends were acknowledged waited milliseconds ago.
// No limit applies. Deduplication uses the original send time: messages sent
// far apart must not merge because they waited together.
func (w *Window) Admit(messages []engine.NewMessage, waited []int64) {
	for i, n := range messages {
		w.storeOnce(n, waited[i])
	}
	w.reline()
}

func storedSize(m *engine.Message) int64 { return int64(len(codec.EncodeMessage(m)) + len(m.Body)) }

func (w *Window) dedupKey(m *engine.Message) Key {
	if w.Queue.DedupPerGroup {
		return DedupKey(m.Group, m.Dedup)
	}
	return DedupKey("", m.Dedup)
}

// storeOnce stores a message unless it is a duplicate.
func (w *Window) storeOnce(n engine.NewMessage, waited int64) engine.Sent {
	if !w.fifo() {
		return w.store(n)
	}
	key := w.dedupKey(&n.Message)
	if memo := w.recall(key); len(memo) > len(n.ID) {
		sequence, rest := number(memo[len(n.ID):])
		firstWaited, _ := number(rest) // zero if it is left out
		if apart := (w.Now - waited) - (w.tx.memos[key].At - firstWaited); max(apart, -apart) < MemoSpan {
			return engine.Sent{ID: engine.MessageID(memo), Sequence: uint64(sequence), Duplicate: true}
		}
	}
	sent := w.store(n)
	w.remember(key, binary.AppendUvarint(SentMemo(sent.ID, int64(sent.Sequence)), uint64(waited)))
	return sent
}

func (w *Window) store(n engine.NewMessage) engine.Sent {
	if n.ID == (engine.MessageID{}) {
		n.ID = engine.MessageID(uuid.New())
	}
	delay := w.Queue.Delay
	if n.Delay != nil && !w.fifo() {
		delay = *n.Delay
	}
	m := &Message{Sent: w.Now, Group: GroupOf(w.Queue.Kind, n.Group), Meta: codec.EncodeMessage(&n.Message), Body: n.Body}
	w.insert(m, delay)
	w.tx.totals.Sent++
	w.tx.totals.SentBytes += m.Size
	return engine.Sent{ID: n.ID, Sequence: uint64(m.ID)}
}

// content returns what the sender of a message gave.
func (w *Window) content(m *Message) engine.Message {
	w.loadContents(m)
	content, err := m.Content(w.Queue.Kind)
	Check(err)
	return content
}
