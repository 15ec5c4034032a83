package sqlite

import (
	"math/rand/v2"
	"testing"
)

// A line that is told of every change never skips a receivable group. The test
// compares it with a full scan.
func TestLineSkipsNothingGood(t *testing.T) {
	t.Parallel()
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		good := make([]bool, 21) // by turn, from 1 on
		var s line
		for step := range 200 {
			turn := 1 + random.Int64N(20)
			switch random.IntN(6) {
			case 0:
				good[turn] = true
				s.headChanged(turn)
			case 1:
				if random.IntN(10) == 0 {
					for i := range good {
						good[i] = random.IntN(3) == 0
					}
					s.rulesChanged()
				}
			default: // a receive: it takes the first good one, and skips those before it
				at := int64(0)
				for at < 20 {
					next := s.resume(at) + 1
					for missed := at + 1; missed < min(next, 21); missed++ {
						if good[missed] {
							t.Fatalf("seed %d, step %d: a receive skipped the group at %d with %+v", seed, step, missed, s)
						}
					}
					if at = next; at > 20 {
						break
					}
					if good[at] {
						good[at] = false
						s.headChanged(at)
						break
					}
					s.skip(at)
				}
			}
		}
	}
}

func TestLineReceived(t *testing.T) {
	t.Parallel()
	var s line
	s.seen(7)
	s.seen(3)
	if s.received != 7 {
		t.Errorf("received is %d, want 7", s.received)
	}
	s.unreceived(9)
	s.unreceived(5)
	if s.received != 4 {
		t.Errorf("received is %d after 5 came back, want 4", s.received)
	}
}
