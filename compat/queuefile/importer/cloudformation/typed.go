package cloudformation

import (
	"encoding/json"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

// typedText returns a text as it is, any other value as JSON, and "" for no value.
func (t *template) typedText(n *yaml.Node) (string, error) {
	value, err := t.evalTyped(n)
	if err != nil || value == nil || n.Tag == "!!null" {
		return "", err
	}
	return t.text(n, value)
}

// evalTyped is eval that keeps the numbers, booleans and nulls which are written in the template.
// To a filter policy, 5 and "5" are different.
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
