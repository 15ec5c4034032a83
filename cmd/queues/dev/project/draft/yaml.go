package draft

import (
	"encoding/json"
	"errors"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

// ParseYAML returns the top node of a YAML or JSON file. After an error it returns nil.
func (d *Draft) ParseYAML(path string, data []byte) *yaml.Node {
	r := configfile.Reader{File: path, AllowAliases: true, SecondDocumentAdvice: "put each document in a separate file"}
	document := r.Load(data)
	if problems, failed := errors.AsType[configfile.Problems](r.Err()); failed {
		d.errors = append(d.errors, problems...)
		return nil
	}

	if !json.Valid(data) {
		return d.expand(path, document.Content[0])
	}

	// JSON has no aliases, so it needs no copy and costs less. A CDK application can have many large templates.
	size := 0
	for range configfile.Nodes(document) {
		size += stepCost / 4
	}
	if !d.Spend(Place{File: path}, size) {
		return nil
	}
	return document.Content[0]
}

// expand returns a copy of n without aliases and merge keys.
func (d *Draft) expand(path string, n *yaml.Node) *yaml.Node {
	defer d.Leave()
	if !d.Enter(Place{File: path, Line: n.Line}) {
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

	merged := configfile.Field(&out, "<<")
	if merged == nil {
		return &out
	}
	unmerged := out
	sources := []*yaml.Node{merged}
	if merged.Kind == yaml.SequenceNode {
		sources = merged.Content
	}

	out.Content = nil
	seen := map[string]bool{"<<": true}
	for _, source := range append([]*yaml.Node{&unmerged}, sources...) {
		for key, value := range configfile.Fields(source) {
			if !seen[key.Value] {
				seen[key.Value] = true
				out.Content = append(out.Content, key, value)
			}
		}
	}
	return &out
}
