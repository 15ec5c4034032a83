package queuefile

import (
	"fmt"
	"strings"
	"testing"
)

func TestFileOverALimitOfOneRequestGetsTheLimitAndAdvice(t *testing.T) {
	// repeated formats part with each number from 0 to count-1.
	repeated := func(part string, count int) string {
		var b strings.Builder
		for i := range count {
			fmt.Fprintf(&b, part, i)
		}
		return b.String()
	}
	const advice = "split it into files with different owners, or let the server read it with --config"

	tests := map[string]struct {
		text string
		want string
	}{
		"tokens": {
			// Each queue has five keys.
			text: "queues:\n" + repeated("  q%d:\n    tags:\n      a: b\n      c: d\n      e: f\n", 10_000),
			want: "the file has 50001 YAML tokens (keys, list items and punctuation), but the limit for one request is 50000",
		},
		"queues": {
			text: "queues:\n" + repeated("  q%d:\n", 10_001),
			want: "the file has 10001 queues, topics, subscribers, alarms, channels and seed messages, but the limit for one request is 10000",
		},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			want := "queues.yaml: " + tt.want + ": " + advice
			if _, err := ParseUntrusted("queues.yaml", []byte(tt.text)); err == nil || err.Error() != want {
				t.Errorf("ParseUntrusted() = %v; want %s", err, want)
			}

			// The server reads its own file with Parse.
			if _, err := Parse("queues.yaml", []byte(tt.text)); err != nil {
				t.Errorf("Parse() = %v; want no error", err)
			}
		})
	}
}
