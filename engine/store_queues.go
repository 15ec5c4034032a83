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
	// Cooldown is how long the name of a deleted queue cannot be reused. Zero disables the check.
	Cooldown time.Duration
	// MaxQueues limits the total number of queues in all namespaces. Zero means no limit.
	MaxQueues int
	// MaxInNamespace limits the number of queues in the new queue's namespace. Zero means no limit.
	MaxInNamespace int
	// MaxMemory makes the call fail with MemoryLimit if the queues would take too much memory.
	MaxMemory QueueMemoryLimit
	// MaxBytes limits the sizes of an account's archives; see [ByteLimits.CheckArchives].
	MaxBytes ByteLimits
	// Requires optionally names a queue that must exist at commit time. If it does not, the call returns
	// NoTarget.
	Requires QueueName
	// ConflictingName is an optional second name in the same namespace. If a queue with that name exists, the call
	// returns that queue instead of creating one.
	ConflictingName string
}

// ConflictingQueueName returns the full name of the queue that, if it exists, is returned instead of
// creating a new queue. See [CreateQueueParams.ConflictingName].
func (p *CreateQueueParams) ConflictingQueueName() QueueName {
	return QueueName{p.Name.Namespace, p.ConflictingName}
}

// CheckQuotas returns TooManyQueues if another queue would exceed MaxQueues or MaxInNamespace. all and
// inNamespace are the current numbers of queues.
func (p *CreateQueueParams) CheckQuotas(all, inNamespace int) error {
	switch {
	case p.MaxQueues > 0 && all >= p.MaxQueues:
		return &Error{Code: TooManyQueues, Text: "the server has reached its maximum number of queues; delete unused queues"}
	case p.MaxInNamespace > 0 && inNamespace >= p.MaxInNamespace:
		return &Error{Code: TooManyQueues, Text: "the account has reached its maximum number of queues in this region; delete unused queues"}
	}
	return nil
}

// CreateQueueResult holds the new or existing queue.
type CreateQueueResult struct {
	Queue *Queue
	// Created is false if the queue already existed, in which case it was not changed.
	Created bool
}

// ListQueuesParams select a page of queues.
type ListQueuesParams struct {
	Namespace
	// Prefix is literal and case-sensitive; empty for all.
	Prefix string
	// OnlyArchives omits the queues that are not archives.
	OnlyArchives bool
	// After is the last name of the previous page; empty for the first page.
	After string
	// Limit is the size of the page, at least 1.
	Limit int
}

// ListQueuesResult is a page of queues.
type ListQueuesResult struct {
	Queues []*Queue
	// More is true if there is another page.
	More bool
}

// UpdateQueueParams change a queue.
type UpdateQueueParams struct {
	Queue QueueID
	// Change edits a deep copy of the queue inside the transaction. Only changes to Settings and Tags are
	// saved. It must be fast, must not call the store, and may run more than once. If it fails, nothing
	// changes and UpdateQueue returns its error unwrapped.
	Change func(*Queue) error
	// Touch sets Modified to the time of the commit.
	Touch bool
	// KeepStored lets the stored messages keep their retention period if Change reduces it; see [EarlierRetention].
	// Without it, a reduction applies to all messages, and ends any earlier period. An equal or higher value never does.
	KeepStored bool
	// MaxMemory makes the call fail with MemoryLimit if the queues would take too much memory.
	MaxMemory QueueMemoryLimit
	// MaxBytes limits the sizes of an account's archives; see [ByteLimits.CheckArchives].
	MaxBytes ByteLimits
	// Requires optionally names a queue that must exist at commit time. If it does not, the call returns
	// NoTarget.
	Requires QueueName
}

// DeleteQueueParams name the queue to delete.
type DeleteQueueParams struct {
	Queue QueueID
	// IfUnused makes the call fail with [ErrQueueInUse] if another queue in the namespace uses this queue
	// as its dead-letter queue.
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

// The errors for changes that would leave a redrive policy without its dead-letter queue.
var (
	// ErrQueueInUse is for [DeleteQueueParams].IfUnused.
	ErrQueueInUse error = &Error{Code: TargetDeniesSource, Text: "another queue uses this queue as its dead-letter queue"}
	// ErrNoTarget is returned if the queue named by a Requires field does not exist.
	ErrNoTarget error = &Error{Code: NoTarget, Text: "the dead-letter queue does not exist"}
)

// IsSourceOf reports whether q sends its dead letters to target, another queue in its
// namespace.
func (q *Queue) IsSourceOf(target *Queue) bool {
	return q.ID != target.ID && q.Name.Namespace == target.Name.Namespace && q.Redrive != nil && q.Redrive.Target == target.Name
}

// PurgeQueueParams name the queue to purge.
type PurgeQueueParams struct {
	Queue QueueID
	// Cooldown is the minimum time since the previous purge. Zero disables the check.
	Cooldown time.Duration
	// KeepMessages only sets [QueueStats].LastPurge, for a caller that has removed the messages itself. Every node then
	// discards the queue's recent messages. Cooldown is ignored.
	KeepMessages bool
}
