package draft

import (
	"iter"

	"go.yaml.in/yaml/v4"
)

// ParseYAML returns the top node of a YAML or JSON file. After an error it returns nil.
func (d *Draft) ParseYAML(path string, data []byte) *yaml.Node {
	var document yaml.Node
	if err := yaml.Unmarshal(data, &document); err != nil {
		d.Fail(Place{File: path}, "%v", err)
		return nil
	}
	if len(document.Content) == 0 {
		return nil
	}
	return d.expand(path, document.Content[0])
}

// expand returns a copy of n without aliases and merge keys.
func (d *Draft) expand(path string, n *yaml.Node) *yaml.Node {
	defer d.Leave()
	if !d.Enter(Place{path, n.Line}) {
		return &yaml.Node{}
	}
	if n.Alias != nil {
		return d.expand(path, n.Alias)
	}
	out := *n
	out.Content = nil
	for _, child := range n.Content {
		out.Content = append(out.Content, d.expand(path, child))
	}
	merged := Field(&out, "<<")
	if merged == nil {
		return &out
	}
	own, sources := out, []*yaml.Node{merged}
	if merged.Kind == yaml.SequenceNode {
		sources = merged.Content
	}
	out.Content = nil
	seen := map[string]bool{"<<": true}
	for _, source := range append([]*yaml.Node{&own}, sources...) {
		for key, value := range Fields(source) {
			if !seen[key.Value] {
				seen[key.Value], out.Content = true, append(out.Content, key, value)
			}
		}
	}
	return &out
}

// Fields yields the keys and values of a mapping, and nothing for another node.
func Fields(n *yaml.Node) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(key, value *yaml.Node) bool) {
		for i := 0; n != nil && n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
			if !yield(n.Content[i], n.Content[i+1]) {
				return
			}
		}
	}
}

// Field returns the node at a path of keys, or nil.
func Field(n *yaml.Node, path ...string) *yaml.Node {
	if len(path) == 0 {
		return n
	}
	for key, value := range Fields(n) {
		if key.Value == path[0] {
			return Field(value, path[1:]...)
		}
	}
	return nil
}

// Text returns the scalar at a path of keys, or "".
func Text(n *yaml.Node, path ...string) string {
	if n = Field(n, path...); n != nil {
		return n.Value
	}
	return ""
}

// Items returns the items of a sequence, and nil for another node.
func Items(n *yaml.Node) []*yaml.Node {
	if n == nil || n.Kind != yaml.SequenceNode {
		return nil
	}
	return n.Content
}
