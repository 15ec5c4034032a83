package diagnose

import (
	"fmt"
	"strconv"
	"time"
)

// Number formats an integer for display, such as "2,641" or "1.24 M".
func Number(n int64) string {
	if n < 0 {
		return "-" + Number(-n)
	}
	if n >= 1e6 {
		return strconv.FormatFloat(float64(n/1e4)/100, 'f', -1, 64) + " M"
	}
	if n >= 1000 {
		return fmt.Sprintf("%d,%03d", n/1000, n%1000)
	}
	return strconv.FormatInt(n, 10)
}

// Count formats a number with the singular or the plural of what it counts.
func Count(n int64, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return Number(n) + " " + many
}

// Age formats a duration with at most two units, such as "12 min", "5 h 7 min" or "3 d".
func Age(d time.Duration) string {
	units := []struct {
		size time.Duration
		name string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "min"}, {time.Second, "s"}}

	for i, unit := range units {
		if d < unit.size && unit.size > time.Second {
			continue
		}

		text := fmt.Sprintf("%d %s", d/unit.size, unit.name)
		// Omit the seconds from ten minutes on.
		smallerUnits := len(units) - 1 - i
		if smallerUnits > 1 || (smallerUnits == 1 && d < 10*time.Minute) {
			if rest := d % unit.size / units[i+1].size; rest > 0 {
				text += fmt.Sprintf(" %d %s", rest, units[i+1].name)
			}
		}
		return text
	}
	return "" // not reached: the last unit takes every span
}

// ageInMinutes formats an age without its seconds, because the notices of a quiet queue are renewed only once a minute.
func ageInMinutes(d time.Duration) string {
	if d < time.Minute {
		return "less than a minute"
	}
	return Age(d.Truncate(time.Minute))
}

// timeAgo formats the time since an event, such as "8 min ago".
func timeAgo(d time.Duration) string {
	if d < time.Minute {
		return "just now"
	}
	return ageInMinutes(d) + " ago"
}

// Period formats a duration in the largest unit that expresses it exactly, such as "4 days" or "90 s".
func Period(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d == 0 || d%time.Minute != 0:
		return Number(int64(d/time.Second)) + " s"
	case d%time.Hour != 0:
		return Number(int64(d/time.Minute)) + " min"
	case d%day != 0:
		return Number(int64(d/time.Hour)) + " h"
	case d == day:
		return "1 day"
	}
	return Number(int64(d/day)) + " days"
}

// timestamp formats t as RFC 3339 in UTC. ahead is how far the clock of t is ahead of the wall clock.
func timestamp(t time.Time, ahead time.Duration) string {
	return t.Add(-ahead).UTC().Format(time.RFC3339)
}

// availableClause returns a clause such as "3 messages are available".
func availableClause(n int64) string {
	if n == 1 {
		return "1 message is available"
	}
	return Number(n) + " messages are available"
}

// waitingClause returns a clause such as "3 messages are waiting".
func waitingClause(n int64) string {
	if n == 1 {
		return "1 message is waiting"
	}
	return Number(n) + " messages are waiting"
}
