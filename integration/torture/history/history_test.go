package history

import (
	"testing"
	"time"
)

// TestClockFollowsOnlyForwardJumps checks that a history follows a clock that leaps ahead, and never one
// that is set back.
func TestClockFollowsOnlyForwardJumps(t *testing.T) {
	t.Parallel()
	h := New(nil)
	for _, at := range []struct {
		passed time.Duration
		wall   time.Duration
		want   time.Duration
	}{
		{10, 10, 10}, {20, 500, 500}, {30, 510, 510}, {40, 100, 520}, {50, 600, 600},
	} {
		if got := h.follow(at.passed, at.wall); got != at.want {
			t.Errorf("follow(%d, %d) = %d, want %d", at.passed, at.wall, got, at.want)
		}
	}
}
