package rules

// The bounds that tests go to the edge of.
const (
	KeptInPlace       = maxUnparked
	MaxExpiredBytes   = maxExpiredBytes
	MaxLateSkips      = maxLateSkips
	MaxLook           = maxScan
	MaxMoved          = maxMoved
	MaxMovedBytes     = maxMovedBytes
	MaxMovedBytesFull = maxMovedBytesFull
	MaxSearched       = maxSearched
	MaxSkipped        = maxSkipped
	MaxSkippedInAll   = maxSkippedTotal
	MaxSuspects       = maxGroupsExamined
	MinMovedBytes     = minMovedBytes
	MinStep           = minStep
	NoisyInFlight     = noisyInFlight
	SmallBytes        = smallBytes
)

// Work is what a transaction counts against its bounds.
type Work struct {
	Settled      int
	Searched     int
	Skipped      int
	ExpiredBytes int64
	MovedBytes   int64
}

// Work returns what the transaction has done.
func (tx *Tx) Work() Work {
	return Work{
		Settled:      tx.settled,
		Searched:     tx.searched,
		Skipped:      tx.skipped,
		ExpiredBytes: tx.expiredBytes,
		MovedBytes:   tx.movedBytes,
	}
}

// SetWork pretends that other queues have done some work.
func (tx *Tx) SetWork(w Work) {
	tx.settled = w.Settled
	tx.searched = w.Searched
	tx.skipped = w.Skipped
	tx.expiredBytes = w.ExpiredBytes
	tx.movedBytes = w.MovedBytes
}
