package store

import (
	"testing"
	"time"
)

func TestWorkersFollowTheLoadWithinTheirBounds(t *testing.T) {
	s := New(nil, Options{Workers: 8})
	s.Start()
	now := time.Unix(1, 0)
	for i, step := range []struct {
		calls int
		want  int
	}{{64, 4}, {64, 8}, {64, 8}, {1, 4}, {1, 2}, {1, 2}} {
		// One transaction stands for those of all workers.
		now = now.Add(time.Second)
		s.workers.load.start = now.Add(-time.Second)
		s.workers.noteCommit(now, step.calls, time.Duration(s.ActiveWorkers())*time.Second)
		if got := s.ActiveWorkers(); got != step.want || s.workers.forQueue(7) != s.workers.all[step.want-1] {
			t.Errorf("step %d: got %d workers, want %d and a queue for the last one", i, got, step.want)
		}
	}
	for _, w := range s.workers.all {
		w.stop()
	}
}
