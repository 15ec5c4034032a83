package triage

import (
	"cmp"
	"context"
	"errors"
	"maps"

	"queues/engine"
	"queues/engine/triage/payload"
	"queues/engine/triage/search"
)

// These bounds keep a task within [engine.MaxRecordBytes].
const (
	maxRequestBytes  = 64 << 10
	maxTargets       = 200
	maxBlockedGroups = 2000
)

// batchBytes limits the size of a batch, so that its commit does not delay other requests.
const batchBytes = 4 << 20

// Progress is the position of an oldest-first scan of a queue.
type Progress struct {
	// After is the last sequence number examined, Until the last to examine.
	After uint64 `json:"after"`
	Until uint64 `json:"until"`
	// LeftOut counts the selected messages that remain in the queue, by reason.
	LeftOut map[Reason]int64 `json:"left_out"`
	// BlockedGroups has the hashes of the FIFO groups in which a selected message or a dead letter stays. Later
	// messages in those groups are left out, to preserve order. Once the map is full, that applies to
	// every group.
	BlockedGroups map[uint64]bool `json:"blocked_groups"`
}

func newProgress(until uint64) Progress {
	return Progress{Until: until, LeftOut: map[Reason]int64{}, BlockedGroups: map[uint64]bool{}}
}

// Complete reports whether the scan of the queue has examined every message up to the sequence number
// p.Until.
func (p *Progress) Complete() bool { return p.After >= p.Until }

func (p Progress) clone() Progress {
	p.LeftOut = maps.Clone(p.LeftOut)
	p.BlockedGroups = maps.Clone(p.BlockedGroups)
	return p
}

// leaveOut counts a message as excluded from a redrive or delete for the given reason. Unless the message
// no longer exists, it also blocks the rest of the message's FIFO group, for up to maxBlockedGroups
// groups.
func (p *Progress) leaveOut(it item, why Reason) {
	p.LeftOut[why]++
	if why != Gone {
		p.block(it.group)
	}
}

// item is a selected message and the edit to apply to it.
type item struct {
	engine.Edit
	id     engine.MessageID
	target engine.Grant
	// bytes is the message size. inChunks is the part stored in chunks, which a commit does not rewrite.
	bytes    int
	inChunks int
	// storedBytes is what the message counts toward the storage limits, after any edit.
	storedBytes int64
	change      payload.Change
	// group is the hash of its group if its order must be kept, else zero.
	group uint64
	state engine.State
	// reorders is true if the move can change the order of the group.
	reorders bool
	// returns is true if a FIFO dead letter goes back to its source, from where it can arrive again. A trial does not
	// set it, because a trial has its own check.
	returns bool
}

// selector applies a request to each message, and decides whether to delete it, move it or leave it out.
type selector struct {
	Request
	search *search.Searcher
	// read and edit are the caller's grants on the source queue.
	read engine.Grant
	edit engine.Grant
	// sender becomes the sender of a changed body, which the original sender did not write.
	sender string
	// open opens a queue to send to it.
	open    func(engine.QueueName) (engine.Grant, error)
	targets map[engine.QueueName]engine.Grant
	order   orderCheck
	// onlyCounts is true if the next items will not be committed.
	onlyCounts bool
}

// step runs one search step from p and advances p. It calls take for each message to redrive or delete,
// until take returns false. want is the expected number of messages, or zero for all.
func (s *selector) step(ctx context.Context, p *Progress, want int, take func(item) bool) (search.Progress, error) {
	q := search.Query{Filter: s.Filter, After: p.After, Until: p.Until, Want: want}
	if len(s.Set) > 0 {
		q.BodyBytes = engine.WholeBody
	}

	var failed error
	visit := s.watchOthers(&q, p, func(m *engine.Peeked) bool {
		it, why, err := s.classify(m, p.BlockedGroups)
		if err != nil {
			failed = err
			return false
		}
		if why != "" {
			p.leaveOut(it, why)
			return true
		}
		return take(it)
	})

	done, err := s.search.Step(ctx, s.read, q, visit)
	if err != nil {
		return search.Progress{}, err
	}
	if failed != nil {
		return search.Progress{}, failed
	}

	p.After = cmp.Or(done.Next, p.Until)
	return done, nil
}

