package terminal

import (
	"strings"
	"testing"
)

const document = "# Title\n\nRun `a b` with **care**, as\n[the RFC](https://a.example) and [Time](#time) say.\n\n" +
	"- One item that is long enough to wrap\n  and goes on.\n  - Nested\n\n10. Two\n\n> Note\n\n" +
	"```sh\n# a **comment** that is too long for one line\n```\n\n" +
	"| Flag | Default | Use |\n|---|---|---|\n| `a\\|b` | 1 | <http://b.example> |\n\n" +
	"| Kept | Lost |\n|---|---|\n| a | b |\n"

func TestMarkdown(t *testing.T) {
	t.Parallel()
	render := func(width int, color bool) string {
		var out strings.Builder
		New(&out, width, color).Markdown(document)
		return out.String()
	}
	want := "Title\n─────\n\nRun `a b` with care, as the\nRFC (https://a.example) and\nTime say.\n\n" +
		"• One item that is long enough\n  to wrap and goes on.\n  • Nested\n\n10. Two\n\n│ Note\n\n" +
		"    # a **comment** that is too long for one line\n\n" +
		"  Flag:\n  `a|b`\n      Default: 1\n      Use: http://b.example\n\n" +
		"  Kept:\n      Lost:\n  a\n      b\n"

	if got := render(30, false); got != want {
		t.Errorf("Markdown printed\n%s\nwant\n%s", got, want)
	}
	if got := render(30, true); !strings.Contains(got, "Run \x1b[1ma b\x1b[m with \x1b[1mcare\x1b[m, as the RFC\n") {
		t.Errorf("Markdown with color printed %q, want bold code and emphasis, and escapes that do not count toward the width", got)
	}
	if got := render(0, true); got != document {
		t.Errorf("Markdown in a pipe printed %q, want it unchanged", got)
	}
}
