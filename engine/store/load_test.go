package store

import (
	"testing"
	"time"
)

func TestLoadMeterDecidesOncePerWindow(t *testing.T) {
	const ms = time.Millisecond
	l := loadMeter{window: time.Second}
	now := time.Unix(1, 0)

	for _, c := range []struct {
		name        string
		calls       int
		concurrency int
		took        time.Duration
		pause       time.Duration
		want        scaleDecision
	}{
		{"full", 64, 1, 10 * ms, 0, scaleUp},
		{"full, with pauses", 64, 1, 10 * ms, 10 * ms, keepScale},
		{"full, beside an idle one", 64, 2, 10 * ms, 0, keepScale},
		{"half full", 32, 1, 10 * ms, 0, keepScale},
		{"small", 15, 1, 10 * ms, 0, scaleDown},
		{"slow", 15, 1, 100 * ms, 0, scaleUp},
		{"slow, after doubling", 7, 1, 50 * ms, 0, keepScale},
		{"slow and alone", 1, 1, 500 * ms, 0, scaleDown},
	} {
		for left := time.Second; left > 0; {
			left -= c.pause + c.took
			now = now.Add(c.pause + c.took)
			want := keepScale
			if left == 0 {
				want = c.want
			}
			if got, _ := l.add(now, c.calls, c.took, c.concurrency); got != want {
				t.Errorf("%s, %v before the window ends: add() = %d, want %d", c.name, left, got, want)
			}
		}
	}
}
