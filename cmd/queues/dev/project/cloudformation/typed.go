package cloudformation

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/configfile"
)

// parseTemplate parses a template as YAML 1.1, as CloudFormation and SAM do. Unlike in YAML 1.2, the words yes, no,
// on and off are booleans unless they are quoted.
func parseTemplate(d *draft.Draft, path string, data []byte) *yaml.Node {
	root := d.ParseYAML(path, data)
	if json.Valid(data) {
		return root
	}

	for section, content := range configfile.Fields(root) {
		// The keys of a mapping are looked up by values, so both must be read in the same way.
		markBooleans(content, section.Value == "Mappings")
	}
	return root
}

func markBooleans(n *yaml.Node, includeKeys bool) {
	isPlain := n.Tag == "!!str" && n.Style == 0
	if isPlain && (isTrue(n.Value) || isFalse(n.Value)) {
		n.Tag = "!!bool"
		n.Value = strconv.FormatBool(isTrue(n.Value))
	}

	for i, child := range n.Content {
		if isKey := n.Kind == yaml.MappingNode && i%2 == 0; includeKeys || !isKey {
			markBooleans(child, includeKeys)
		}
	}
}

// isTrue reports whether text means true in YAML 1.1.
func isTrue(text string) bool {
	return slices.Contains([]string{"true", "yes", "on"}, strings.ToLower(text))
}

// isFalse reports whether text means false in YAML 1.1.
func isFalse(text string) bool {
	return slices.Contains([]string{"false", "no", "off"}, strings.ToLower(text))
}

// typedText evaluates n with evalTyped. It returns a string unchanged, any other value as JSON, and "" for
// no value.
func (t *template) typedText(n *yaml.Node) (string, error) {
	value, err := t.evalTyped(n)
	if err != nil {
		return "", err
	}
	if value == nil || n.Tag == "!!null" {
		return "", nil
	}
	return t.text(n, value)
}

// toJSONString evaluates Fn::ToJsonString. It must preserve types, because an event filter for
// "true" instead of true would delete the messages that it is meant to select.
func (t *template) toJSONString(n *yaml.Node) (string, error) {
	text, err := t.typedText(n)
	return text, asPartial(err)
}

// evalTyped is like eval, but preserves literal numbers, booleans and nulls, because filters distinguish 5
// from "5".
func (t *template) evalTyped(n *yaml.Node) (any, error) {
	defer t.Leave()
	if !t.Enter(t.at(n)) || !t.Spend(t.at(n), len(n.Value)) {
		return nil, errLimit
	}

	name, argument := intrinsic(n)
	isNumber := n.Tag == "!!int" || n.Tag == "!!float"
	switch {
	case name == "If":
		branch, err := t.branch(configfile.Items(argument))
		if err != nil {
			return nil, err
		}
		return t.evalTyped(branch)
	case argument != nil:
		return t.eval(n)
	case n.Kind == yaml.SequenceNode || n.Kind == yaml.MappingNode:
		return t.evalChildren(n, t.evalTyped)
	case n.Tag == "!!null":
		return json.RawMessage("null"), nil
	case n.Tag == "!!bool":
		return strings.EqualFold(n.Value, "true"), nil
	case isNumber && json.Valid([]byte(n.Value)):
		return json.Number(n.Value), nil
	}
	return t.eval(n)
}
