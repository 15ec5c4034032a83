package cloudformation

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

var (
	errLimit = errors.New("too much to read")
	errShape = errors.New("a value has the wrong type or the wrong number of items")
)

// UnknownTag marks a scalar whose value nobody here can know. Its text says why. Whatever needs
// it is skipped, with a note.
const UnknownTag = "!Unknown"

type unknownError string

func (e unknownError) Error() string { return string(e) }

// eval returns a string, a slice, a map, or nil for no value. Numbers and
// booleans are strings, because templates may write them either way.
func (t *template) eval(n *yaml.Node) (any, error) {
	if n == nil || n.Tag == "!!null" {
		return nil, nil
	}
	defer t.Leave()
	if !t.Enter(t.at(n)) || !t.Spend(t.at(n), len(n.Value)) {
		return nil, errLimit
	}
	if name, argument := intrinsic(n); argument != nil {
		return t.call(name, argument)
	}
	switch {
	case n.Kind == yaml.SequenceNode || n.Kind == yaml.MappingNode:
		return t.evalChildren(n, t.eval)
	case n.Tag == "!!bool":
		return strings.ToLower(n.Value), nil
	case strings.Contains(n.Value, "{{resolve:"):
		return nil, errors.New("only AWS can resolve a dynamic reference")
	}
	return n.Value, nil
}

// evalChildren evaluates a list or a mapping, and leaves out the entries without a value.
func (t *template) evalChildren(n *yaml.Node, eval func(*yaml.Node) (any, error)) (any, error) {
	if n.Kind == yaml.SequenceNode {
		items := []any{}
		for _, item := range n.Content {
			if value, err := eval(item); err != nil {
				return nil, err
			} else if value != nil {
				items = append(items, value)
			}
		}
		return items, nil
	}
	fields := map[string]any{}
	for key, field := range configfile.Fields(n) {
		if value, err := eval(field); err != nil {
			return nil, err
		} else if value != nil && t.Spend(t.at(key), len(key.Value)) {
			fields[key.Value] = value
		}
	}
	return fields, nil
}

// decode evaluates n into a Go value. No value leaves it as it is.
func (t *template) decode(n *yaml.Node, into any) error {
	value, err := t.eval(n)
	if err != nil || value == nil {
		return err
	}
	data, err := json.Marshal(value)
	if err != nil || json.Unmarshal(data, into) != nil {
		return fmt.Errorf("line %d: %w", n.Line, errShape)
	}
	if !t.Spend(t.at(n), len(data)) {
		return errLimit
	}
	return nil
}

// arguments decodes a list of a fixed length.
func (t *template) arguments(n *yaml.Node, into ...any) error {
	if len(configfile.Items(n)) != len(into) {
		return fmt.Errorf("line %d: %w", n.Line, errShape)
	}
	for i, item := range n.Content {
		if err := t.decode(item, into[i]); err != nil {
			return err
		}
	}
	return nil
}

// intrinsic recognizes both !Name and {"Fn::Name": ...}. For other nodes argument is nil.
func intrinsic(n *yaml.Node) (name string, argument *yaml.Node) {
	if strings.HasPrefix(n.Tag, "!") && !strings.HasPrefix(n.Tag, "!!") {
		bare := *n
		bare.Tag = ""
		return n.Tag[1:], &bare
	}
	if n.Kind == yaml.MappingNode && len(n.Content) == 2 {
		name, ok := strings.CutPrefix(n.Content[0].Value, "Fn::")
		if ok || name == "Ref" || name == "Condition" && n.Content[1].Kind == yaml.ScalarNode {
			return name, n.Content[1]
		}
	}
	return "", nil
}

