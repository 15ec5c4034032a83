package terminal_test

import (
	"io"
	"strings"
	"testing"

	"queues/cmd/queues/cli/internal/terminal"
)

func TestSharedLabelsEveryLine(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	shared := terminal.NewShared(&out)
	shared.Align([]string{"a", "long"})
	a := shared.Labelled("a")
	io.WriteString(a, "one\ntw")
	io.WriteString(a, "o\nthr")
	io.WriteString(shared.Labelled("long"), "other\n")
	io.WriteString(a, "ee\n")
	if got, want := out.String(), "a    | one\na    | two\na    | thr\nlong | other\na    | ee\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
