package rules

import (
	"cmp"
	"slices"
	"time"

	"queues/engine"
)

const (
	// maxScanIDs limits the messages that a view scans if it needs only their IDs.
	maxScanIDs = 150_000
	// maxScanTotal limits the messages that a peek reads across all partitions.
	maxScanTotal = 4 * maxScan
	// maxGroupsExamined limits the groups that BlockedGroups examines.
	maxGroupsExamined = 100
)

// idOf converts a caller's sequence number to an ID, clamping it to the valid range.
func idOf(sequence uint64) ID { return ID(min(sequence, Never-1)) }

// Views are the partitions of one queue in one snapshot.
type Views []View

// At returns the view of a partition. For an index out of range it returns partition 0, where the caller's
// lookup finds nothing.
func (vs Views) At(index int) View {
	if index < 0 || index >= len(vs) {
		return vs[0]
	}
	return vs[index]
}

// candidate is a message that a peek examines. message is nil if no message has the ID.
type candidate struct {
	id      ID
	message *Message
}

// Peek returns one page of the messages of all partitions; see [engine.Store].
func (vs Views) Peek(params engine.PeekParams) (res engine.PeekResult) {
	rows := min(maxScan, maxScanTotal/len(vs))
	if params.State == engine.AnyState && len(params.Sequences) == 0 {
		rows = min(rows, max(params.Limit, 1))
	}
	candidates := vs.candidates(params, rows+1) // the extra row shows whether there is another page

	found := make([][]*Message, len(vs))
	count := 0
	var bytes int64
	for _, c := range candidates[:min(rows, len(candidates))] {
		res.Scanned++
		v := vs.At(PartitionOf(uint64(c.id)))
		if !v.isLive(c.message) || !params.Arrival.Contains(c.message.Arrived.UTC()) {
			continue
		}

		state, _ := v.state(c.message)
		if params.State != engine.AnyState && params.State != state {
			continue
		}

		index := v.q.Number.Index()
		found[index] = append(found[index], c.message)
		count++
		bytes += c.message.Size
		if bytes >= engine.MaxPeekBytes || count >= params.Limit {
			break
		}
	}

	if res.Scanned < len(candidates) {
		res.Next = uint64(candidates[res.Scanned-1].id)
	}

	for i, v := range vs {
		res.Messages = append(res.Messages, v.describe(found[i], params.BodyBytes)...)
	}
	sortForPeek(res.Messages, params.Newest, func(m engine.Peeked) ID { return ID(m.Sequence) })
	return res
}

func sortForPeek[T any](items []T, newest bool, id func(T) ID) {
	slices.SortFunc(items, func(a, b T) int { return cmp.Compare(id(a), id(b)) })
	if newest {
		slices.Reverse(items)
	}
}

// candidates returns up to limit messages from each partition for a peek to examine, merged in the
// requested order.
func (vs Views) candidates(p engine.PeekParams, limit int) (all []candidate) {
	for _, v := range vs {
		partitionParams := p
		isElsewhere := func(sequence uint64) bool { return vs.At(PartitionOf(sequence)).q != v.q }
		partitionParams.Sequences = slices.DeleteFunc(slices.Clone(p.Sequences), isElsewhere)
		if len(partitionParams.Sequences) == 0 && len(p.Sequences) > 0 {
			continue
		}

		ids, messages := v.candidates(partitionParams, limit)
		for i, id := range ids {
			all = append(all, candidate{id: id, message: messages[i]})
		}
	}

	sortForPeek(all, p.Newest, func(c candidate) ID { return c.id })
	return all
}

// candidates returns up to limit IDs for a peek to examine, in the requested order, and the corresponding
// messages. A message is nil if it does not exist.
func (v View) candidates(params engine.PeekParams, limit int) (ids []ID, messages []*Message) {
	state := &v.q.State
	all := state.Lists[AllList]
	first := ID(all.Floor)
	last := state.LastID
	if !params.Newest {
		first = max(first, idOf(params.After)+1)
	} else if params.After > 0 {
		last = idOf(params.After) - 1
	}

	hidden := state.Lists[DueList]
	onlyDelayed := params.State == engine.StateDelayed && !state.redelaying()
	onlyHidden := params.State == engine.StateInFlight || onlyDelayed
	switch {
	case len(params.Sequences) > 0:
		for _, sequence := range params.Sequences {
			ids = append(ids, idOf(sequence))
		}
	case onlyHidden && hidden.Size <= maxScanIDs:
		// The due list finds the hidden messages without scanning a large backlog.
		ids = v.list(Query{Kind: DueIDs, From: SortKey{Key: hidden.Floor}}, hidden, maxScanIDs).IDs
	case params.Newest:
		if at := params.Arrival.Before; !at.IsZero() {
			last = v.firstArrivalFrom(at, first, last+1) - 1
		}
		return within(params.Arrival, v.list(Query{Kind: NewestList, From: SortKey{Key: int64(last), ID: first}}, all, limit).Messages)
	default:
		if at := params.Arrival.From; !at.IsZero() {
			first = v.firstArrivalFrom(at, first, last+1)
		}
		return within(params.Arrival, v.list(Query{Kind: AllList, From: SortKey{Key: int64(first)}}, all, limit).Messages)
	}

	ids = slices.DeleteFunc(ids, func(id ID) bool { return id < first || id > last })
	sortForPeek(ids, params.Newest, func(id ID) ID { return id })
	ids = slices.Compact(ids)
	ids = ids[:min(limit, len(ids))]
	return ids, v.byIDs(ids)
}

