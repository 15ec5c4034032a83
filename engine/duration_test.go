package engine_test

import (
	"testing"
	"time"

	"queues/engine"
)

func TestParseDuration(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{
		"0":     0,
		"250ms": 250 * time.Millisecond,
		"10m":   10 * time.Minute,
		"3d":    72 * time.Hour,
		"1.5d":  36 * time.Hour,
		"1d12h": 36 * time.Hour,
	} {
		if got, err := engine.ParseDuration(text); got != want || err != nil {
			t.Errorf("ParseDuration(%q) = %v, %v; want %v", text, got, err, want)
		}
	}

	for _, text := range []string{"", "30", "d", "-1d", "1h2d", "1d2d", "1d-1h", "1d5", "1w", "106752d", "106751d24h"} {
		if got, err := engine.ParseDuration(text); err == nil {
			t.Errorf("ParseDuration(%q) = %v, want an error", text, got)
		}
	}
}

func FuzzParseSeconds(f *testing.F) {
	f.Add("90")
	f.Add("1.5")
	f.Add("1d12h")

	f.Fuzz(func(t *testing.T, text string) {
		got, err := engine.ParseSeconds(text)
		if want, wrong := time.ParseDuration(text); wrong == nil && (got != want || err != nil) {
			t.Errorf("ParseSeconds(%q) = %v, %v; want %v", text, got, err, want)
		}
		if err == nil && got < 0 && text[0] != '-' {
			t.Errorf("ParseSeconds(%q) = %v, want no overflow", text, got)
		}
	})
}
