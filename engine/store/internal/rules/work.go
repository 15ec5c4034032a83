package rules

// The bounds of a transaction over all its queues and calls. One that is too large for the
// database's timeouts would fail again and again.
const (
	// maxStep bounds the messages of one queue that expire, fall due or are
	// delayed again. After maxSettled in all, each further queue gets minStep.
	minStep    = 20
	maxStep    = 2000
	maxSettled = 4000
	// After maxExpiredBytes each further queue expires one message.
	maxExpiredBytes = 16 << 20
	// After maxMovedBytes no message moves by redrive or task. maxMoved is for each queue.
	// A small message counts as minMovedBytes.
	maxMoved      = 100
	minMovedBytes = 2 << 10
	maxMovedBytes = 8 << 20
	// maxSkipped bounds the dead letters that a receive skips, one at a time.
	// After maxSkippedInAll each further receive gets minStep.
	maxSkipped      = 1000
	maxSkippedInAll = 20_000
	// maxGap bounds the rows that receives read on their way to visible messages. The first
	// read of each search is free.
	maxGap = 10_000
)

// Work counts what a transaction has done against its bounds.
type Work struct {
	settled, searched, skipped int
	expiredBytes, movedBytes   int64
}

// skips returns how many dead letters the next receive may skip.
func (k *Work) skips() int { return min(maxSkipped, max(minStep, maxSkippedInAll-k.skipped)) }

// step returns how many messages may expire, fall due or be delayed in the next
// queue.
func (k *Work) step() int { return min(maxStep, max(minStep, maxSettled-k.settled)) }
