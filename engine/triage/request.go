package triage

import (
	"queues/engine"
	"queues/engine/triage/payload"
	"queues/engine/triage/search"
)

// Kind is the operation to apply to the selected messages.
type Kind string

// The kinds.
const (
	// Redrive moves the messages to a queue, where they arrive as new messages.
	Redrive Kind = "resend"
	Delete  Kind = "delete"
	// Move is a move task of the SQS API. It is only listed and cancelled here.
	Move Kind = "move"
)

// Request selects messages in a queue and the operation to apply to them.
type Request struct {
	Kind   Kind             `json:"kind"`
	Queue  engine.QueueName `json:"queue"`
	Filter search.Filter    `json:"filter"`
	// InFlight includes messages that are in flight, and makes a redrive include delayed messages.
	InFlight bool `json:"in_flight,omitempty"`
	// To is the destination of a redrive. If it is zero, each message returns to its source queue.
	To engine.QueueName `json:"to,omitzero"`
	// Set changes fields in the body of each redriven message.
	Set []payload.Assignment `json:"set,omitempty"`
	// Rate is the maximum number of messages per second, or zero for no limit.
	Rate int `json:"rate,omitempty"`
	// TryFirst redrives only the first message as a trial, and tracks its [Outcome].
	TryFirst bool `json:"try_first,omitempty"`
	// Reorder moves messages even if that changes the order of their FIFO group.
	Reorder bool `json:"reorder,omitempty"`
	// DeletedLate has the messages whose consumer's delete came too late. A dry run counts them, and nothing else reads them.
	DeletedLate map[engine.MessageID]bool `json:"-"`
}

// Approval carries the caller's confirmation of a dry run.
type Approval struct {
	// Until comes from the dry run and excludes later arrivals. Nil selects all
	// current messages.
	Until *uint64
	// Count comes from the dry run, and is the most messages to redrive or delete, or zero for no limit.
	// Until is not enough, because a message that the dry run left out may since have become available.
	Count int64
	// Queue comes from the dry run, and excludes a later queue of the same name. It may be zero.
	Queue engine.QueueID
	// Name must match the queue's name, except to delete a single message by
	// number.
	Name string
	// Plan is the result of a dry run of the same request that the caller has made just now, without a cursor. It
	// may be nil. A task starts from its counts, so that the messages are not examined and edited once more.
	Plan *Plan
}

// Confirms reports whether the approval names the queue, if the request needs that.
func (a Approval) Confirms(req Request) bool {
	return req.Kind != Delete || len(req.Filter.Sequences) == 1 || a.Name == req.Queue.Name
}

// Reason is why a selected message is left in its queue.
type Reason string

// The reasons.
const (
	InFlight      Reason = "in_flight"
	Delayed       Reason = "delayed"
	NotJSON       Reason = "no_json"
	NoField       Reason = "no_field"
	NotNumber     Reason = "not_number"
	OtherType     Reason = "other_type"
	Envelope      Reason = "envelope"
	InBoth        Reason = "in_both"
	Encoding      Reason = "encoding"
	Unreadable    Reason = "unreadable"
	LargeBody     Reason = "large_body"
	TooLarge      Reason = "too_large"
	NoSource      Reason = "no_source"
	SourceGone    Reason = "source_gone"
	NotAllowed    Reason = "not_allowed"
	NotOpen       Reason = "not_open"
	TooManyQueues Reason = "too_many_queues"
	BehindGroup   Reason = "behind_group"
	TooManyGroups Reason = "too_many_groups"
	HasFollowers  Reason = "has_followers"
	Gone          Reason = "gone"
)

var reasonTexts = map[Reason]string{
	InFlight:      "in flight: a consumer has received them",
	Delayed:       "delayed, and a redrive would deliver them early",
	NotJSON:       "the body is not a JSON object or array",
	NoField:       "the body lacks the field to copy, has no place for the new field, or has the field twice",
	NotNumber:     payload.ErrNotNumber.Error(),
	OtherType:     payload.ErrOtherType.Error(),
	Envelope:      payload.ErrEnvelope.Error(),
	InBoth:        payload.ErrInBoth.Error(),
	Encoding:      payload.ErrEncoding.Error(),
	Unreadable:    "they cannot be read, and so cannot be changed",
	LargeBody:     "the body is binary or over 1 MiB, or would be, and such a body cannot be changed",
	TooLarge:      "too large for the destination queue",
	NoSource:      "no source queue is recorded, so choose a destination queue",
	SourceGone:    "the destination queue no longer exists",
	NotAllowed:    "no permission to send to the source queue",
	NotOpen:       "their source queue was deleted, inaccessible or no longer a source when the task started",
	TooManyQueues: "too many source queues for one redrive",
	BehindGroup:   "they would overtake a message that stays in their message group",
	TooManyGroups: "they might overtake a message in their message group, because messages stay in too many groups to check",
	HasFollowers:  "a failed trial would put them behind the later messages of their message group",
	Gone:          "no longer in the queue",
}

// KeepsOrder reports whether [Request].Reorder would include the message.
func (r Reason) KeepsOrder() bool { return r == BehindGroup || r == TooManyGroups || r == HasFollowers }

// Text describes the reason in a phrase that can follow "3 are left out: ".
func (r Reason) Text() string { return reasonTexts[r] }
