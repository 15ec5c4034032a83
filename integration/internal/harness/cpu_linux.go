package harness

import (
	"time"

	"golang.org/x/sys/unix"
)

// CPUTime returns the user and system time of all threads of the process, to the nanosecond.
func (p *Process) CPUTime() (time.Duration, error) {
	clock := ^int32(p.PID())<<3 | 2 // as clock_getcpuclockid(3) derives it
	var used unix.Timespec
	err := unix.ClockGettime(clock, &used)
	return time.Duration(used.Nano()), err
}
