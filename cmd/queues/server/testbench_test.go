package server

import "testing"

func TestBadDayNeedsTheTestBench(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.BadDay.On = true
	if run(t, c).bench != nil {
		t.Error("serve has a test bench")
	}
}
