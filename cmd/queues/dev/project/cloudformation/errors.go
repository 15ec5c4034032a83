package cloudformation

import (
	"errors"
	"fmt"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

// These tags mark a scalar that has no value. The scalar's text is the reason.
const (
	// UnknownTag means that the value is not available locally. Whatever needs it is skipped with a note.
	UnknownTag = "!Unknown"
	// InvalidTag means that the source has a mistake. It is an error if anything needs the value.
	InvalidTag = "!Invalid"
)

var (
	errLimit = errors.New("the input is too complex")
	errShape = errors.New("a value has the wrong type or the wrong number of items")
	errMacro = errors.New("loops and macros are not expanded")
)

// unknownError is the error for a node with [UnknownTag].
type unknownError string

func (e unknownError) Error() string { return string(e) }

// invalidError is a mistake that CloudFormation or SAM would reject, so it fails the import. Any
// other error only skips a part of the template.
type invalidError string

func (e invalidError) Error() string { return string(e) }

func invalid(format string, args ...any) error { return invalidError(fmt.Sprintf(format, args...)) }

func isInvalid(err error) bool {
	_, ok := errors.AsType[invalidError](err)
	return ok
}

// missingError means that an expression as a whole stands for a value from outside the project,
// which the user can pass under name.
type missingError struct {
	name   string
	reason string
}

func (e missingError) Error() string {
	return fmt.Sprintf("%s: use --parameter %s=VALUE", e.reason, e.name)
}

// missing evaluates a parameter or import that has no value. It returns the ARN of the placeholder queue
// or topic that was created for name, or else a [missingError] with the formatted reason.
func (d *deployment) missing(name, format string, args ...any) (any, error) {
	if placeholder, ok := d.placeholders[name]; ok {
		return placeholder, nil
	}
	return nil, missingError{name: name, reason: fmt.Sprintf(format, args...)}
}

// asPartial converts a [missingError] to an ordinary error with the same text, and returns other errors
// unchanged. It is for a value that is only part of an expression, so that no placeholder queue or topic
// is named after that part.
func asPartial(err error) error {
	if _, isMissing := errors.AsType[missingError](err); isMissing {
		return errors.New(err.Error())
	}
	return err
}

// skipOn reports that the entry under key is skipped or invalid, unless err is nil.
func (t *template) skipOn(err error, key *yaml.Node) {
	if isInvalid(err) {
		t.Fail(t.at(key), "%s: %v", key.Value, err)
	} else if err != nil {
		t.Note(t.at(key), "skipped %s: %v", key.Value, err)
	}
}

// requireFields returns an [invalidError] unless a mapping has all the named fields.
func requireFields(n *yaml.Node, names ...string) error {
	if configfile.Field(n, "Fn::Transform") != nil {
		return errMacro
	}
	for _, name := range names {
		if field := configfile.Field(n, name); field == nil || field.Tag == "!!null" {
			return invalid("the property %s is required", name)
		}
	}
	return nil
}
