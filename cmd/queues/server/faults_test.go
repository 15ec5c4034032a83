package server

import "testing"

func TestOnlyDevHasBadDays(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.BadDay.On = true
	if run(t, c).faults != nil {
		t.Error("serve has an injector")
	}
}
