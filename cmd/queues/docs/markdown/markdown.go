// Package markdown parses GitHub's Markdown with goldmark, and returns a small tree of elements.
// The terminal and the link check share that tree, so they agree on every heading and link.
package markdown

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	gfm "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// Node is an element or a piece of text.
type Node struct {
	// Tag is the name of the equivalent HTML element, such as "p" or "h2". It is empty for text.
	Tag string
	// Text is the content of a text node, "code" or "pre".
	Text string
	// ID is the anchor that GitHub gives a heading.
	ID string
	// Href is the target of "a" or "img" as written, and Title is the optional title of a link.
	Href  string
	Title string
	// Start is the first number of an "ol".
	Start    int
	Children []Node
}

// PlainText returns the text of a node and its descendants without formatting.
func (n Node) PlainText() string {
	var all strings.Builder
	for _, node := range Flatten([]Node{n}) {
		all.WriteString(node.Text)
	}
	return all.String()
}

// Flatten returns nodes and all their descendants in document order.
func Flatten(nodes []Node) []Node { return appendFlattened(nil, nodes) }

func appendFlattened(all, nodes []Node) []Node {
	for _, node := range nodes {
		all = appendFlattened(append(all, node), node.Children)
	}
	return all
}

// Parse returns the blocks of a document. It omits raw HTML, including comments.
func Parse(source string) []Node {
	c := converter{source: []byte(source), anchors: map[string]int{}}
	parser := goldmark.New(goldmark.WithExtensions(extension.Table)).Parser()
	return c.children(parser.Parse(text.NewReader(c.source)))
}

type converter struct {
	source []byte
	// anchors counts the headings that have each anchor so far.
	anchors map[string]int
}

// tags has the elements that need no attributes.
var tags = map[ast.NodeKind]string{
	ast.KindParagraph:     "p",
	ast.KindTextBlock:     "p",
	ast.KindBlockquote:    "blockquote",
	ast.KindListItem:      "li",
	ast.KindThematicBreak: "hr",
	gfm.KindTableHeader:   "tr",
	gfm.KindTableRow:      "tr",
	gfm.KindTableCell:     "td",
}

func (c converter) children(parent ast.Node) (nodes []Node) {
	for child := parent.FirstChild(); child != nil; child = child.NextSibling() {
		nodes = append(nodes, c.convert(child))
	}
	return slices.DeleteFunc(nodes, func(n Node) bool { return n.Tag == "" && n.Text == "" })
}

func (c converter) convert(from ast.Node) Node {
	node := Node{Tag: tags[from.Kind()], Children: c.children(from)}
	switch from := from.(type) {
	case *ast.Text:
		node.Text = c.text(from)
	case *ast.CodeSpan:
		return Node{Tag: "code", Text: strings.ReplaceAll(node.PlainText(), "\n", " ")}
	case *ast.FencedCodeBlock, *ast.CodeBlock:
		return Node{Tag: "pre", Text: strings.TrimSuffix(string(from.Lines().Value(c.source)), "\n")}
	case *ast.AutoLink:
		return Node{Tag: "a", Href: string(from.URL(c.source)), Children: []Node{{Text: string(from.Label(c.source))}}}
	case *ast.Link:
		node.Tag = "a"
		node.Href = string(from.Destination)
		node.Title = string(from.Title)
	case *ast.Image:
		return Node{Tag: "img", Href: string(from.Destination)}
	case *ast.Heading:
		node.Tag = fmt.Sprint("h", from.Level)
		node.ID = c.anchor(node.PlainText())
	case *ast.Emphasis:
		node.Tag = "i"
		if from.Level == 2 {
			node.Tag = "b"
		}
	case *ast.List:
		node.Tag = "ul"
		if from.IsOrdered() {
			node.Tag = "ol"
			node.Start = from.Start
		}
	case *gfm.Table:
		node.Tag = "table"
		node.Children = []Node{{Tag: "thead", Children: node.Children[:1]}, {Tag: "tbody", Children: node.Children[1:]}}
	}
	return node
}

// text resolves escapes outside code, and turns a line break into a space.
func (c converter) text(from *ast.Text) string {
	if from.IsRaw() {
		return string(from.Value(c.source))
	}

	resolved := util.UnescapePunctuations(from.Value(c.source))
	resolved = util.ResolveNumericReferences(resolved)
	resolved = util.ResolveEntityNames(resolved)
	value := string(resolved)
	if from.SoftLineBreak() || from.HardLineBreak() {
		return value + " "
	}
	return value
}

// anchor returns the URL fragment for a heading, with a numeric suffix if an earlier heading had the same
// fragment. It follows GitHub's rules, which differ from goldmark's for underscores and non-ASCII letters.
func (c converter) anchor(heading string) string {
	anchor := strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-', r == '_', unicode.IsLetter(r), unicode.IsNumber(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)

	c.anchors[anchor]++
	if earlier := c.anchors[anchor] - 1; earlier > 0 {
		return fmt.Sprintf("%s-%d", anchor, earlier)
	}
	return anchor
}
