package cli

import (
	"regexp"
	"strings"
	"time"

	"queues/engine/monitor/diagnose"
)

// none marks a value that does not apply, as opposed to zero.
const none = "–"

func number(n int64) string { return diagnose.Number(n) }

// count formats n with a singular or plural noun.
func count(n int64, one, several string) string {
	if n == 1 {
		return "1 " + one
	}
	return number(n) + " " + several
}

func messages(n int64) string { return count(n, "message", "messages") }

func seconds(n int64) string { return diagnose.Age(time.Duration(n) * time.Second) }

func period(seconds int64) string { return diagnose.Period(time.Duration(seconds) * time.Second) }

// words write times for the user.
type words struct {
	zone *time.Location
	now  func() time.Time
}

// clock writes a local time, with its day unless that is today.
func (w words) clock(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	if t = t.In(w.zone); t.Format(time.DateOnly) != w.now().In(w.zone).Format(time.DateOnly) {
		return t.Format("Jan 2 15:04:05")
	}
	return t.Format(time.TimeOnly)
}

func (w words) age(t time.Time) string {
	if t.IsZero() {
		return none
	}
	return diagnose.Age(max(w.now().Sub(t), 0))
}

var timeInText = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`)

// local returns a sentence of the server with local times.
func (w words) local(s sentence) string {
	return timeInText.ReplaceAllStringFunc(s.Text, func(text string) string {
		if t, err := time.Parse(time.RFC3339, text); err == nil {
			return w.clock(t)
		}
		return text
	})
}

var plainWord = regexp.MustCompile(`^[\w=:.,/@+-]+$`)

// quote makes text safe to paste into a shell.
func quote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
