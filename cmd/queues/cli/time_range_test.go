package cli

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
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
		if at, err := parseTime(text, now); err == nil {
			got = at.UTC().Format(time.RFC3339)
		}
		if got != want {
			t.Errorf("parseTime(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestParseTimeWhenTheClocksChange(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ zone, text, want string }{
		{zone: "America/New_York", text: "00:59:59", want: "2026-11-01T04:59:59Z"},
		{zone: "America/New_York", text: "01:10", want: "occurs twice in your time zone, because the clocks change; write 2026-11-01T01:10:00-04:00 or 2026-11-01T01:10:00-05:00"},
		{zone: "America/New_York", text: "02:00", want: "2026-11-01T07:00:00Z"},
		{zone: "America/New_York", text: "2026-11-01T01:10:00-05:00", want: "2026-11-01T06:10:00Z"},
		{zone: "America/New_York", text: "Mar 8 02:30", want: "does not occur in your time zone, because the clocks change; write 2026-03-08T02:30:00-05:00 or 2026-03-08T02:30:00-04:00"},
		{zone: "America/New_York", text: "Mar 8 03:00", want: "2026-03-08T07:00:00Z"},
		{zone: "Australia/Lord_Howe", text: "2026-04-05 01:45", want: "write 2026-04-05T01:45:00+11:00 or 2026-04-05T01:45:00+10:30"},
	} {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}

		at, err := parseTime(c.text, time.Date(2026, 11, 1, 12, 0, 0, 0, zone))
		got := at.UTC().Format(time.RFC3339)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasSuffix(got, c.want) {
			t.Errorf("parseTime(%q) in %s = %q, want %q", c.text, c.zone, got, c.want)
		}
	}
}
