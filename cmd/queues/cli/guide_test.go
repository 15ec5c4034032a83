package cli

import (
	"strings"
	"testing"
)

func TestGuideCommand(t *testing.T) {
	for _, c := range []struct {
		line, want string
		code       int
	}{
		{"guide", "On a network", exitOK},
		{"guide console", "(queues guide network)", exitOK},
		{"guide flags", "QUEUES_MAX_WAITING", exitOK},
		{"guide ../README", `"queues guide" lists them`, exitUsage},
	} {
		var out strings.Builder
		code := Execute(t.Context(), strings.Fields(c.line), &out, &out)
		got := out.String()
		if code != c.code || !strings.Contains(got, c.want) || strings.Contains(got, ".png") {
			t.Errorf("%s: got status %d, want %d with %q and no pictures:\n%s", c.line, code, c.code, c.want, got)
		}
	}
}
