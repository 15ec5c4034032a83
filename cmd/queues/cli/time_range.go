package cli

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine"
	"queues/engine/base/shell"
	"queues/gateway/admin/apitypes"
)

func (f *Filter) hasRange() bool { return f.After != "" || f.Before != "" }

// resolveRange replaces --after and --before with times in RFC 3339, so that all requests of a command select the same
// messages. Relative times count from the server's clock.
func (f *Filter) resolveRange(ctx context.Context, s *session) error {
	if !f.hasRange() {
		return nil
	}

	server, err := s.Server(ctx)
	if err != nil {
		return err
	}

	for _, text := range []*string{&f.After, &f.Before} {
		if *text == "" {
			continue
		}

		at, err := parseTime(*text, server.Now.In(s.zone))
		if err != nil {
			return usage("%w", err)
		}
		*text = at.UTC().Format(time.RFC3339Nano)
	}
	return nil
}

// hasMovingRange reports whether an end of the range counts from the current time. It is false after [Filter.resolveRange].
func (f *Filter) hasMovingRange() bool {
	_, startMoves := parseAgo(f.After)
	_, endMoves := parseAgo(f.Before)
	return startMoves || endMoves
}

// commandWithRange returns the command line args, with the filter's times as the values of --after and --before.
func (f *Filter) commandWithRange(args []string) string {
	times := map[string]string{"--after": f.After, "--before": f.Before}
	words := []string{"queues"}
	for i := 0; i < len(args); i++ {
		flag, _, hasValue := strings.Cut(args[i], "=")
		if times[flag] == "" {
			words = append(words, shell.Quote(args[i]))
			continue
		}

		words = append(words, flag, times[flag])
		if !hasValue {
			i++
		}
	}
	return strings.Join(words, " ")
}

// parseAgo parses a time that counts back from the current time.
func parseAgo(text string) (time.Duration, bool) {
	if text == "now" {
		return 0, true
	}
	ago, err := engine.ParseDuration(text)
	return ago, err == nil && ago >= 0
}

// parseTime parses a point in time. A missing zone, date or year is taken from now.
func parseTime(text string, now time.Time) (time.Time, error) {
	if ago, ok := parseAgo(text); ok {
		return now.Add(-ago), nil
	}

	// The last prefix completes the times that lists show for other days.
	for _, prefix := range []string{"", now.Format("2006-01-02 "), now.Format("2006 ")} {
		for _, layout := range []string{
			time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime, "2006-01-02 15:04", time.DateOnly,
			"2006 Jan 2 15:04:05", "2006 Jan 2 15:04",
		} {
			at, err := time.Parse(layout, prefix+text)
			if err != nil {
				continue
			}
			if strings.HasSuffix(layout, "Z07:00") {
				return at, nil
			}
			return inZone(text, at, now.Location())
		}
	}
	return time.Time{}, fmt.Errorf(`%q is not a time; write a local time such as 09:40 or "2026-03-04 09:40", a time with a zone such as 2026-03-04T09:40:00Z, `+
		"a duration before now such as 90m, or now", text)
}

// inZone returns the time at which the clocks of a zone show what wall shows in UTC. It fails if they show that twice or
// never, because time.Date would then pick a reading silently.
func inZone(text string, wall time.Time, zone *time.Location) (time.Time, error) {
	var readings []string
	var valid []time.Time
	for _, nearby := range []time.Time{wall.AddDate(0, 0, -1), wall.AddDate(0, 0, 1)} {
		_, offset := nearby.In(zone).Zone()
		at := wall.Add(-time.Duration(offset) * time.Second)
		readings = append(readings, at.In(time.FixedZone("", offset)).Format(time.RFC3339Nano))
		if _, actual := at.In(zone).Zone(); actual == offset && !slices.ContainsFunc(valid, at.Equal) {
			valid = append(valid, at)
		}
	}

	if len(valid) == 1 {
		return valid[0], nil
	}
	problem := "occurs twice"
	if len(valid) == 0 {
		problem = "does not occur"
	}
	return time.Time{}, fmt.Errorf("%q %s in your time zone, because the clocks change; write %s or %s", text, problem, readings[0], readings[1])
}

// gaps returns what an archive lacks in the filter's range.
func (f *Filter) gaps(ctx context.Context, s *session, archive string) ([]apitypes.Gap, error) {
	var list apitypes.MessageList
	query := url.Values{"from": f.Source, "arrivedFrom": {f.After}, "arrivedBefore": {f.Before}, "limit": {"1"}}
	err := s.Get(ctx, queuePath(archive)+"/messages", query, &list)
	return list.Gaps, err
}

func (s *session) printGaps(gaps []apitypes.Gap) {
	for _, gap := range gaps {
		s.narration().Say(terminal.Warn, "%s", s.local(gap.Text))
	}
}
