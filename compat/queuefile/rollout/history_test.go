package rollout

import (
	"strconv"
	"testing"
)

func TestHistoryForgetsOldVersionsUnlessANodeHasThem(t *testing.T) {
	t.Parallel()
	numbered := func(i int) version { return version{Name: "queues.yaml", Digest: strconv.Itoa(i)} }
	running := []member{{Version: numbered(1)}}

	var h history
	for i := range 3 * maxHistory {
		h = h.with(numbered(i), running)
	}

	if got := h.index(numbered(1)); got != 0 {
		t.Errorf("the position of the running node's version = %d, want 0", got)
	}
	if got := len(h.Versions); got != maxHistory+1 {
		t.Errorf("the history has %d versions, want %d", got, maxHistory+1)
	}
}
