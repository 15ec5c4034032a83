package cli

import (
	"testing"
	"time"
)

func TestParseTime(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 4, 12, 0, 0, 0, time.FixedZone("", 2*60*60))
	for text, want := range map[string]string{
		"now":                       "2026-03-04T10:00:00Z",
		"90m":                       "2026-03-04T08:30:00Z",
		"1d":                        "2026-03-03T10:00:00Z",
		"09:40":                     "2026-03-04T07:40:00Z",
		"9:40:05":                   "2026-03-04T07:40:05Z",
		"Mar 2 09:40:05":            "2026-03-02T07:40:05Z",
		"2026-03-01":                "2026-02-28T22:00:00Z",
		"2026-03-01 09:40":          "2026-03-01T07:40:00Z",
		"2026-03-01T09:40":          "2026-03-01T07:40:00Z",
		"2026-03-01T09:40Z":         "2026-03-01T09:40:00Z",
		"2026-03-01T09:40:00-05:00": "2026-03-01T14:40:00Z",
		"9":                         "",
		"-1h":                       "",
		"25:00":                     "",
		"yesterday":                 "",
	} {
		got := ""
		if at, ok := parseTime(text, now); ok {
			got = at.UTC().Format(time.RFC3339)
		}
		if got != want {
			t.Errorf("parseTime(%q) = %q, want %q", text, got, want)
		}
	}
}
