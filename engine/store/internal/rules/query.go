package rules

// Reader runs queries against committed data.
type Reader interface {
	// Read fills in the results of all queries, in one round trip.
	Read([]*Query) error
}

// QueryKind says which rows a [Query] wants. The database has an index for each kind.
type QueryKind uint8

// These kinds are ordered lists. A query returns up to Limit rows in the list's order, beginning at From.
const (
	// AllList has all messages, by ID.
	AllList QueryKind = iota
	// AgedList has the messages whose send time is before their arrival in this queue, by send time and
	// ID. These are the dead letters in a standard queue.
	AgedList
	// DueList has the hidden messages, by due time and ID.
	DueList
	// FreshList has the [Fresh] messages of a standard queue. Drivers run the same query as for AllList.
	FreshList
	// ReadyList and LateList have the messages whose [Message.ListKey] is Key, by ID.
	ReadyList
	LateList
	// ReadyGroupList is the ready-group list: the groups that have a receivable message, by position.
	ReadyGroupList
	// GroupList has the messages of the group Key of a FIFO queue, by ID.
	GroupList
	// FairList has the [Ready] messages of the group Key of a standard queue, by ID.
	FairList
	// NewestList has the messages from the ID From.Key down to the ID From.ID.
	NewestList

	// queueLists is the number of the lists whose extents are in the state.
	queueLists = GroupList
)

// These kinds read a single row, or only IDs.
const (
	// OneMessage is the message whose ID is From.Key.
	OneMessage = NewestList + 1 + iota
	// BodyPrefix is OneMessage with its Meta and at least the first Limit bytes of its Body. A compressed Body
	// must be complete, unless Limit is zero.
	BodyPrefix
	// OneGroup is the group Key.
	OneGroup
	// OneDedupEntry is the newest deduplication entry for Key that is valid at the time From.Key.
	OneDedupEntry
	// OneUpload is the upload of the body Key. The query locks it.
	OneUpload
	// DueIDs is DueList, but only the IDs.
	DueIDs
	// RetriedIDs looks at Limit delivery rows by ID, beginning at From.Key. It returns the IDs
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
	// ContentUpTo is the maximum Size, in bytes, of the messages whose content is read too.
	ContentUpTo int64

	Messages   []*Message
	Groups     []Group
	IDs        []ID
	DedupEntry DedupEntry
	Upload     Upload
	// Taken is set by OneUpload if the body has chunks but no upload row, which means that a message owns
	// it.
	Taken bool

	// set is the working set that receives the result. list is the list that the result extends, or nil.
	set  *workingSet
	list *list
}

const (
	// maxRead bounds the rows of one query of a transaction.
	maxRead = 1000
	// smallBytes is the size up to which a transaction reads and keeps content for receives.
	smallBytes = 8 << 10
)

func messageQuery(id ID, contentUpTo int64) Query {
	return Query{Kind: OneMessage, From: SortKey{Key: int64(id)}, ContentUpTo: contentUpTo}
}

// queries collects reads for a single round trip, across the queues of a transaction. Its methods add no
// query for rows that are already in memory.
type queries []*Query

func (qs *queries) add(w *workingSet, q Query) *Query {
	q.set = w
	q.Epoch = w.state.Epoch
	*qs = append(*qs, &q)
	return &q
}

// next adds a query for the next n unread rows of a list.
func (qs *queries) next(w *workingSet, l *list, n int, contentUpTo int64) *Query {
	limit := w.tx.Limits.rows(n)
	switch {
	case l.unconfirmed:
		limit = w.tx.Limits.rows(n + 1) // a short result confirms the end of the list without another query
	case l.kind != FreshList:
		// Requesting more rows than exist would make the database scan all the deleted rows that follow.
		limit = min(limit, l.Size+int64(len(w.changedMessages)+len(w.changedGroups)))
	}
	return qs.add(w, Query{
		Kind:        l.kind,
		Key:         l.key,
		From:        l.unread,
		Limit:       limit,
		ContentUpTo: contentUpTo,
		list:        l,
	})
}

// first adds a query for more rows of a list, unless its first n entries are already loaded.
func (qs *queries) first(w *workingSet, l *list, n int, contentUpTo int64) {
	if len(l.loadedPrefix()) < n && !l.complete() {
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

func (qs *queries) dedupEntry(w *workingSet, key Key) {
	if _, known := w.dedup.known[key]; !known {
		qs.add(w, Query{Kind: OneDedupEntry, Key: key, From: SortKey{Key: int64(w.now)}})
	}
}

// read runs the queries, if there are any, and stores the results in their working sets.
func (qs queries) read() {
	if len(qs) == 0 {
		return
	}
	Abort(qs[0].set.tx.Reader.Read(qs))
	for _, q := range qs {
		q.set.storeResult(q)
	}
}
