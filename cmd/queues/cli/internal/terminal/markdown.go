package terminal

import (
	"regexp"
	"slices"
	"strings"
)

// maxProseWidth keeps lines short enough to read on a wide terminal.
const maxProseWidth = 100

var (
	listItem = regexp.MustCompile(`^ *(-|[0-9]+\.) `)
	// blockStart matches the lines that end a paragraph.
	blockStart = regexp.MustCompile("^ *($|#+ |```|\\||(-|[0-9]+\\.) )")
	// span matches code, bold text, a link or an autolink.
	span    = regexp.MustCompile("`([^`]+)`|\\*\\*(.+?)\\*\\*|\\[([^\\[\\]]+)\\]\\(([^)]+)\\)|<(https?://[^>]+)>")
	styling = regexp.MustCompile("\x1b\\[[0-9]*m")
)

// Markdown lays out our own Markdown for a terminal, and writes it unchanged to anything else.
// It knows what the guides use: headings, paragraphs, lists, code blocks and tables.
func (s *Screen) Markdown(text string) {
	if s.width == 0 {
		s.Write(text)
		return
	}
	for lines := strings.Split(strings.TrimSpace(text), "\n"); len(lines) > 0; {
		lines = lines[s.block(lines):]
	}
}

// block writes the block that lines begin with, and returns how many lines it has.
func (s *Screen) block(lines []string) int {
	first := strings.TrimSpace(lines[0])
	switch {
	case first == "":
		s.BlankLine()
		return 1
	case strings.HasPrefix(first, "#"):
		title := strings.TrimLeft(first, "# ")
		s.wrap("", "", s.Paint(Bold, title))
		s.Write(s.Paint(Dim, strings.Repeat("─", min(Width(title), s.width))) + "\n")
		return 1
	case strings.HasPrefix(first, "```"):
		n := lengthUntil(lines, func(line string) bool { return strings.TrimSpace(line) == "```" })
		for _, line := range lines[1:n] {
			s.Write(strings.TrimRight("    "+line, " ") + "\n") // not wrapped, so that it can be copied
		}
		return min(n+1, len(lines))
	case strings.HasPrefix(first, "|"):
		n := lengthUntil(lines, func(line string) bool { return !strings.HasPrefix(strings.TrimSpace(line), "|") })
		s.markdownTable(lines[:n])
		return n
	}
	n := lengthUntil(lines, blockStart.MatchString)
	marker := listItem.FindString(lines[0])
	text := strings.Join(lines[:n], " ")[len(marker):]
	s.wrap(strings.Replace(marker, "-", "•", 1), strings.Repeat(" ", len(marker)), s.inline(text))
	return n
}

// lengthUntil returns the index of the first line after the first that ends a block.
func lengthUntil(lines []string, ends func(string) bool) int {
	if i := slices.IndexFunc(lines[1:], ends); i >= 0 {
		return i + 1
	}
	return len(lines)
}

// markdownTable writes each row as its first cell with the others below. The guides' cells are
// sentences, which columns would cut into slivers.
func (s *Screen) markdownTable(lines []string) {
	titles := cellsOf(lines[0])
	for _, line := range lines[min(2, len(lines)):] {
		for i, cell := range cellsOf(line) {
			label := ""
			if i < len(titles) && titles[i] != "" && len(titles) > 2 {
				label = s.Paint(Dim, titles[i]+":") + " "
			}
			if i == 0 {
				s.wrap("  ", "  ", s.inline(cell))
			} else if cell != "" {
				s.wrap("      ", "      ", label+s.inline(cell))
			}
		}
	}
}

func cellsOf(row string) []string {
	const escapedBar = "\x00"
	cells := strings.Split(strings.Trim(strings.ReplaceAll(strings.TrimSpace(row), `\|`, escapedBar), "|"), "|")
	for i, cell := range cells {
		cells[i] = strings.ReplaceAll(strings.TrimSpace(cell), escapedBar, "|")
	}
	return cells
}

// inline replaces the marks within a paragraph. Without color, code keeps its backquotes.
func (s *Screen) inline(text string) string {
	return span.ReplaceAllStringFunc(text, func(marked string) string {
		parts := span.FindStringSubmatch(marked)
		code := parts[1]
		bold := parts[2]
		title := parts[3]
		target := parts[4]
		switch {
		case code != "" && !s.color:
			return marked
		case code != "":
			return s.Paint(Bold, code)
		case bold != "":
			return s.Paint(Bold, styling.ReplaceAllString(s.inline(bold), ""))
		case strings.HasPrefix(target, "http"):
			return s.inline(title) + " (" + target + ")"
		case title != "": // a heading of this guide, or a file of the repository
			return s.inline(title)
		}
		return parts[5]
	})
}

// wrap writes styled text in lines that fit. The first begins with first, and the others with indent.
func (s *Screen) wrap(first, indent, text string) {
	line := first
	separator := ""
	for word := range strings.FieldsSeq(text) {
		tooLong := Width(styling.ReplaceAllString(line+separator+word, "")) > min(s.width, maxProseWidth)
		if tooLong && separator != "" {
			s.Write(line + "\n")
			line = indent
			separator = ""
		}
		line += separator + word
		separator = " "
	}
	s.Write(line + "\n")
}
