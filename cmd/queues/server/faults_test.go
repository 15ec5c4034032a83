package server

import (
	"io"
	"testing"
)

func TestOnlyDevHasBadDays(t *testing.T) {
	t.Setenv("QUEUES_BAD_DAY_SEED", "")
	if c, err := parse([]string{"dev", "--bad-day"}, io.Discard, io.Discard); err != nil || c.(serveCommand).BadDay != (BadDay{On: true}) {
		t.Errorf("got %+v, %v", c, err)
	}
	wantExit(t, 2, "--bad-day", "serve", "--bad-day")
	c := onFreePorts(t)
	c.BadDay.On = true
	if run(t, c).faults != nil {
		t.Error("serve has an injector")
	}
}
