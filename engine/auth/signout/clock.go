package signout

import (
	"time"

	"queues/engine/auth/keyring"
)

func wallTime() time.Time {
	return time.Now().Round(0) //nolint:forbidigo // sessions expire in real time, whatever the test clock says
}

// startTime is when a node started. It has a reading of the monotonic clock.
type startTime time.Time

func startNow() startTime {
	return startTime(time.Now()) //nolint:forbidigo // as in wallTime
}

// certainTime returns the time by which to forget expired sessions. It is zero until the sessions from before the start
// have certainly expired, because a clock that starts ahead would forget sessions that are valid once it is corrected.
func (s startTime) certainTime() time.Time {
	if time.Since(time.Time(s)) <= keyring.MaxSessionDuration { //nolint:forbidigo // as in wallTime
		return time.Time{}
	}
	return wallTime()
}
