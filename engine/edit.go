package engine

import (
	"context"
	"slices"
)

// MaxEdits is the maximum number of edits in one call to [Grant.Edit].
const MaxEdits = 100

// EditOp is what an [Edit] does to its message.
type EditOp uint8

// The operations.
const (
	// EditRemove deletes the message.
	EditRemove EditOp = iota + 1
	// EditRelease makes an in-flight message visible, as a visibility timeout of
	// zero does.
	EditRelease
	// EditMove moves the message to the target queue as a new message, as a move task does.
	EditMove
	// EditDeadLetter moves the message to the target queue as a dead letter, as a redrive policy does.
	EditDeadLetter
	// EditSetError sets only the message's last error. The message may be in any state.
	EditSetError
)

// MaxErrorBytes is the maximum length of a message's last error.
const MaxErrorBytes = 1 << 10

// Edit is an operation on one message, which is identified by its sequence number.
type Edit struct {
	Sequence uint64
	Op       EditOp
	// UndoesReceive makes an EditRelease give the message its receive back, as [Store].Release does. In a FIFO
	// queue, the message may already be visible again.
	UndoesReceive bool
	// Target is where EditMove and EditDeadLetter put the message. For EditMove it
	// may be the message's own queue.
	Target QueueID
	// Content, if not nil, replaces the whole message in an EditMove, including its group, sender and
	// delay. The store sets its ID and Dedup.
	Content *NewMessage
	// LastError, if not empty, becomes [Peeked].LastError in an EditSetError or in an EditMove without
	// Content. Below the encryption layer it may be ciphertext, which is slightly longer.
	LastError string
}

// EditParams describe a batch of edits to the messages of one queue.
type EditParams struct {
	Queue QueueID
	// Edits holds at most [MaxEdits] edits, which are applied in order. Moves block other writes, so limit
	// the moved messages to a few megabytes per call.
	Edits []Edit
	// InFlight allows removing and moving messages that are in flight.
	InFlight bool
	// AccountLimit is the [ByteLimits].Account that applies if new Content makes a message larger.
	AccountLimit int64
	// Record, if not nil, is stored in the same commit, following the rules of PutRecord.
	Record *Record
	// RecordValue, if not nil, computes the record's value from the results. It must be fast, must not
	// call the store, and may run more than once.
	RecordValue func([]Edited) []byte
}

// RecordAfter returns the record to commit together with the edits: p.Record, with its value computed from
// results if p.RecordValue is set. p.Record must not be nil.
func (p *EditParams) RecordAfter(results []Edited) Record {
	r := *p.Record
	if p.RecordValue != nil {
		r.Value = p.RecordValue(results)
	}
	return r
}

// CheckGrowth returns AccountFull if the edits' new Content would take the account over AccountLimit.
// account is the account's current size in bytes. growth returns the number of bytes that an edit adds, or
// zero if the message no longer exists. Edits that shrink a message earn no credit, because they may be
// skipped.
func (p *EditParams) CheckGrowth(account int64, growth func(Edit) (int64, error)) error {
	for _, e := range p.Edits {
		if e.Content == nil || p.AccountLimit == 0 {
			continue
		}

		n, err := growth(e)
		if err != nil {
			return err
		}
		if n <= 0 {
			continue
		}

		account += n
		if err := (ByteLimits{Account: p.AccountLimit}).Check(0, account); err != nil {
			return err
		}
	}
	return nil
}

// Edited is the result of one [Edit].
type Edited struct {
	// Err is nil if the edit was applied. [Store].Edit lists the possible codes.
	Err error
	// Sent identifies a moved message in its target.
	Sent
}

// EditResult has one entry for each edit.
type EditResult struct {
	Edits []Edited
	// Record is the stored record with its new version, if there was one.
	Record Record
	// Released lists the additional messages that [Grant.EditAndUnblock] made visible, in their previous
	// state and without content. Stores leave it empty.
	Released []Peeked
}

// Edit removes, releases and moves messages in one commit, as described for [Store].Edit. targets must
// include an ActionSend grant for every target queue. New Content is validated as in [Grant.Send], and its
// body must be text of at most [ChunkBytes]. Invalid Content fails the whole call. The engine sets params.Queue
// and params.AccountLimit. It returns NotLocal if [Upstreams].CheckMove rejects a move.
func (g Grant) Edit(ctx context.Context, params EditParams, targets ...Grant) (EditResult, error) {
	if err := g.requireAction(ActionEdit); err != nil {
		return EditResult{}, err
	}
	if err := checkRecordKind(params.Record); err != nil {
		return EditResult{}, err
	}
	if len(params.Edits) > MaxEdits {
		return EditResult{}, &Error{Code: Internal, Text: "the edit exceeds the maximum number of messages"}
	}

	params.Queue = g.ID
	params.AccountLimit = g.engine.options.MaxBytes.Account
	var checked QueueID
	for _, edit := range params.Edits {
		if err := edit.check(edit.target(targets)); err != nil {
			return EditResult{}, err
		}
		if edit.Op == EditMove && edit.Target != checked {
			if err := g.engine.CheckMove(ctx, g.Queue, edit.target(targets)); err != nil {
				return EditResult{}, err
			}
			checked = edit.Target
		}
	}

	res, err := g.engine.store.Edit(ctx, params)
	if err != nil {
		return EditResult{}, err
	}

	for i, done := range res.Edits {
		edit := params.Edits[i]
		if edit.Content != nil && done.Err == nil {
			g.engine.tails.notify(edit.target(targets), []NewMessage{*edit.Content}, []Sent{done.Sent})
		}
	}
	return res, nil
}

// target returns the edit's target queue, or nil if targets has no ActionSend grant for it.
func (e Edit) target(targets []Grant) *Queue {
	i := slices.IndexFunc(targets, func(t Grant) bool { return t.action == ActionSend && t.ID == e.Target })
	if i < 0 {
		return nil
	}
	return targets[i].Queue
}

// check validates the edit's fields, and checks that the target queue accepts its new Content, if any.
func (e Edit) check(target *Queue) error {
	isUnchangedMove := e.Op == EditMove && e.Content == nil
	unexpectedError := e.LastError != "" && e.Op != EditSetError && !isUnchangedMove
	unexpectedContent := e.Content != nil && e.Op != EditMove
	switch {
	case e.Op < EditRemove || e.Op > EditSetError || unexpectedContent:
		return &Error{Code: Internal, Text: "an edit has no operation, or content that its operation does not take"}
	case len(e.LastError) > MaxErrorBytes || unexpectedError:
		return &Error{Code: Internal, Text: "an edit has an error that is too long, or that its operation does not take"}
	case e.Op == EditRemove || e.Op == EditRelease || e.Op == EditSetError:
		return nil
	case target == nil:
		return &Error{Code: Internal, Text: "the target of an edit was not opened to send"}
	case e.Content == nil:
		return nil
	case len(e.Content.Body) > ChunkBytes, e.Content.needsChunks() && !IsText(e.Content.Body):
		return &Error{Code: MessageTooLong, Text: "an edited body must be text of at most 1 MiB"}
	}

	m := *e.Content
	if target.Kind == FIFO {
		m.Dedup = m.ID.String() // a placeholder for the ID that the store assigns
	}
	return target.prepareMessage(&m)
}