// classify returns the edit to apply to a message, or the reason why the message is left out.
func (s *selector) classify(m *engine.Peeked, blocked map[uint64]bool) (it item, why Reason, err error) {
	it = item{
		Edit:        engine.Edit{Sequence: m.Sequence, Op: engine.EditRemove},
		id:          m.ID,
		bytes:       m.Bytes,
		storedBytes: m.StoredBytes,
		state:       m.State,
	}
	if m.Large != nil {
		it.inChunks = int(m.Large.Bytes)
	}
	if s.hasOrder() {
		it.group = groupOf(m)
	}

	if m.State == engine.StateInFlight && !s.InFlight {
		return it, InFlight, nil
	}
	if s.Kind == Delete {
		return it, "", nil
	}
	if m.State == engine.StateDelayed && !s.InFlight {
		return it, Delayed, nil
	}

	to := s.To
	if to.Name == "" {
		to = m.Source
	}

	it.target, why, err = s.target(to)
	if err != nil {
		return item{}, "", err
	}
	if why != "" {
		return it, why, nil
	}

	it.Op = engine.EditMove
	it.Target = it.target.ID
	why = s.change(&it, m)
	if why != "" {
		return it, why, nil
	}

	// An edited message is a new message. An unchanged message moves as in a move task, because it may be a
	// topic's copy that already exceeded the limit of the queue that it returns to.
	editIsTooLarge := it.Content != nil && it.target.CheckSize(&it.Content.Message) != nil
	switch {
	case editIsTooLarge, !it.target.AcceptsMovedBody(m.Large):
		why = TooLarge
	case it.Content != nil && len(it.Content.Body) > engine.ChunkBytes:
		why = LargeBody
	case s.Reorder:
		it.reorders = s.orderConflict(m, it.group, blocked) != ""
	default:
		why = s.orderConflict(m, it.group, blocked)
	}

	it.reorders = it.reorders || s.reordersAnyway(m, it)
	it.returns = s.hasOrder() && to == m.Source && !s.TryFirst
	return it, why, nil
}

// change applies the request's assignments, if any, to the item. It returns a reason if the body cannot be
// edited.
func (s *selector) change(it *item, m *engine.Peeked) Reason {
	if len(s.Set) == 0 {
		return ""
	}
	if m.ReadError != nil {
		return Unreadable
	}
	if m.Large != nil {
		return LargeBody
	}

	change, err := s.editBody(m, it.target)
	switch {
	case errors.Is(err, payload.ErrNotJSON):
		return NotJSON
	case errors.Is(err, payload.ErrTooLarge):
		return LargeBody
	case errors.Is(err, payload.ErrEncoding):
		return Encoding
	case errors.Is(err, payload.ErrNotNumber):
		return NotNumber
	case errors.Is(err, payload.ErrOtherType):
		return OtherType
	case errors.Is(err, payload.ErrEnvelope):
		return Envelope
	case errors.Is(err, payload.ErrInBoth):
		return InBoth
	case err != nil:
		return NoField
	case change.Body != m.Body:
		it.change = change
		it.Content = &engine.NewMessage{Message: m.Message}
		it.Content.Body = change.Body
		it.Content.Sender = s.sender
		it.bytes = it.Content.Size()
		it.storedBytes += int64(it.bytes - m.Bytes)
	}
	return ""
}

var errNotPinned = errors.New("the queue is not among the task's targets")

// target returns a cached or new grant to send to the named queue, or the reason why messages cannot be
// sent to it.
func (s *selector) target(name engine.QueueName) (engine.Grant, Reason, error) {
	g, known := s.targets[name]
	switch {
	case known:
		return g, "", nil
	case name.Name == "":
		return g, NoSource, nil
	case len(s.targets) >= maxTargets:
		return g, TooManyQueues, nil
	}

	g, err := s.open(name)
	switch {
	case errors.Is(err, errNotPinned):
		return g, NotOpen, nil
	case engine.HasCode(err, engine.AccessDenied):
		return g, NotAllowed, nil
	case engine.HasCode(err, engine.QueueNotFound), err == nil && g.Kind != s.read.Kind:
		return g, SourceGone, nil
	case err == nil:
		s.targets[name] = g
	}
	return g, "", err
}

// batch is the messages of one commit.
type batch struct {
	items []item
	bytes int
}

// add appends an item to the batch. The size includes the old and new field values, which the item keeps
// in memory.
func (b *batch) add(it item) {
	b.items = append(b.items, it)
	b.bytes += it.bytes - it.inChunks + len(it.change.Before) + len(it.change.After)
}

func (b *batch) full() bool { return len(b.items) >= engine.MaxEdits || b.bytes >= batchBytes }

// commit applies a batch's edits in one transaction, together with p.Record if it is set.
func (s *selector) commit(ctx context.Context, b batch, p engine.EditParams) (engine.EditResult, error) {
	p.InFlight = s.InFlight
	var targets []engine.Grant
	for _, it := range b.items {
		p.Edits = append(p.Edits, it.Edit)
		targets = append(targets, it.target)
	}
	return s.edit.EditAndUnblock(ctx, p, targets...)
}

// rejectionReason converts the store's error for an edit to a Reason. Edits fail if the message or target
// changed after selection.
func rejectionReason(err error) Reason {
	switch engine.ErrorCode(err) {
	case engine.MessageGone:
		return Gone
	case engine.MessageInFlight:
		return InFlight
	default:
		return SourceGone
	}
}
