package serverless

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/cloudformation"
	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/configfile"
)

// The syntax is at https://www.serverless.com/framework/docs/guides/variables.
var (
	// variableStart matches the start of a variable, but not a placeholder of Fn::Sub such as ${Queue.Arn}
	// or ${AWS::Region}.
	variableStart = regexp.MustCompile(`\$\{\s*[a-z][\w.-]*[:(]`)
	sourceForm    = regexp.MustCompile(`(?s)^([a-z][\w.-]*)(?:\((.*?)\))?(?::(.*))?$`)
	// externalSource matches the sources whose values the user supplies at deployment.
	externalSource = regexp.MustCompile(`\b(env|opt|param):`)
	// pseudoParameter is the form of the plugin serverless-pseudo-parameters.
	pseudoParameter = regexp.MustCompile(`#\{(AWS::\w+)\}`)
)

// unknown returns a placeholder for a value that is not available locally. It causes a warning only if the
// value is needed.
func unknown(at *yaml.Node, format string, args ...any) *yaml.Node {
	return &yaml.Node{
		Kind:  yaml.ScalarNode,
		Tag:   cloudformation.UnknownTag,
		Line:  at.Line,
		Value: fmt.Sprintf(format, args...),
	}
}

// invalid returns a placeholder for a value that the framework could not resolve either. It causes an
// error only if the value is needed.
func invalid(at *yaml.Node, format string, args ...any) *yaml.Node {
	n := unknown(at, format, args...)
	n.Tag = cloudformation.InvalidTag
	return n
}

// isUnknown reports whether n is the result of unknown or invalid.
func isUnknown(n *yaml.Node) bool {
	return n != nil && (n.Tag == cloudformation.UnknownTag || n.Tag == cloudformation.InvalidTag)
}

// resolveAll returns a deep copy of n with all variables resolved.
func (s *service) resolveAll(n *yaml.Node) *yaml.Node {
	if n == nil {
		return nil
	}

	defer s.Leave()
	if !s.Enter(s.at(n)) {
		return unknown(n, "it refers to itself")
	}

	resolved := *s.resolve(n)
	resolved.Content = slices.Clone(resolved.Content)
	for i, child := range resolved.Content {
		resolved.Content[i] = s.resolveAll(child)
	}
	return &resolved
}

// resolve replaces the variables in a scalar. If the scalar is a single variable, the result can be a list
// or mapping whose children are still unresolved.
func (s *service) resolve(n *yaml.Node) *yaml.Node {
	if n.Kind != yaml.ScalarNode || isUnknown(n) {
		return n
	}

	defer s.Leave()
	if !s.Enter(s.at(n)) {
		return unknown(n, "it refers to itself")
	}

	hasOwnTag := !strings.HasPrefix(n.Tag, "!!")
	resolved := *n
	resolved.Value = ""
	rest := n.Value
	for start := variableStart.FindStringIndex(rest); start != nil; start = variableStart.FindStringIndex(rest) {
		resolved.Value += rest[:start[0]]
		var expression string
		expression, rest = draft.CutAtBrace(rest[start[0]+len("${"):])
		value := s.evaluate(n, expression)
		isWhole := resolved.Value == "" && rest == "" && !hasOwnTag
		switch {
		case isUnknown(value) || isWhole:
			return value
		case value.Kind != yaml.ScalarNode || !s.Spend(s.at(n), len(resolved.Value)+len(value.Value)):
			return unknown(n, "${%s} is not a string", expression)
		}
		resolved.Value += value.Value
	}
	resolved.Value += rest

	if pseudoParameter.MatchString(resolved.Value) {
		resolved.Tag = "!Sub"
		resolved.Value = pseudoParameter.ReplaceAllString(resolved.Value, "$${$1}")
	}
	return &resolved
}

// evaluate returns the first of an expression's alternatives that has a value.
func (s *service) evaluate(at *yaml.Node, expression string) *yaml.Node {
	var skipped *yaml.Node
	for _, alternative := range splitAlternatives(expression) {
		value := s.alternative(at, strings.TrimSpace(alternative))
		switch {
		case isUnknown(value):
			skipped = cmp.Or(skipped, value)
		case value != nil && value.Tag != "!!null":
			if skipped != nil {
				s.Note(s.at(at), "using the fallback value: %s", skipped.Value)
			}
			return value
		case strings.TrimSpace(alternative) == "null":
			return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null", Line: at.Line}
		}
	}

	if !externalSource.MatchString(expression) {
		return cmp.Or(skipped, invalid(at, "${%s} has no value", expression))
	}
	return cmp.Or(skipped, unknown(at, "${%s} has no value: pass --parameter NAME=VALUE for opt and param, or set the environment variable for env", expression))
}

// splitAlternatives splits at the commas outside quotes, braces and parentheses.
func splitAlternatives(expression string) (all []string) {
	var quote rune
	depth := 0
	start := 0

	for i, c := range expression {
		switch {
		case c == quote:
			quote = 0
		case quote != 0:
			continue
		case c == '\'' || c == '"':
			quote = c
		case c == '{' || c == '(':
			depth++
		case c == '}' || c == ')':
			depth--
		case c == ',' && depth == 0:
			all = append(all, expression[start:i])
			start = i + 1
		}
	}
	return append(all, expression[start:])
}

