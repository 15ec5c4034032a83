package cli

import (
	"strings"
	"testing"
)

func TestAdviceNamesTheCommand(t *testing.T) {
	for _, c := range []struct {
		state   string
		stopped int
		want    string
	}{
		{"active", 0, ""},
		{"active", 1, `"queues resume jobs worker" retries`},
		{"paused", 0, `"queues resume jobs worker" starts`},
		{"failing", 0, `"queues test jobs worker"`},
	} {
		view := consumerView{Queue: "jobs", Name: "worker", State: c.state, Stopped: make([]struct{ Group, Head string }, c.stopped)}
		if got := view.advice(); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s with %d stopped groups: got %q, want %q", c.state, c.stopped, got, c.want)
		}
	}
}
