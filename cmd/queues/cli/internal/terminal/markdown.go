package terminal

import (
	"fmt"
	"regexp"
	"strings"

	"queues/cmd/queues/docs/markdown"
)

// maxProseWidth keeps lines short enough to read on a wide terminal.
const maxProseWidth = 100

var styling = regexp.MustCompile("\x1b\\[[0-9]*m")

// Markdown formats trusted Markdown for a terminal, and writes it unchanged to a pipe or file.
func (s *Screen) Markdown(text string) {
	if s.width == 0 {
		s.Write(text)
		return
	}
	for i, block := range markdown.Parse(text) {
		if i > 0 {
			s.BlankLine()
		}
		s.block(block, "", "")
	}
}

// block writes a block. Its first line begins with first, and its other lines with indent.
func (s *Screen) block(node markdown.Node, first, indent string) {
	switch node.Tag {
	case "h1", "h2", "h3", "h4", "h5", "h6":
		title := node.PlainText()
		s.wrap(first, indent, s.Paint(Bold, title))
		s.Write(s.Paint(Dim, strings.Repeat("─", min(Width(title), s.width))) + "\n")
	case "pre":
		for line := range strings.SplitSeq(node.Text, "\n") {
			s.Write(strings.TrimRight(first+"    "+line, " ") + "\n") // not wrapped, so that it can be copied
			first = indent
		}
	case "ul", "ol":
		for i, item := range node.Children {
			marker := "• "
			if node.Tag == "ol" {
				marker = fmt.Sprintf("%d. ", node.Start+i)
			}
			s.blocks(item.Children, indent+marker, indent+strings.Repeat(" ", Width(marker)))
		}
	case "blockquote":
		s.blocks(node.Children, first+"│ ", indent+"│ ")
	case "table":
		s.markdownTable(node, indent)
	default:
		s.wrap(first, indent, s.inline(node))
	}
}

func (s *Screen) blocks(nodes []markdown.Node, first, indent string) {
	for _, node := range nodes {
		s.block(node, first, indent)
		first = indent
	}
}

// markdownTable writes each row as its first cell with the other cells below, because most
// cells are sentences that do not fit into narrow columns.
func (s *Screen) markdownTable(table markdown.Node, indent string) {
	head := table.Children[0]
	body := table.Children[1]
	titles := head.Children[0].Children

	// A header in the shape of a row names the cells that get no label.
	hasLabels := len(titles) > 2
	if title := titles[0].PlainText(); title != "" {
		s.wrap(indent+"  ", indent+"  ", s.Paint(Dim, title+":"))
	}
	if len(titles) == 2 && titles[1].PlainText() != "" {
		s.wrap(indent+"      ", indent+"      ", s.Paint(Dim, titles[1].PlainText()+":"))
	}

	for _, row := range body.Children {
		for i, cell := range row.Children {
			label := ""
			if title := titles[i].PlainText(); title != "" && hasLabels {
				label = s.Paint(Dim, title+":") + " "
			}
			if i == 0 {
				s.wrap(indent+"  ", indent+"  ", s.inline(cell))
			} else if len(cell.Children) > 0 {
				s.wrap(indent+"      ", indent+"      ", label+s.inline(cell))
			}
		}
	}
}

// inline returns the styled text of a node. Without color, code keeps its backquotes.
func (s *Screen) inline(node markdown.Node) string {
	text := node.Text
	for _, child := range node.Children {
		text += s.inline(child)
	}

	switch {
	case node.Tag == "code" && !s.color:
		return "`" + text + "`"
	case node.Tag == "code", node.Tag == "b":
		return s.Paint(Bold, styling.ReplaceAllString(text, ""))
	case strings.HasPrefix(node.Href, "http") && node.Href != text:
		return text + " (" + node.Href + ")"
	}
	return text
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
