package engine

import (
	"context"
	"slices"

	"github.com/google/uuid"
)

// MaxEdits bounds the messages of one call to Edit.
const MaxEdits = 100

// EditOp is what an [Edit] does to its message.
type EditOp uint8

// The operations.
const (
	// EditRemove deletes the message.
	EditRemove EditOp = iota + 1
	// EditRelease ends the flight of a message, as a visibility timeout of zero does.
	EditRelease
	// EditMove makes it a new message of the target, as a move task does.
	EditMove
	// EditDeadLetter makes it a dead letter of the target, as a redrive does.
	EditDeadLetter
)

// Edit is what to do with one message.
type Edit struct {
	Sequence uint64
	Op       EditOp
	// Target is where EditMove and EditDeadLetter put the message. It may be the
	// message's own queue.
	Target QueueID
	// Content replaces the whole message in an EditMove, also its group, sender and
	// delay; nil keeps it. The engine sets its ID and Dedup.
	Content *NewMessage
}

// EditParams change chosen messages of one queue.
type EditParams struct {
	Queue QueueID
	// Edits happen in their order. At most [MaxEdits].
	Edits []Edit
	// InFlight also removes and moves messages that are in flight.
	InFlight bool
	// Record, unless nil, returns a record to store in the same commit, as PutRecord
	// would. Its argument has the Err of each edit; Sent is not known yet. It must be
	// quick, must not call the store, and may run more than once.
	Record func([]Edited) Record
}

// Edited is what became of one [Edit].
type Edited struct {
	// Err is nil if it was done; else see Edit in [Store].
	Err error
	// Sent is what a message that moved is in its target.
	Sent
}

// EditResult has one entry for each edit.
type EditResult struct {
	Edits []Edited
	// Record is the stored record with its new version, if there was one.
	Record Record
}

// Edit removes, releases and moves messages in one commit; see [Store]. Every queue
// that an edit names as its target must be among targets, opened for ActionSend.
// Content that its target does not take fails the call, as in [Grant.Send]. The
// engine sets Queue.
func (g Grant) Edit(ctx context.Context, p EditParams, targets ...Grant) (EditResult, error) {
	if err := g.permits(ActionEdit); err != nil {
		return EditResult{}, err
	}
	if len(p.Edits) > MaxEdits {
		return EditResult{}, &Error{Code: Internal, Text: "an edit names too many messages"}
	}
	p.Queue, p.Edits = g.ID, slices.Clone(p.Edits)
	for i := range p.Edits {
		if err := p.Edits[i].admit(targets); err != nil {
			return EditResult{}, err
		}
	}
	return g.engine.store.(peeker).Edit(ctx, p)
}

// admit checks an edit against its target, and gives new content its ids.
func (e *Edit) admit(targets []Grant) error {
	if e.Op < EditRemove || e.Op > EditDeadLetter || e.Content != nil && e.Op != EditMove {
		return &Error{Code: Internal, Text: "an edit has no operation, or content that its operation does not take"}
	}
	if e.Op == EditRemove || e.Op == EditRelease {
		return nil
	}
	i := slices.IndexFunc(targets, func(t Grant) bool { return t.action == ActionSend && t.ID == e.Target })
	if i < 0 {
		return &Error{Code: Internal, Text: "the target of an edit was not opened to send"}
	}
	if e.Content == nil {
		return nil
	}
	id, err := uuid.NewRandom()
	if err != nil {
		return &Error{Code: Internal, Text: "no random bytes for a message id", Err: err}
	}
	m := *e.Content
	m.ID, m.Dedup, e.Content = MessageID(id), "", &m
	if targets[i].Kind == FIFO {
		// An id that was used before would drop the message as a duplicate.
		m.Dedup = id.String()
	}
	return targets[i].admit(&m)
}
