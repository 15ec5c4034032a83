package store

import (
	"testing"
	"time"
)

func TestPartitionsFollowTheLoad(t *testing.T) {
	traffic := newTraffic()
	now := time.Unix(1, 0)

	// run keeps the active partitions busy with batches, and returns when they need more; zero for not within a minute.
	run := func(calls, partitions int, pause time.Duration) time.Duration {
		const took = 50 * time.Millisecond
		for start := now; now.Sub(start) < time.Minute; {
			now = now.Add(took + pause)
			for range traffic.active {
				if traffic.noteBatch(now, calls, took, partitions) {
					return now.Sub(start).Truncate(time.Second)
				}
			}
		}
		return 0
	}

	if after := run(fullCalls/2, 1, 0) + run(fullCalls, 1, 50*time.Millisecond); after != 0 {
		t.Errorf("half batches or pauses need more partitions after %v, want never", after)
	}
	if after := run(fullCalls, 1, 0); after != raiseAfter+time.Second {
		t.Errorf("full batches need more partitions after %v, want %v", after, raiseAfter+time.Second)
	}
	if after := run(fullCalls, 4, 0); after < raiseAfter || traffic.active != 4 {
		t.Errorf("%d of 4 partitions take sends, and need more after %v; want all 4, and at least %v", traffic.active, after, raiseAfter)
	}

	for _, step := range []struct {
		least int
		want  int
	}{{1, 2}, {1, 1}, {1, 1}, {3, 3}, {8, 4}} {
		now = now.Add(quietAfter + time.Second)
		used := map[int]bool{}
		for range 8 {
			used[traffic.nextIndex(now, step.least, 4)] = true
		}
		if len(used) != step.want {
			t.Errorf("a quiet queue with a minimum of %d uses the partitions %v, want %d", step.least, used, step.want)
		}
	}
}
