package rules

import (
	"queues/engine"
	"queues/engine/internal/codec"
)

// expected is what the calls of a transaction will need.
type expected struct {
	ids           []int64
	groups, memos []Key
	// messages is how many the receives want together, and most what the largest wants.
	messages, most int
	unreadable     keys
}

// ExpectSend announces a send to [Prefetch].
func (w *Window) ExpectSend(p *engine.SendParams) {
	for i := range p.Messages {
		m := &p.Messages[i]
		if m.Group != "" {
			w.tx.expected.groups = append(w.tx.expected.groups, GroupKey(m.Group))
		}
		if w.fifo() {
			w.tx.expected.memos = append(w.tx.expected.memos, w.dedupKey(m.Group, m.Dedup))
		}
		if w.fifo() && m.OtherDedup != "" {
			w.tx.expected.memos = append(w.tx.expected.memos, w.dedupKey(m.Group, m.OtherDedup))
		}
	}
}

// ExpectReceive announces a receive to [Prefetch].
func (w *Window) ExpectReceive(p *engine.ReceiveParams) {
	if w.Queue.OnHold {
		return
	}
	e := &w.tx.expected
	e.messages = min(e.messages+p.Max, maxRead)
	e.most = max(e.most, p.Max)
	e.unreadable = p.Unreadable
	if w.fifo() && p.AttemptID != "" {
		e.memos = append(e.memos, AttemptKey(p.AttemptID))
	}
}

// ExpectRefs announces a call with references to [Prefetch].
func (w *Window) ExpectRefs(refs ...engine.Ref) {
	for _, ref := range refs {
		if r, ok := codec.DecodeRef(ref); ok && r.Epoch == w.Epoch {
			w.tx.expected.ids = append(w.tx.expected.ids, r.Message)
		}
	}
}

// Prefetch reads what the announced calls will probably need, for all windows together.
// With guess it makes no trip for memos alone. It assumes that there are none, and the write
// must check that: see [Changes].Assumed.
func Prefetch(windows []*Window, guess bool) {
	for range 2 { // the first answers name the groups that matter
		var as asks
		for _, w := range windows {
			w.askNamed(&as)
			w.askOffered(&as)
		}
		guess = guess && len(as) == 0
		for _, w := range windows {
			w.askMemos(&as, guess)
		}
		if len(as) == 0 {
			return
		}
		as.read()
	}
}

func (w *Window) askMemos(as *asks, guess bool) {
	for _, key := range w.tx.expected.memos {
		if guess {
			put(&w.tx.memos, key, Memo{})
			w.tx.assumed = append(w.tx.assumed, key)
		}
		as.memo(w, key)
	}
	w.tx.expected.memos = nil
}

func (w *Window) askNamed(as *asks) {
	if due := &w.lists[DueList]; due.floor() <= w.Now && len(due.known()) == 0 {
		as.first(w, due, 8, 0)
	}
	for _, id := range w.tx.expected.ids {
		as.message(w, id)
		if m := w.messages[id]; m != nil {
			as.group(w, m.Group)
		}
	}
	for _, key := range w.tx.expected.groups {
		as.group(w, key)
	}
}

// askOffered asks for the messages that the receives will get.
func (w *Window) askOffered(as *asks) {
	want := w.tx.expected.messages
	if want == 0 {
		return
	}
	ahead := want
	if w.Lasting() {
		ahead = max(want, min(8*want, 256))
	}
	for _, kind := range [...]ListKind{FreshList, ReadyList, LateList, LineList} {
		l := &w.lists[kind]
		if len(l.known()) < want && (kind != LateList || w.Count[Fresh]+w.Count[Ready] < int64(want)) {
			as.first(w, l, ahead, inlineBytes)
		}
	}
	for _, s := range w.shelves {
		if len(s.known()) < want && !w.tx.expected.unreadable.has(s.Key) {
			as.first(w, &s.list, ahead, inlineBytes)
		}
	}
	before := len(*as)
	w.askRuns(as, want)
	if len(*as) > before && ahead > want {
		*as = (*as)[:before]
		w.askRuns(as, ahead)
	}
}

// askRuns asks for want messages of the first groups in line.
func (w *Window) askRuns(as *asks, want int) {
	line := w.lists[LineList].known()
	each := w.tx.expected.most
	if !w.fifo() {
		// The groups share the receives, and each must know its next message afterwards.
		each = want/max(len(line), 1) + 2
	}
	for _, e := range line {
		if want <= 0 {
			return
		}
		as.first(w, &e.group.run, each, inlineBytes)
		want--
		if w.fifo() {
			want -= min(each, int(e.group.Members.Size)) - 1
		}
	}
}

// loadGroups reads the groups of messages that are about to change, in one trip.
func (w *Window) loadGroups(messages []*Message) {
	var as asks
	for _, m := range messages {
		as.group(w, m.Group)
	}
	as.read()
}

// loadRuns also reads the start of each of these groups, on a FIFO queue.
func (w *Window) loadRuns(messages []*Message) {
	w.loadGroups(messages)
	if !w.fifo() {
		return
	}
	count := make(map[Key]int)
	for _, m := range messages {
		count[m.Group]++
	}
	var as asks
	for key, n := range count {
		as.first(w, &w.group(key).run, n+1, 0)
	}
	as.read()
}

// loadContents reads the contents of messages in one trip.
func (w *Window) loadContents(messages ...*Message) {
	var as asks
	for _, m := range messages {
		as.content(w, m)
	}
	as.read()
}