// firstArrivalFrom returns an ID from low to high that separates the messages that arrived before at from the others. It
// uses binary search, because a partition's messages arrive in the order of their IDs. It tries low first, which is the
// answer for every page but the first.
func (v View) firstArrivalFrom(at time.Time, low, high ID) ID {
	for probe := low; low < high; probe = low + (high-low)/2 {
		next := v.list(Query{Kind: AllList, From: SortKey{Key: int64(probe)}}, v.q.State.Lists[AllList], 1).Messages
		if len(next) > 0 && next[0].Arrived.UTC().Before(at) {
			low = next[0].ID + 1
		} else {
			high = probe
		}
	}
	return min(low, high)
}

// within returns the messages of a page that arrived in a range, and their IDs. The page must start in the range or beyond it.
func within(arrival engine.TimeRange, messages []*Message) ([]ID, []*Message) {
	messages = slices.DeleteFunc(messages, func(m *Message) bool { return !arrival.Contains(m.Arrived.UTC()) })
	ids := make([]ID, len(messages))
	for i, m := range messages {
		ids[i] = m.ID
	}
	return ids, messages
}

// Standing reports what delays a message's next receive; see [engine.Store].
func (v View) Standing(sequence uint64) (engine.DeliveryStatus, error) {
	m := v.byIDs([]ID{idOf(sequence)})[0]
	if !v.isLive(m) {
		return engine.DeliveryStatus{}, reject(engine.MessageGone, "the message is gone")
	}

	isLate := func(m *Message) bool { return VisiblePlace(v.q.Kind, m.Receives) == Late }
	// Count backwards from the message, because the front of a busy queue is in flight.
	_, before := v.candidates(engine.PeekParams{Newest: true, After: sequence}, maxScan)
	ahead := 0
	for _, other := range v.live(before) {
		if v.isVisible(other) && !isLate(other) {
			ahead++
		}
	}
	status := engine.DeliveryStatus{Late: isLate(m), Ahead: min(ahead, engine.MaxCounted), More: ahead > engine.MaxCounted}

	switch {
	case v.q.fifo():
		members := v.members(m.Group)
		i := slices.IndexFunc(members, func(member *Message) bool { return !v.isVisible(member) })
		if i >= 0 && members[i].ID < m.ID {
			status.WaitsFor = uint64(members[i].ID)
		}
	case m.Group != Key{}:
		group := v.group(m.Group)
		status.Noisy = v.q.State.isNoisy(&group) || v.q.State.floods(&group)
	}

	return status, nil
}

// BlockedGroups returns up to limit FIFO groups whose first message has been received repeatedly while
// other messages wait behind it; see [engine.Store].
func (v View) BlockedGroups(limit int) (blocked []engine.BlockedGroup) {
	if !v.q.fifo() {
		return nil
	}

	deliveries := v.q.State.Lists[AllList]
	deliveries.Size -= v.q.State.Count[Fresh]
	retried := v.list(Query{Kind: RetriedIDs, From: SortKey{Key: deliveries.Floor}}, deliveries, maxScanIDs).IDs
	retried = retried[:min(len(retried), maxScan)]

	seen := make(map[Key]bool)
	for _, m := range v.live(v.byIDs(retried)) {
		if len(seen) == maxGroupsExamined || len(blocked) >= limit {
			break
		}
		if seen[m.Group] {
			continue
		}
		seen[m.Group] = true

		members := v.members(m.Group)
		if len(members) < 2 || members[0].ID != m.ID {
			continue
		}

		head := v.describe([]*Message{m}, 0)[0]
		blocked = append(blocked, engine.BlockedGroup{
			Group:    head.Group,
			Head:     head.Sequence,
			Receives: head.ReceivesHere,
			Behind:   len(members) - 1,
			Since:    members[1].Arrived.UTC(),
		})
	}

	return blocked
}
