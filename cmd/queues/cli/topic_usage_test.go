package cli

import (
	"strings"
	"testing"
)

func TestUsageErrorsOfTopicsAndMetrics(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"topic update orders":                        "no settings to change",
		"topic subscribe orders":                     "exactly one of",
		"topic unsubscribe orders jobs --function f": "exactly one of",
		"topic subscribe orders jobs --filter a=b,c": "filter policy in JSON",
		"topic subscribe orders jobs --dlq=":         "--dead-letter-queue is empty",
		"topic subscribe a b --delivery-policy=":     "delivery policy in JSON",
		"alarm create a --metric oldest --above 1m":  "did you mean ApproximateAgeOfOldestMessage?",
	} {
		wantExit(t, exitUsage, want, strings.Fields(line)...)
	}
}
