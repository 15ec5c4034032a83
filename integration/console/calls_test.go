//go:build external

package console

import (
	"testing"
	"time"
)

func TestCountsOfCallsNameTheirPeriod(t *testing.T) {
	c, s := startInProcess(t)
	c.create("jobs")
	p := open(t, s.Console, "/calls")
	p.see(`No errors and \d+ slow calls? since this node started`)

	s.Clock.Advance(2 * time.Minute)
	c.send("jobs", "m")
	p.see("1 call per minute", `No errors and \d+ slow calls? in the last minute`)
}