// alternative evaluates one of a variable's comma-separated alternatives. It returns nil if the
// alternative has no value.
func (s *service) alternative(at *yaml.Node, text string) *yaml.Node {
	_, notNumber := strconv.ParseFloat(text, 64)
	switch {
	case text == "" || text == "null":
		return nil
	case len(text) >= 2 && (text[0] == '\'' || text[0] == '"'):
		return s.resolve(scalar(at, text[1:len(text)-1]))
	case notNumber == nil || text == "true" || text == "false":
		return scalar(at, text)
	}

	inner := s.resolve(scalar(at, text))
	parts := sourceForm.FindStringSubmatch(inner.Value)
	if isUnknown(inner) || parts == nil || strings.HasPrefix(text, "${") {
		return inner
	}
	return s.source(at, parts[1], strings.Trim(parts[2], `'" `), strings.TrimSpace(parts[3]))
}

// source evaluates ${name(argument):address}. It returns nil if the variable has no value.
func (s *service) source(at *yaml.Node, name, argument, address string) *yaml.Node {
	option, isGiven := s.options[address]
	switch {
	case isGiven && (name == "opt" || name == "param"):
		s.used[address] = true
		return scalar(at, option)
	case name == "opt":
		return nil
	case name == "self":
		return s.self(at, address)
	case name == "param":
		return s.parameter(address)
	case name == "env":
		return s.variable(at, address)
	case name == "file":
		return s.file(at, argument, address)
	case name == "construct":
		return s.constructVariable(at, address)
	case name == "sls" && address == "stage":
		return scalar(at, s.stage())
	case name == "aws" && address == "region":
		return scalar(at, s.Region)
	case name == "aws" && address == "accountId":
		return scalar(at, s.Account)
	}
	return unknown(at, "the variable source %s is not supported", name)
}

// self evaluates ${self:address}, including the framework's defaults for the stage and region.
func (s *service) self(at *yaml.Node, address string) *yaml.Node {
	if option := s.options[strings.TrimPrefix(address, "provider.")]; option != "" && (address == "provider.stage" || address == "provider.region") {
		return scalar(at, option)
	}
	if address == "service" || address == "service.name" {
		return cmp.Or(s.walk(s.root, []string{"service", "name"}), s.walk(s.root, []string{"service"}))
	}

	found := s.walk(s.root, keysOf(address))
	fallback := map[string]string{"provider.stage": "dev", "provider.region": s.Region}[address]
	if found == nil && fallback != "" {
		return scalar(at, fallback)
	}
	return found
}

// parameter evaluates ${param:name} from the file's parameters for the current or default stage.
func (s *service) parameter(name string) *yaml.Node {
	for _, stage := range []string{s.stage(), "default"} {
		if found := cmp.Or(s.walk(s.root, []string{"stages", stage, "params", name}), s.walk(s.root, []string{"params", stage, name})); found != nil {
			return found
		}
	}
	return nil
}

// variable evaluates ${env:name} from the environment or the .env files.
func (s *service) variable(at *yaml.Node, name string) *yaml.Node {
	value, isSet := s.LookupEnv(name)
	if !isSet {
		value, isSet = s.fromDotEnv(at, name)
	}
	if !isSet {
		return nil
	}
	return scalar(at, value)
}

// file evaluates ${file(name):address}. The returned nodes get the line number of at.
func (s *service) file(at *yaml.Node, name, address string) *yaml.Node {
	if !slices.Contains([]string{".yml", ".yaml", ".json"}, filepath.Ext(name)) {
		return unknown(at, "cannot read %s, because only YAML and JSON files are supported", name)
	}

	path := s.at(at).Beside(name)
	data, err := s.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return invalid(at, "the file %s does not exist", name)
	}
	if err != nil {
		return unknown(at, "%v", err)
	}
	if strings.TrimSpace(string(data)) == "" || !s.Spend(s.at(at), len(data)) {
		return nil
	}

	root := s.ParseYAML(path, data)
	if root == nil {
		return nil
	}

	for n := range configfile.Nodes(root) {
		n.Line = at.Line
	}
	return s.walk(root, keysOf(address))
}

func keysOf(address string) []string {
	return strings.FieldsFunc(address, func(c rune) bool { return c == '.' })
}

// walk returns the node at a path of keys and indexes below n, or nil. It resolves variables along the
// path.
func (s *service) walk(n *yaml.Node, keys []string) *yaml.Node {
	if n == nil {
		return nil
	}

	n = s.resolve(n)
	if len(keys) == 0 || isUnknown(n) {
		return n
	}

	items := configfile.Items(n)
	if i, err := strconv.Atoi(keys[0]); err == nil && i >= 0 && i < len(items) {
		return s.walk(items[i], keys[1:])
	}
	return s.walk(configfile.Field(n, keys[0]), keys[1:])
}
