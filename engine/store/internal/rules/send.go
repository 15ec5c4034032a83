package rules

import (
	"cmp"
	"encoding/binary"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/internal/codec"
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
	if err := w.checkUploads(p.Messages); err != nil {
		return nil, err
	}
	sent := make([]engine.Sent, len(p.Messages))
	for i := range p.Messages {
		if n := &p.Messages[i]; n.OtherDedup != "" && w.fifo() { // first: only earlier calls count
			sent[i] = w.earlier(w.dedupKey(n.Group, n.OtherDedup), 0)
		}
	}
	for i, n := range p.Messages {
		sent[i] = w.storeOnce(n, 0, sent[i])
		w.takeUpload(n.Large, sent[i].Duplicate)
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
		w.storeOnce(n, waited[i], engine.Sent{})
	}
	w.reline()
}

func storedSize(m *engine.Message) int64 { return int64(len(codec.EncodeMessage(m)) + m.BodySize()) }

func (w *Window) dedupKey(group, id string) Key {
	if w.Queue.DedupPerGroup {
		return DedupKey(group, id)
	}
	return DedupKey("", id)
}

// earlier returns the send that a message would repeat; zero for none.
func (w *Window) earlier(key Key, waited int64) (none engine.Sent) {
	memo := w.recall(key)
	if len(memo.Value) <= len(none.ID) {
		return none
	}
	sequence, rest := number(memo.Value[len(none.ID):])
	firstWaited, _ := number(rest) // zero if it is left out
	if apart := (w.Now - waited) - (memo.At - firstWaited); max(apart, -apart) >= memo.Until-memo.At {
		return none
	}
	return engine.Sent{ID: engine.MessageID(memo.Value), Sequence: uint64(sequence), Duplicate: true}
}

// storeOnce stores a message unless it is a duplicate. other is the send that its
// OtherDedup repeats.
func (w *Window) storeOnce(n engine.NewMessage, waited int64, other engine.Sent) engine.Sent {
	if !w.fifo() {
		return w.store(n)
	}
	key := w.dedupKey(n.Group, n.Dedup)
	if first := cmp.Or(w.earlier(key, waited), other); first.Duplicate {
		return first
	}
	sent := w.store(n)
	w.remember(key, Millis(w.Queue.DedupWindow()), binary.AppendUvarint(SentMemo(sent.ID, int64(sent.Sequence)), uint64(waited)))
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
	m := &Message{Sent: w.Now, Group: GroupOf(w.Queue.Kind, n.Group), Key: n.Key, Large: n.Large, Meta: codec.EncodeMessage(&n.Message), Body: n.Body}
	w.insert(m, delay)
	w.tx.totals.Sent++
	w.tx.totals.SentBytes += m.Bytes()
	return engine.Sent{ID: n.ID, Sequence: uint64(m.ID)}
}

// content returns what the sender of a message gave.
func (w *Window) content(m *Message) engine.Message {
	w.loadContents(m)
	content, err := m.Content(w.Queue.Kind)
	Check(err)
	return content
}
