package payload

import (
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"

	"queues/engine"
)

// Assignment sets or removes one field. It removes the field if both Value and From are empty.
type Assignment struct {
	Path string `json:"path"`
	// Value is the new value in JSON.
	Value string `json:"value,omitempty"`
	// KeepsType writes the string in Value without its quotes where the field is not a string.
	KeepsType bool `json:"keeps_type,omitempty"`
	// From is the path of the field whose value is copied, and Convert is "tonumber", "tostring" or empty.
	From    string `json:"from,omitempty"`
	Convert string `json:"convert,omitempty"`
	// Default is the JSON value to use if the field at From is missing or null, or is empty.
	Default string `json:"default,omitempty"`
}

var (
	// reference matches the part of jq's syntax that reads a field.
	reference = regexp.MustCompile(`^\.([^|\s]+?)\s*(?:\|\s*(tonumber|tostring)|//\s*(.+))?$`)
	number    = regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$`)
)

// ParseAssignment parses PATH=TEXT and PATH:=JSON as HTTPie does, and PATH-, which removes a field as in "kubectl
// label". In place of the JSON, it accepts jq's .PATH, .PATH//JSON, .PATH|tonumber and .PATH|tostring. PATH~=TEXT
// keeps the type that the field has in each body. The errors do not quote the text, which may be as secret as a body.
func ParseAssignment(text string) (Assignment, error) {
	path, value, hasValue := strings.Cut(text, "=")
	var a Assignment
	var isJSON bool
	a.Path, isJSON = strings.CutSuffix(path, ":")
	if !isJSON {
		a.Path, a.KeepsType = strings.CutSuffix(path, "~")
	}
	switch from := reference.FindStringSubmatch(value); {
	case !hasValue && strings.HasSuffix(text, "-"):
		a.Path = strings.TrimSuffix(text, "-")
	case !hasValue:
		return a, errors.New("use PATH=TEXT for a string, PATH:=JSON for any other value, or PATH- to remove a field")
	case !isJSON:
		a.Value = quote(value)
	case isValue(value):
		a.Value = strings.TrimSpace(value)
	case from != nil && (from[3] == "" || isValue(from[3])):
		a.From, a.Convert, a.Default = from[1], from[2], strings.TrimSpace(from[3])
	default:
		return a, errors.New(`the value must be JSON, such as 12, true or "text", or a field of the body, such as .id, .id//0, .id|tonumber or .id|tostring`)
	}

	// A path in the syntax of another tool would otherwise add a field with that odd name.
	keys := strings.Split(a.Path, ".")
	if slices.Contains(keys, "") || keys[0] == "$" || len(keys) > maxLevels || strings.Contains(a.Path+a.From, "[") {
		return a, errors.New("a path is up to 12 keys and array indexes joined by dots, such as items.0.sku")
	}
	return a, nil
}

func isValue(text string) bool { return json.Valid([]byte(text)) && engine.IsText(text) }

// withTypeIn returns the assignment with its text as JSON, if the field is a number, a boolean, an object or an array in
// body. It returns ErrOtherType if the text is not a value of that type.
func (a Assignment) withTypeIn(body root) (Assignment, error) {
	var e editor
	_, err := e.run(body, a.Path)
	if hasType := err == nil && e.oldValue != "null" && e.oldValue[0] != '"'; !hasType {
		return a, nil
	}

	a.Value = strings.TrimSpace(unquote(a.Value))
	if !isValue(a.Value) || typeOf(a.Value) != typeOf(e.oldValue) {
		return Assignment{}, ErrOtherType
	}
	return a, nil
}

// typeOf returns a byte that is the same for all valid JSON values of one type.
func typeOf(value string) byte {
	switch {
	case value == "false":
		return 't'
	case number.MatchString(value):
		return '0'
	}
	return value[0]
}

// valueIn returns the JSON value that a assigns in body, or "" if it removes the field.
func (a Assignment) valueIn(body root) (string, error) {
	if a.From == "" {
		return a.Value, nil
	}

	var e editor
	_, err := e.run(body, a.From)
	isMissing := errors.Is(err, ErrNoField) && e.found == 0
	isNull := err == nil && e.oldValue == "null"
	switch {
	case a.Default != "" && (isMissing || isNull):
		return a.Default, nil
	case err != nil:
		return "", err
	case a.Convert == "tostring" && e.oldValue[0] != '"':
		return quote(e.oldValue), nil
	case a.Convert != "tonumber":
		return e.oldValue, nil
	case number.MatchString(unquote(e.oldValue)):
		return unquote(e.oldValue), nil
	}
	return "", ErrNotNumber
}
