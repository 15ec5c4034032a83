package window

// The bounds of a transaction over all its queues and calls. One that is too large for the
// database's timeouts would fail again and again.
const (
	// maxStep bounds the messages of one queue that expire, fall due or are delayed anew.
	// After maxSettled in all, each further queue gets minStep.
	minStep, maxStep, maxSettled = 20, 2000, 4000
	// After maxExpiredBytes each further queue expires one message.
	maxExpiredBytes = 16 << 20
	// After maxMovedBytes no message moves by redrive or task. maxMoved is for each queue.
	// A small message counts as minMovedBytes.
	maxMoved, minMovedBytes, maxMovedBytes = 100, 2 << 10, 8 << 20
	// maxPassed bounds the dead letters that a receive passes by, one at a time. After
	// maxPassedInAll each further receive gets minStep.
	maxPassed, maxPassedInAll = 1000, 20_000
	// maxGap bounds the rows that receives read on their way to visible messages. The first
	// read of each search is free.
	maxGap = 10_000
)

// Work counts what a transaction has done against its bounds.
type Work struct {
	settled, searched, passed int
	expiredBytes, movedBytes  int64
}

// passes returns how many dead letters the next receive may pass by.
func (k *Work) passes() int { return min(maxPassed, max(minStep, maxPassedInAll-k.passed)) }

// step returns how many messages time may change in the next queue.
func (k *Work) step() int { return min(maxStep, max(minStep, maxSettled-k.settled)) }
