package cli

import (
	"context"
	"net/url"
	"time"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine"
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

		at, ok := parseTime(*text, server.Now.In(s.zone))
		if !ok {
			return usage(`%q is not a time; write a local time such as 09:40 or "2026-03-04 09:40", a time with a zone such as 2026-03-04T09:40:00Z, `+
				"a duration before now such as 90m, or now", *text)
		}
		*text = at.UTC().Format(time.RFC3339Nano)
	}
	return nil
}

// parseTime parses a point in time. A missing zone, date or year is taken from now.
func parseTime(text string, now time.Time) (time.Time, bool) {
	if text == "now" {
		return now, true
	}
	if ago, err := engine.ParseDuration(text); err == nil && ago >= 0 {
		return now.Add(-ago), true
	}

	// The last prefix completes the times that lists show for other days.
	for _, prefix := range []string{"", now.Format("2006-01-02 "), now.Format("2006 ")} {
		for _, layout := range []string{
			time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime, "2006-01-02 15:04", time.DateOnly,
			"2006 Jan 2 15:04:05", "2006 Jan 2 15:04",
		} {
			if at, err := time.ParseInLocation(layout, prefix+text, now.Location()); err == nil {
				return at, true
			}
		}
	}
	return time.Time{}, false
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
