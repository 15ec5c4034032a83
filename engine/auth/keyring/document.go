package keyring

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
)

// document is a file that is being changed. A change is made twice, to the
// lines and to the tree, so that all other lines stay as somebody wrote them
// and the result can be checked. A document supports only one change.
type document struct {
	*reader
	lines []string
	tree  *yaml.Node
}

func newDocument(path string, data []byte) (*document, error) {
	d := &document{reader: newReader(path)}
	tree, err := d.read(data)
	if err != nil {
		return nil, err
	}
	d.tree = tree
	d.lines = slices.Collect(strings.Lines(string(data)))
	if last := len(d.lines) - 1; !strings.HasSuffix(d.lines[last], "\n") {
		d.lines[last] += "\n"
	}
	return d, nil
}

// text returns the changed file. If the lines cannot be edited in place, as
// within brackets, it rewrites the whole file and keeps the comments.
func (d *document) text() ([]byte, error) {
	want := appendJSON(nil, d.tree)
	text := []byte(strings.Join(d.lines, ""))
	if is, err := parse(d.path, text); err == nil && bytes.Equal(appendJSON(nil, is), want) {
		return text, nil
	}
	text, err := yaml.Dump(d.tree)
	if err != nil {
		return nil, err
	}
	if is, err := parse(d.path, text); err != nil || !bytes.Equal(appendJSON(nil, is), want) {
		return nil, errors.New(d.path + " is written in a way that cannot be changed here: change it by hand")
	}
	return text, nil
}

// field returns the value of a field, nil if it is not there.
func field(n *yaml.Node, name string) *yaml.Node {
	for i := 0; i < len(n.Content); i += 2 {
		if n.Content[i].Value == name {
			return n.Content[i+1]
		}
	}
	return nil
}

// node returns a principal as it is in the tree.
func (d *document) node(p *Principal) *yaml.Node {
	return field(d.tree, "principals").Content[slices.Index(d.principals, p)]
}

// credential returns the list that holds a key or token, and its index.
func (d *document) credential(id string) (list *yaml.Node, at int) {
	for _, p := range d.principals {
		for _, name := range []string{"keys", "tokens"} {
			list := field(d.node(p), name)
			if list == nil {
				continue
			}
			for i, item := range list.Content {
				if field(item, "id").Value == id {
					return list, i
				}
			}
		}
	}
	return nil, 0
}

// add adds an item to a list, which is a field of n.
func (d *document) add(n *yaml.Node, name, text string) error {
	added, err := parse(d.path, []byte(text))
	if err != nil {
		return err
	}
	var at, columns int
	list := field(n, name)
	switch {
	case list == nil:
		at, columns = d.end(n), n.Column-1
		text = name + ":\n" + indent(text, 2)
		list = &yaml.Node{Kind: yaml.SequenceNode}
		n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: name}, list)
	case len(list.Content) == 0:
		at, columns = list.Line, n.Column+1
		*list = yaml.Node{Kind: yaml.SequenceNode}
	default:
		at, columns = d.end(list.Content[len(list.Content)-1]), list.Column-1
		if n == d.tree {
			text = "\n" + text // a line between principals
		}
	}
	list.Content = append(list.Content, added.Content[0])
	d.lines = slices.Insert(d.lines, at, indent(text, columns))
	return nil
}

// cut removes an item of a list, with the comment above it.
func (d *document) cut(list *yaml.Node, i int) {
	n := list.Content[i]
	from, to := n.Line-1, d.end(n)
	for from > 0 && isComment(d.lines[from-1]) && indentOf(d.lines[from-1]) == list.Column-1 {
		from--
	}
	if from > 0 && to < len(d.lines) && isBlank(d.lines[to]) && isBlank(d.lines[from-1]) {
		to++ // one blank line is enough
	}
	d.lines = slices.Delete(d.lines, from, to)
	if list.Content = slices.Delete(list.Content, i, i+1); len(list.Content) == 0 {
		*list = yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"}
	}
}

// setDisabled sets the disabled field of a key or token.
func (d *document) setDisabled(n *yaml.Node, disabled bool) {
	const name = "disabled"
	value := strconv.FormatBool(disabled)
	if v := field(n, name); v != nil {
		line := []rune(d.lines[v.Line-1])
		from := min(v.Column-1, len(line))
		to := min(from+len(v.Value), len(line))
		d.lines[v.Line-1] = string(line[:from]) + value + string(line[to:])
		v.Value = value
		return
	}
	id := slices.Index(n.Content, field(n, "id"))
	d.lines = slices.Insert(d.lines, n.Content[id].Line, indent(name+": "+value+"\n", n.Column-1))
	n.Content = slices.Insert(n.Content, id+1, &yaml.Node{Kind: yaml.ScalarNode, Value: name}, &yaml.Node{Kind: yaml.ScalarNode, Value: value})
}

// end returns the number of lines up to the last one of n. Comments belong to
// it if they are indented as far.
func (d *document) end(n *yaml.Node) int {
	end, passed := len(d.lines), false
	last := n
	for last.Content != nil {
		last = last.Content[len(last.Content)-1]
	}
	for next := range nodes(d.tree) {
		if passed {
			end = next.Line - 1
			break
		}
		passed = next == last
	}
	for end > n.Line && (isBlank(d.lines[end-1]) || isComment(d.lines[end-1]) && indentOf(d.lines[end-1]) < n.Column-1) {
		end--
	}
	return end
}

func isBlank(line string) bool   { return strings.TrimSpace(line) == "" }
func isComment(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "#") }
func indentOf(line string) int   { return len(line) - len(strings.TrimLeft(line, " ")) }

// indent moves lines to the right.
func indent(text string, columns int) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if !isBlank(line) {
			b.WriteString(strings.Repeat(" ", columns))
		}
		b.WriteString(line)
	}
	return b.String()
}

// item formats lines as a list item.
func item(text string) string { return "- " + indent(text, 2)[2:] }
