package engine

import "time"

// CreateQueueParams describe a new queue.
type CreateQueueParams struct {
	Name QueueName
	Kind Kind
	// DedupPerGroup is for FIFO queues only.
	DedupPerGroup bool
	Settings      Settings
	Tags          map[string]string
	// Cooldown refuses a name whose queue was deleted less than this ago.
	// Zero for no such rule.
	Cooldown time.Duration
	// MaxQueues limits the queues of all namespaces together; one more gets
	// TooManyQueues. Zero for no limit.
	MaxQueues int
	// MaxInNamespace is the same for the queue's namespace alone.
	MaxInNamespace int
	// Requires names a queue that must exist when the new one is made; else the call
	// returns NoTarget. Zero for none.
	Requires QueueName
	// Rival is another name in the namespace, empty for none. A queue that has it is
	// found as if it had Name.
	Rival string
}

// RivalName returns the full name of the Rival.
func (p *CreateQueueParams) RivalName() QueueName { return QueueName{p.Name.Namespace, p.Rival} }

// CheckRoom returns TooManyQueues if the queues that exist, in all and in the new one's
// namespace, leave no room for it.
func (p *CreateQueueParams) CheckRoom(all, inNamespace int) error {
	switch {
	case p.MaxQueues > 0 && all >= p.MaxQueues:
		return &Error{Code: TooManyQueues, Text: "there are as many queues as there may be; delete some"}
	case p.MaxInNamespace > 0 && inNamespace >= p.MaxInNamespace:
		return &Error{Code: TooManyQueues, Text: "the account has as many queues in this region as it may; delete some"}
	}
	return nil
}

// CreateQueueResult is the queue that has the name now.
type CreateQueueResult struct {
	Queue *Queue
	// Created is false when the queue was there before and is unchanged.
	Created bool
}

// ListQueuesParams choose a page of queues.
type ListQueuesParams struct {
	Namespace
	// Prefix is literal and case-sensitive; empty for all.
	Prefix string
	// After is the last name of the previous page; empty for the first page.
	After string
	// Limit is the size of the page, at least 1.
	Limit int
}

// ListQueuesResult is a page of queues.
type ListQueuesResult struct {
	Queues []*Queue
	// More is true when queues follow.
	More bool
}

// UpdateQueueParams change a queue.
type UpdateQueueParams struct {
	Queue QueueID
	// Change edits a deep copy of the queue inside the transaction; only
	// Settings and Tags count. It must be quick and must not call the store,
	// and may run more than once. When it fails nothing changes and its error
	// is the call's, unwrapped.
	Change func(*Queue) error
	// Touch sets Modified to the time of the commit.
	Touch bool
	// Requires names a queue that must exist at the commit; else the call returns
	// NoTarget. Zero for none.
	Requires QueueName
}

// DeleteQueueParams name the queue to delete.
type DeleteQueueParams struct {
	Queue QueueID
	// IfUnused refuses with [ErrQueueInUse] while the redrive of another queue in its
	// namespace names this one.
	IfUnused bool
	// Until, unless it is nil, makes the call fail with [ErrNewMessages] if the queue has a
	// message with a higher sequence number.
	Until *uint64
}

// ErrNewMessages is a store's error for [DeleteQueueParams].Until.
var ErrNewMessages error = &Error{
	Code: RecordChanged,
	Text: "the queue was not deleted, because new messages arrived after the export began; stop its producers and try again",
}

// A store's errors for changes that would leave a redrive without its target.
var (
	// ErrQueueInUse is for [DeleteQueueParams].IfUnused.
	ErrQueueInUse error = &Error{Code: TargetRefuses, Text: "the queue is the target of another queue's redrive"}
	// ErrNoTarget is for the queue that a creation or an update requires.
	ErrNoTarget error = &Error{Code: NoTarget, Text: "the redrive's target does not exist"}
)

// IsSourceOf reports whether q sends its dead letters to target, another queue in its
// namespace.
func (q *Queue) IsSourceOf(target *Queue) bool {
	return q.ID != target.ID && q.Name.Namespace == target.Name.Namespace && q.Redrive != nil && q.Redrive.Target == target.Name
}

// PurgeQueueParams name the queue to purge.
type PurgeQueueParams struct {
	Queue QueueID
	// Cooldown refuses a purge less than this after the last. Zero for no such
	// rule.
	Cooldown time.Duration
}
