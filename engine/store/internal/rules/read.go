package rules

import (
	"errors"
	"fmt"
	"runtime/debug"

	"queues/engine"
)

// Database is what a window needs from its transaction.
type Database interface {
	// Read answers the asks in one trip, from what was committed.
	Read(asks []*Ask) error
	// Named adds another queue to the transaction and returns its settled
	// window; nil if there is no such queue.
	Named(engine.QueueName) (*Window, error)
}

// The kinds of Ask that do not read a list.
const (
	// OneMessage and OneContent have the id in From.Key.
	OneMessage = NewestList + 1 + iota
	OneContent
	OneGroup
	// OneMemo wants the newest memo that is valid at the time in From.Key.
	OneMemo
	// OneUpload locks the upload whose body is Key.
	OneUpload
	// Kinds is the number of all kinds.
	Kinds
)

// Ask is a request for rows, with its result.
type Ask struct {
	Kind  ListKind
	Epoch int64
	// Key names a group, a memo, or a list in the table delivery.
	Key Key
	// From is the first position wanted. The answer for FreshList is that for AllList.
	// NewestList goes down from From.Key to From.ID.
	From  Position
	Limit int64
	// Inline: messages up to this size come with their content.
	Inline int64

	Messages []*Message
	Groups   []Group
	Memo     Memo
	Upload   Upload

	window *Window
	list   *list
}

const (
	// maxRead bounds the rows of one ask.
	maxRead = 1000
	// inlineBytes is the size up to which content is read before a receiver has claimed it,
	// and kept after a send.
	inlineBytes = 8 << 10
)

// ErrMissing is the error of a message that lost its row while its queue was locked.
var ErrMissing = errors.New("a stored message is missing")

// failure carries an error of the database through the rules, which can do nothing about it.
type failure struct{ err error }

// Check ends the function of [Decide] with an error, unless that is nil.
func Check(err error) {
	if err != nil {
		panic(failure{err})
	}
}

// Decide runs a function that uses windows. It returns the function's error, or that of
// the first read that failed. A panic becomes an error too, since it harms only the windows.
func Decide(rules func() error) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case failure:
			err = p.err
		default:
			err = fmt.Errorf("the rules have panicked: %v\n%s", p, debug.Stack())
		}
	}()
	return rules()
}

// asks collects the reads of one round trip, for the windows of one
// transaction.
type asks []*Ask

func (as *asks) add(w *Window, a Ask) {
	a.window = w
	a.Epoch = w.Epoch
	*as = append(*as, &a)
}

// more asks for the next n rows of a list.
func (as *asks) more(w *Window, l *list, n int, inline int64) {
	limit := int64(min(n, w.readLimit()))
	if l.kind != FreshList {
		// A read for more rows than there are walks all the deleted ones behind them.
		limit = min(limit, l.Size+int64(len(w.tx.messages)+len(w.tx.groups)))
	}
	as.add(w, Ask{Kind: l.kind, Key: l.key, From: l.unread, Limit: limit, Inline: inline, list: l})
}

// first asks for what is missing of the first n entries of a list.
func (as *asks) first(w *Window, l *list, n int, inline int64) {
	if missing := n - len(l.known()); missing > 0 && !l.complete() {
		as.more(w, l, n, inline)
	}
}

func (as *asks) message(w *Window, id int64) {
	all := &w.lists[AllList]
	if w.messages[id] == nil && !all.complete() && id >= all.unread.Key && !w.tx.absent[id] {
		as.add(w, Ask{Kind: OneMessage, From: Position{Key: id}})
	}
}

func (as *asks) content(w *Window, m *Message) {
	if m.Meta == nil {
		as.add(w, Ask{Kind: OneContent, From: Position{Key: m.ID}, Inline: Never})
	}
}

func (as *asks) group(w *Window, key Key) {
	if key == (Key{}) {
		return
	}
	if g := w.groupSlot(key); !g.loaded && !g.asked {
		g.asked = true
		as.add(w, Ask{Kind: OneGroup, Key: key})
	}
}

func (as *asks) memo(w *Window, key Key) {
	if _, known := w.tx.memos[key]; !known {
		as.add(w, Ask{Kind: OneMemo, Key: key, From: Position{Key: w.Now}})
	}
}

