package compose

import (
	"path/filepath"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/compat/queuefile/importer/draft"
	"queues/engine/base/configfile"
)

// lookup returns a variable of the shell that would run compose. The server's own stay secret.
func (r *reader) lookup(name string) (string, bool) {
	if name == "PWD" { // compose is run in its folder
		folder, err := filepath.Abs(filepath.Dir(r.file))
		return folder, err == nil
	}
	if strings.HasPrefix(strings.ToUpper(name), "QUEUES_") {
		return "", false
	}
	if value, isSet := r.LookupEnv(name); isSet {
		return value, true
	}
	value, isSet := r.dotEnv[name]
	return value, isSet
}

// interpolateAll replaces the variables in every scalar below n.
func (r *reader) interpolateAll(n *yaml.Node) {
	for scalar := range configfile.Nodes(n) {
		scalar.Value = r.interpolate(r.at(scalar), scalar.Value)
	}
}

// variableForm matches $$, $NAME, and the start of ${NAME} with its operator.
var variableForm = regexp.MustCompile(`\$(?:\$|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(:?[-+?]|\}))`)

// interpolate follows https://github.com/compose-spec/compose-spec/blob/main/12-interpolation.md.
func (r *reader) interpolate(at draft.Place, text string) string {
	var out strings.Builder
	for {
		where := variableForm.FindStringIndex(text)
		if where == nil {
			return out.String() + text
		}
		match := variableForm.FindStringSubmatch(text)
		out.WriteString(text[:where[0]])
		text = text[where[1]:]
		if match[0] == "$$" {
			out.WriteString("$")
			continue
		}
		operator := strings.TrimSuffix(match[3], "}")
		var operand string
		if operator != "" {
			operand, text = draft.CutAtBrace(text)
		}
		value := r.valueOf(at, match[1]+match[2], operator, operand)
		if !r.Spend(at, len(value)+len(operand)) {
			return ""
		}
		out.WriteString(value)
	}
}

func (r *reader) valueOf(at draft.Place, name, operator, operand string) string {
	defer r.Leave()
	if !r.Enter(at) {
		return ""
	}
	value, isSet := r.lookup(name)
	operator, emptyIsUnset := strings.CutPrefix(operator, ":")
	isSet = isSet && (value != "" || !emptyIsUnset)
	switch {
	case operator == "-" && !isSet, operator == "+" && isSet:
		return r.interpolate(at, operand)
	case operator != "+" && !isSet:
		r.Note(at, "the variable %s has no value here: it is taken as empty", name)
	}
	return value
}
