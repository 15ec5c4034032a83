package rules

import "errors"

// Reader answers queries from what was committed.
type Reader interface {
	// Read fills in the results of all queries, in one round trip.
	Read([]*Query) error
}

// QueryKind says which rows a [Query] wants. The database has an index for each kind.
type QueryKind uint8

// The lists. A query returns up to Limit rows in the list's order, beginning at From.
const (
	// AllList has all messages, by id.
	AllList QueryKind = iota
	// AgedList has the messages that were sent before they arrived, by send time and id.
	AgedList
	// DueList has the hidden messages, by due time and id.
	DueList
	// FreshList has the fresh messages of a standard queue. Its answer is that of AllList.
	FreshList
	// ReadyList and LateList have the messages whose [Message.ListKey] is Key, by id.
	ReadyList
	LateList
	// LineList has the groups that a receive can take from, by position.
	LineList
	// GroupList has the messages of the group Key of a FIFO queue, by id.
	GroupList
	// FairList is ReadyList for the group Key of a standard queue.
	FairList
	// NewestList has the messages from the id From.Key down to the id From.ID.
	NewestList

	// queueLists is the number of the lists whose extents are in the state.
	queueLists = GroupList
)

// The other kinds.
const (
	// OneMessage is the message whose id is From.Key.
	OneMessage = NewestList + 1 + iota
	// BodyPrefix is OneMessage with its Meta and the first Limit bytes of its Body.
	BodyPrefix
	// OneGroup is the group Key.
	OneGroup
	// OneMemo is the newest memo of Key that is valid at the time From.Key.
	OneMemo
	// OneUpload is the upload of the body Key. The query locks it.
	OneUpload
	// DueIDs is DueList, but only the ids.
	DueIDs
	// RetriedIDs looks at Limit delivery rows by id, beginning at From.Key. It returns the ids
	// of those with two receives or more.
	RetriedIDs
	// QueryKinds is the number of all kinds.
	QueryKinds
)

func (k QueryKind) listKey() Key { return Key{15: byte(k)} }

// Query is a request for rows of one epoch, with its result.
type Query struct {
	Kind  QueryKind
	Epoch Epoch
	Key   Key
	From  SortKey
	Limit int64
	// ContentUpTo: messages of up to this Size come with their content.
	ContentUpTo int64

	Messages []*Message
	Groups   []Group
	IDs      []ID
	Memo     Memo
	Upload   Upload
	// Taken is true for OneUpload if the body has chunks but is no upload: a message has it.
	Taken bool

	// The answer goes into set, and continues list unless that is nil.
	set  *workingSet
	list *list
}

const (
	// maxRead bounds the rows of one query of a transaction.
	maxRead = 1000
	// smallBytes is the size up to which a transaction reads and keeps content for receives.
	smallBytes = 8 << 10
)

// ErrMissing is the error of a message that lost its row while its queue was locked.
var ErrMissing = errors.New("a stored message is missing")

func messageQuery(id ID, contentUpTo int64) Query {
	return Query{Kind: OneMessage, From: SortKey{Key: int64(id)}, ContentUpTo: contentUpTo}
}

// queries collects the reads of one round trip, for the queues of one transaction. Its
// methods leave out what a working set has already.
type queries []*Query

func (qs *queries) add(w *workingSet, q Query) *Query {
	q.set = w
	q.Epoch = w.state.Epoch
	*qs = append(*qs, &q)
	return &q
}

// next asks for the next n rows of a list.
func (qs *queries) next(w *workingSet, l *list, n int, contentUpTo int64) *Query {
	limit := w.tx.Limits.rows(n)
	if l.kind != FreshList {
		// A read for more rows than there are walks all the deleted ones behind them.
		limit = min(limit, l.Size+int64(len(w.changedMessages)+len(w.changedGroups)))
	}
	return qs.add(w, Query{Kind: l.kind, Key: l.key, From: l.unread, Limit: limit, ContentUpTo: contentUpTo, list: l})
}

// first asks for the first n entries of a list.
func (qs *queries) first(w *workingSet, l *list, n int, contentUpTo int64) {
	if len(l.known()) < n && !l.complete() {
		qs.next(w, l, n, contentUpTo)
	}
}

func (qs *queries) message(w *workingSet, id ID) {
	all := &w.lists[AllList]
	mayBeUnread := !all.complete() && int64(id) >= all.unread.Key
	if mayBeUnread && w.messages[id] == nil && !w.absent[id] {
		qs.add(w, messageQuery(id, 0))
	}
}

func (qs *queries) content(w *workingSet, m *Message) {
	if m.Meta == nil {
		qs.add(w, messageQuery(m.ID, Never))
	}
}

func (qs *queries) group(w *workingSet, key Key) {
	if key == (Key{}) {
		return
	}
	if g := w.groupSlot(key); !g.loaded && !g.queried {
		g.queried = true
		qs.add(w, Query{Kind: OneGroup, Key: key})
	}
}

func (qs *queries) memo(w *workingSet, key Key) {
	if _, known := w.memos.known[key]; !known {
		qs.add(w, Query{Kind: OneMemo, Key: key, From: SortKey{Key: int64(w.now)}})
	}
}

// read runs the queries, if there are any, and puts the answers into their working sets.
func (qs queries) read() {
	if len(qs) == 0 {
		return
	}
	Abort(qs[0].set.tx.Reader.Read(qs))
	for _, q := range qs {
		q.set.take(q)
	}
}