// read sends the asks, if any, in one round trip.
func (as asks) read() {
	if len(as) == 0 {
		return
	}
	Check(as[0].window.db.Read(as))
	for _, a := range as {
		a.window.take(a)
	}
}

// take puts an answer into the window. Rows that the window has are newer than those read.
func (w *Window) take(a *Ask) {
	var last Position
	for i, m := range a.Messages {
		last = a.Kind.position(m)
		a.Messages[i] = w.adopt(m)
	}
	for _, row := range a.Groups {
		last = Position{Key: row.Turn}
		w.adoptGroup(row)
	}
	found := int64(len(a.Messages) + len(a.Groups))
	switch {
	case a.list != nil && found < a.Limit:
		a.list.unread = Position{Key: Never}
	case a.list != nil && last.compare(a.list.unread) >= 0:
		a.list.unread = last.next()
	case a.Kind == OneMemo:
		put(&w.tx.memos, a.Key, a.Memo)
	case found > 0:
	case a.Kind == OneGroup:
		w.adoptGroup(Group{Key: a.Key})
	case a.Kind == OneMessage:
		put(&w.tx.absent, a.From.Key, true)
	case a.Kind == OneContent:
		Check(ErrMissing)
	}
}

// put sets a value in a map that may be nil.
func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = make(map[K]V)
	}
	(*m)[key] = value
}

func (w *Window) adopt(row *Message) *Message {
	m := w.messages[row.ID]
	switch {
	case m == nil:
		m = row
		row.stored = row.Delivery
		w.messages[m.ID] = m
		w.allLists(m, (*list).hold)
	case m.Meta == nil:
		m.Meta = row.Meta
		m.Body = row.Body
	default:
		return m
	}
	w.contentBytes += len(m.Meta) + len(m.Body)
	return m
}

func (w *Window) readLimit() int {
	if w.MaxRead > 0 {
		return w.MaxRead
	}
	return maxRead
}

// at returns entry i of a list; false only if the list is shorter.
func (w *Window) at(l *list, i int) (entry, bool) {
	w.reach(l, i, false)
	if known := l.known(); i < len(known) {
		return known[i], true
	}
	return entry{}, false
}

// reach reads until entry i of a list or its end is known. A bounded search returns false
// when it gives up: see maxGap.
func (w *Window) reach(l *list, i int, bounded bool) bool {
	for n, counts := 4+3*i, false; i >= len(l.known()) && !l.complete(); n, counts = min(4*n, maxRead), bounded {
		if counts && w.work.searched >= maxGap {
			return false
		}
		var as asks
		as.more(w, l, n, 0)
		as.read()
		if counts {
			w.work.searched += len(as[0].Messages)
		}
	}
	return true
}

// leading returns up to n messages from the start of a list, while they pass a test.
func (w *Window) leading(l *list, n int, pass func(*Message) bool) (found []*Message) {
	for i := range n {
		e, ok := w.at(l, i)
		if !ok || !pass(e.message) {
			break
		}
		found = append(found, e.message)
	}
	return found
}

// page reads committed messages from an id on, also those that have left the window's
// queue since. It is empty at the end.
func (w *Window) page(kind ListKind, from int64, n int) []*Message {
	var as asks
	as.add(w, Ask{Kind: kind, From: Position{from, w.lists[AllList].floor()}, Limit: int64(min(n, w.readLimit()))})
	as.read()
	return as[0].Messages
}

// find returns a message; nil if it is gone or has expired.
func (w *Window) find(id int64) *Message {
	var as asks
	as.message(w, id)
	as.read()
	if m := w.messages[id]; m != nil && !m.gone && !w.expired(m) {
		return m
	}
	return nil
}

// recall returns an unexpired memo; zero for none.
func (w *Window) recall(key Key) Memo {
	var as asks
	as.memo(w, key)
	as.read()
	return w.tx.memos[key]
}

func (w *Window) remember(key Key, span int64, value []byte) {
	put(&w.tx.memos, key, Memo{Key: key, At: w.Now, Until: w.Now + span, Value: value})
	put(&w.tx.newMemos, key, true)
}