func (t *template) call(name string, n *yaml.Node) (any, error) {
	var text, second string
	switch name {
	case UnknownTag[1:]:
		return nil, unknownError(n.Value)
	case "Ref", "GetAtt":
		if n.Kind != yaml.SequenceNode {
			return t.reference(n.Value)
		}
		if err := t.arguments(n, &text, &second); err != nil {
			return nil, err
		}
		return t.reference(text + "." + second)
	case "Sub":
		return t.substitute(n)
	case "If":
		branch, err := t.branch(configfile.Items(n))
		if err != nil {
			return nil, err
		}
		return t.eval(branch)
	case "FindInMap":
		return t.findInMap(configfile.Items(n))
	case "Condition", "Equals", "And", "Or", "Not":
		holds, err := t.logic(name, n)
		return strconv.FormatBool(holds), err
	case "Join":
		var items []string
		err := t.arguments(n, &text, &items)
		if !t.Spend(t.at(n), len(text)*len(items)) {
			return nil, errLimit
		}
		return strings.Join(items, text), err
	case "Split":
		err := t.arguments(n, &text, &second)
		return strings.Split(second, text), err
	case "Select":
		var items []any
		if err := t.arguments(n, &text, &items); err != nil {
			return nil, err
		}
		if i, err := strconv.Atoi(text); err == nil && i >= 0 && i < len(items) {
			return items[i], nil
		}
		return nil, fmt.Errorf("the list of Fn::Select has no item %q", text)
	case "Base64":
		err := t.decode(n, &text)
		return base64.StdEncoding.EncodeToString([]byte(text)), err
	case "ToJsonString":
		var data json.RawMessage
		err := t.decode(n, &data)
		return string(data), err
	}
	return nil, fmt.Errorf("the importer cannot evaluate Fn::%s", name)
}

func (t *template) logic(name string, n *yaml.Node) (bool, error) {
	switch name {
	case "Condition":
		return t.condition(n.Value)
	case "Equals":
		var a, b any
		err := t.arguments(n, &a, &b)
		return reflect.DeepEqual(a, b), err
	}
	var values []string
	err := t.decode(n, &values)
	if name == "And" {
		return !slices.Contains(values, "false"), err
	}
	return slices.Contains(values, "true") == (name == "Or"), err
}

func (t *template) condition(name string) (bool, error) {
	value, err := t.eval(configfile.Field(t.root, "Conditions", name))
	if err == nil && value != "true" && value != "false" {
		err = fmt.Errorf("%q is not a condition of this template", name)
	}
	return value == "true", err
}

// branch returns the one branch of Fn::If to evaluate: the other may refer to a resource that is off.
func (t *template) branch(items []*yaml.Node) (*yaml.Node, error) {
	if len(items) != 3 {
		return nil, errShape
	}
	holds, err := t.condition(items[0].Value)
	if holds {
		return items[1], err
	}
	return items[2], err
}

func (t *template) findInMap(items []*yaml.Node) (any, error) {
	if len(items) < 3 {
		return nil, errShape
	}
	path := make([]string, 3)
	for i := range path {
		if err := t.decode(items[i], &path[i]); err != nil {
			return nil, err
		}
	}
	found := configfile.Field(configfile.Field(t.root, "Mappings"), path...)
	if found == nil && len(items) > 3 {
		found = configfile.Field(items[3], "DefaultValue")
	}
	if found == nil {
		return nil, fmt.Errorf("the mappings have no %s", strings.Join(path, "."))
	}
	return t.eval(found)
}

var placeholder = regexp.MustCompile(`\$\{[^}]*\}`)

func (t *template) substitute(n *yaml.Node) (_ any, err error) {
	var (
		text string
		own  map[string]any
	)
	if n.Kind == yaml.SequenceNode {
		err = t.arguments(n, &text, &own)
	} else {
		err = t.decode(n, &text)
	}
	text = placeholder.ReplaceAllStringFunc(text, func(match string) string {
		name := match[2 : len(match)-1]
		if literal, ok := strings.CutPrefix(name, "!"); ok {
			return "${" + literal + "}"
		}
		value := own[name]
		if value == nil && err == nil {
			value, err = t.reference(name)
		}
		part, ok := value.(string)
		if err == nil && !ok && value != nil {
			err = fmt.Errorf("%s is not text", match)
		}
		if !t.Spend(t.at(n), len(part)) {
			part = ""
			err = errLimit
		}
		return part
	})
	return text, err
}
