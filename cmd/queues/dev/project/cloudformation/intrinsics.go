package cloudformation

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

// eval evaluates a node and its intrinsic functions to a string, a slice, a map, or nil for no value.
// Numbers and booleans become strings, because templates may write them either way.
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
	}
	return t.resolveDynamic(n, n.Value)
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

// decode evaluates n and stores the result in into, like json.Unmarshal. If n has no value, into is
// unchanged.
func (t *template) decode(n *yaml.Node, into any) error {
	value, err := t.eval(n)
	if err != nil {
		return asPartial(err)
	}
	if value == nil {
		return nil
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

// arguments decodes the items of an intrinsic function's argument list, which must have one item for each
// pointer in into.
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

// intrinsic returns the name and argument of an intrinsic function, written as !Name or {"Fn::Name": ...}.
// For other nodes, argument is nil.
func intrinsic(n *yaml.Node) (name string, argument *yaml.Node) {
	if strings.HasPrefix(n.Tag, "!") && !strings.HasPrefix(n.Tag, "!!") {
		bare := *n
		bare.Tag = ""
		return n.Tag[1:], &bare
	}

	if n.Kind == yaml.MappingNode && len(n.Content) == 2 {
		name, ok := strings.CutPrefix(n.Content[0].Value, "Fn::")
		isCondition := name == "Condition" && n.Content[1].Kind == yaml.ScalarNode
		if ok || name == "Ref" || isCondition {
			return name, n.Content[1]
		}
	}
	return "", nil
}

// call evaluates the named intrinsic function with the argument n.
func (t *template) call(name string, n *yaml.Node) (any, error) {
	switch name {
	case UnknownTag[1:]:
		return nil, unknownError(n.Value)
	case InvalidTag[1:]:
		return nil, invalidError(n.Value)
	case "ImportValue":
		var exportName string
		if err := t.decode(n, &exportName); err != nil {
			return nil, err
		}
		return t.sharedValue(exportKind, exportName)
	case "GetStackOutput":
		return t.stackOutput(n)
	case "Ref", "GetAtt":
		if n.Kind != yaml.SequenceNode {
			var target string
			if err := t.decode(n, &target); err != nil {
				return nil, err
			}
			return t.reference(target)
		}

		var parts []string
		if err := t.decode(n, &parts); err != nil {
			return nil, err
		}
		return t.reference(strings.Join(parts, "."))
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
		if err != nil {
			return nil, err
		}
		return strconv.FormatBool(holds), nil
	case "Join":
		var delimiter string
		var items []string
		if err := t.arguments(n, &delimiter, &items); err != nil {
			return nil, err
		}
		if !t.Spend(t.at(n), len(delimiter)*len(items)) {
			return nil, errLimit
		}
		return strings.Join(items, delimiter), nil
	case "Split":
		var delimiter, source string
		if err := t.arguments(n, &delimiter, &source); err != nil {
			return nil, err
		}
		return strings.Split(source, delimiter), nil
	case "Select":
		var index string
		var items []any
		if err := t.arguments(n, &index, &items); err != nil {
			return nil, err
		}
		if i, err := strconv.Atoi(index); err == nil && i >= 0 && i < len(items) {
			return items[i], nil
		}
		return nil, fmt.Errorf("the list of Fn::Select has no item %q", index)
	case "Base64":
		var text string
		if err := t.decode(n, &text); err != nil {
			return nil, err
		}
		return base64.StdEncoding.EncodeToString([]byte(text)), nil
	case "ToJsonString":
		return t.toJSONString(n)
	}

	return nil, fmt.Errorf("the importer cannot evaluate Fn::%s", name)
}

// logic evaluates Condition, Fn::Equals, Fn::And, Fn::Or or Fn::Not.
func (t *template) logic(name string, n *yaml.Node) (bool, error) {
	switch name {
	case "Condition":
		return t.condition(n.Value)
	case "Equals":
		var a, b any
		if err := t.arguments(n, &a, &b); err != nil {
			return false, err
		}
		return reflect.DeepEqual(a, b), nil
	}

	var values []string
	if err := t.decode(n, &values); err != nil {
		return false, err
	}
	if name == "And" {
		return !slices.Contains(values, "false"), nil
	}

	anyTrue := slices.Contains(values, "true")
	if name == "Not" {
		return !anyTrue, nil
	}
	return anyTrue, nil
}

func (t *template) condition(name string) (bool, error) {
	value, err := t.eval(configfile.Field(t.root, "Conditions", name))
	if err != nil {
		return false, asPartial(err)
	}

	if value != "true" && value != "false" {
		err := fmt.Errorf("%q is not a condition of this template", name)
		if t.hasMacros {
			return false, err
		}
		return false, invalid("%v", err)
	}
	return value == "true", nil
}

// branch returns the selected branch of Fn::If without evaluating either branch, because the other branch
// may refer to a disabled resource.
func (t *template) branch(items []*yaml.Node) (*yaml.Node, error) {
	if len(items) != 3 {
		return nil, errShape
	}

	holds, err := t.condition(items[0].Value)
	if err != nil {
		return nil, err
	}
	if holds {
		return items[1], nil
	}
	return items[2], nil
}

// selectBranch returns the node that any Fn::If at the top of n selects, without evaluating that node.
func (t *template) selectBranch(n *yaml.Node) (_ *yaml.Node, err error) {
	for n != nil {
		name, argument := intrinsic(n)
		if name != "If" {
			break
		}
		if n, err = t.branch(configfile.Items(argument)); err != nil {
			return nil, err
		}
	}
	return n, nil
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

var placeholder = regexp.MustCompile(`\$\{([^}]*)\}`)

// substitute evaluates Fn::Sub.
func (t *template) substitute(n *yaml.Node) (any, error) {
	var variables map[string]any
	if n.Kind == yaml.SequenceNode {
		if len(n.Content) != 2 {
			return nil, fmt.Errorf("line %d: %w", n.Line, errShape)
		}
		if err := t.decode(n.Content[1], &variables); err != nil {
			return nil, err
		}
		n = n.Content[0]
	}

	// A literal is not evaluated first, because its dynamic references may contain placeholders.
	text := n.Value
	if !isLiteral(n, yaml.ScalarNode) {
		if err := t.decode(n, &text); err != nil {
			return nil, err
		}
	}

	text, err := t.replaceAll(n, placeholder, text, func(name string) (any, error) {
		if literal, ok := strings.CutPrefix(name, "!"); ok {
			return "${" + literal + "}", nil
		}
		name = strings.TrimSpace(name)
		if value := variables[name]; value != nil {
			return value, nil
		}
		return t.reference(name)
	})
	if err != nil {
		return nil, err
	}

	return t.resolveDynamic(n, text)
}

// replaceAll replaces each match of pattern with the value that lookup returns for the match's first group.
func (t *template) replaceAll(at *yaml.Node, pattern *regexp.Regexp, text string, lookup func(string) (any, error)) (string, error) {
	if !t.Spend(t.at(at), len(text)) {
		return "", errLimit
	}

	var out strings.Builder
	end := 0
	for _, match := range pattern.FindAllStringSubmatchIndex(text, -1) {
		value, err := lookup(text[match[2]:match[3]])
		if err != nil {
			return "", asPartial(err)
		}

		part, isText := value.(string)
		if !isText && value != nil {
			return "", fmt.Errorf("%s is not a string", text[match[0]:match[1]])
		}
		if !t.Spend(t.at(at), len(part)) {
			return "", errLimit
		}
		out.WriteString(text[end:match[0]] + part)
		end = match[1]
	}

	return out.String() + text[end:], nil
}
