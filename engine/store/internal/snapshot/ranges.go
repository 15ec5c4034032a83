package snapshot

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
	"queues/engine/store/transfer"
)

// The bounds of values that no damage would cause, but that an author could choose. They
// leave room to count on without an overflow.
const (
	maxID    = 1 << 60
	maxCount = 1 << 40
	maxMemo  = 64 << 10
	maxName  = 1 << 10
	// maxContent has room for a body and attributes of 1 MiB each, and for what is stored with them.
	maxContent = 3 << 20
	// longest is the longest delay, timeout or retention.
	longest time.Duration = math.MaxInt64
)

func within[T ~int | ~int64](n, least, most T) bool { return least <= n && n <= most }

// checkRanges checks the values of one row. It leaves out those that a restore replaces, and
// those that the store's check compares with other rows.
func checkRanges(row transfer.Row, saved rules.Time) error {
	if what := outOfRange(row); what != "" {
		return fmt.Errorf("%s has a value out of range", what)
	}
	timely := true
	upTo := func(latest rules.Time) func(rules.Time) rules.Time {
		return func(t rules.Time) rules.Time {
			timely = timely && within(t, 0, latest)
			return t
		}
	}
	timeMap{past: upTo(saved), deadline: upTo(saved.Add(longest))}.row(row)
	if !timely {
		return errors.New("a time is out of range")
	}
	return nil
}

// outOfRange describes a row that has such a value; empty for a sound one.
func outOfRange(row transfer.Row) string {
	var what string
	var fits bool
	switch r := row.(type) {
	case transfer.Queue:
		what = "a queue"
		fits = queueFits(r) && stateFits(&r.State) && listsFit(&r.State) && ledgerFits(&r.State)
	case transfer.Message:
		what = "a message"
		fits = messageFits(r.Message)
	case transfer.Chunk:
		what = "a chunk"
		fits = len(r.Data) <= maxContent
	case transfer.Group:
		what = "a message group"
		fits = r.Key != rules.Key{} && !r.Empty() && r.Members.Floor >= 0
	case transfer.Memo:
		what = "a deduplication id or attempt"
		fits = r.At > 0 && within(r.Until, r.At+1, r.At.Add(engine.MaxDedupWindow)) && len(r.Value) <= maxMemo
	case transfer.MoveTasks:
		what = "a move task"
		fits = tasksFit(r.Tasks)
	case transfer.DeletedName:
		what = "a deleted queue"
		fits = nameFits(r.Name)
	}
	if fits {
		return ""
	}
	return what
}

func nameFits(n engine.QueueName) bool { return len(n.Account)+len(n.Region)+len(n.Name) <= maxName }

func queueFits(q transfer.Queue) bool {
	needsFIFO := q.DedupPerGroup || q.State.Redelay != rules.Redelay{}
	dated := !q.Created.IsZero() && !q.Modified.IsZero()
	return (q.Kind == engine.FIFO || !needsFIFO) && dated && nameFits(q.Name) && len(q.Slug) <= maxName
}

func stateFits(s *rules.State) bool {
	next := s.LastID + 1
	countersFit := within(s.LastID, 0, maxID) && within(s.LastPosition, 0, maxID)
	marksFit := within(s.Expired.ID, 0, s.LastID) && within(s.MoveFrom, 0, next) && within(s.Redelay.Below, 0, next)
	delayFits := within(s.Redelay.LongestMS, 0, longest.Milliseconds())
	// Nobody could check the fields of a later version.
	return countersFit && marksFit && delayFits && s.Newer == ""
}

func listsFit(s *rules.State) bool {
	seen := map[rules.Parking]bool{}
	for parking, list := range s.Parkings {
		if seen[parking] || list.Floor < 0 || len(seen) == maxRows {
			return false
		}
		seen[parking] = true
	}
	return !slices.ContainsFunc(s.Lists[:], func(list rules.Extent) bool { return list.Floor < 0 })
}

func ledgerFits(s *rules.State) bool {
	t := s.Ledger.Totals
	level := s.Ledger.Open.Level
	numbers := []int64{
		t.Sent, t.Received, t.Undone, t.Deleted, t.Returned, t.DeadLettered, t.DeadArrived, t.Expired, t.SentBytes,
		level.Visible, level.InFlight,
	}
	return slices.Min(numbers) >= 0 && slices.Max(numbers) <= maxID
}

func messageFits(m *rules.Message) bool {
	sizeFits := m.Size <= maxContent && (m.Large == nil || m.Large.Bytes <= engine.MaxBodyBytes)
	originFits := m.Origin == nil || within(m.Origin.Receives, 0, maxCount) && nameFits(m.Origin.Source)
	errorFits := m.Origin == nil || len(m.Origin.LastError) <= 2*engine.MaxErrorBytes // a sealed one is longer
	return sizeFits && originFits && errorFits && within(m.Sent, 1, m.Arrived) && within(m.Receives, 0, maxCount)
}

func tasksFit(tasks rules.MoveTasks) bool {
	for i, t := range tasks {
		countsFit := within(int64(t.Rate), 0, maxCount) && within(t.Moved, 0, maxCount) && within(t.ToMove, 0, maxCount)
		namesFit := nameFits(t.Source) && (t.Target == nil || nameFits(*t.Target))
		known := t.Status <= engine.MoveCancelled && t.Failure <= engine.TooLarge
		stuck := i > 0 && tasks[i:].Active() != nil // only the newest gets steps
		if !countsFit || !namesFit || !known || stuck || !within(t.LastID, 0, maxID) {
			return false
		}
	}
	return true
}
