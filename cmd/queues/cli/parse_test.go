package cli

import (
	"io"
	"testing"
)

// Only the commands that describe the others pay for reading them.
func TestParserKnowsOnlyTheCommand(t *testing.T) {
	t.Parallel()
	for command, wantAlone := range map[string]bool{"version": true, "rotate-handles": true, "complete": false, "manpage": false} {
		line, err := parse([]string{command}, io.Discard, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		known := len(line.Model.Children)
		if alone := known == 1; alone != wantAlone {
			t.Errorf("the parser for %s knows %d commands", command, known)
		}
	}
}
