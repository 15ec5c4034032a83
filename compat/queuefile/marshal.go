package queuefile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Marshal encodes a file as YAML without validating it.
func Marshal(f *File) ([]byte, error) {
	data, err := json.Marshal(f)
	if err != nil {
		return nil, err
	}
	root := nodeOf(decoder(string(data)), grammar())
	return yaml.Dump(root,
		yaml.WithCompactSeqIndent(false), yaml.WithQuotePreference(yaml.QuoteDouble), yaml.WithLineWidth(-1))
}

// nodeOf converts the next JSON value in d to a YAML node, and preserves the order of its keys. It
// unquotes attributes that s describes as numbers, booleans or documents.
func nodeOf(d *json.Decoder, s *shape) *yaml.Node {
	token, _ := d.Token() // the JSON is valid
	switch v := token.(type) {
	case nil:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: "null"}
	case string:
		if s.kind == boolean {
			v = strings.ToLower(v)
		}
		// Attributes are always strings. Write a number, boolean or document as that type instead.
		if (s.kind == integer || s.kind == boolean || s.kind == document) && json.Valid([]byte(v)) {
			return nodeOf(decoder(v), anyValue)
		}

		n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: v}
		if v == "<<" || json.Valid([]byte(v)) || strings.ContainsAny(v, "\n\r\u0085\u2028\u2029") {
			n.Style = yaml.DoubleQuotedStyle
		}
		return n
	case json.Delim:
		n := &yaml.Node{Kind: yaml.SequenceNode}
		if v == '{' {
			n.Kind = yaml.MappingNode
		}

		for d.More() {
			var field *shape
			if n.Kind == yaml.MappingNode {
				key := nodeOf(d, anyValue)
				n.Content = append(n.Content, key)
				field = s.fields[key.Value]
			}
			n.Content = append(n.Content, nodeOf(d, cmp.Or(field, s.each, anyValue)))
		}
		_, _ = d.Token() // the closing bracket
		return n
	}

	return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(token)}
}
