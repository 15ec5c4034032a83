package policy

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// elements are the parts of a statement, decoded but not yet interpreted. A missing one
// is nil; an empty list is not.
//
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_grammar.html
type elements struct {
	sid                     string
	principal, notPrincipal *principals
	action, notAction       []string
	resource, notResource   []string
	// conditions are sorted by operator, then by key.
	conditions []conditionElement
}

// principals is the element Principal or NotPrincipal.
type principals struct {
	// everybody is true for "*", and the lists are then nil.
	everybody                                bool
	aws, services, federated, canonicalUsers []string
}

// conditionElement is one key under one operator. Each value is a string, a bool or a
// float64.
type conditionElement struct {
	operator, key string
	values        []any
}

// decodeElements checks the structure and the types of a statement's members.
func decodeElements(members map[string]json.RawMessage) (*elements, error) {
	var d elementDecoder
	in := &elements{
		principal:    d.principals(members["Principal"]),
		notPrincipal: d.principals(members["NotPrincipal"]),
		conditions:   d.conditions(members["Condition"]),
		sid:          d.text(members, "Sid"),
		action:       d.texts(members, "Action"),
		notAction:    d.texts(members, "NotAction"),
		resource:     d.texts(members, "Resource"),
		notResource:  d.texts(members, "NotResource"),
	}
	return in, d.err
}

// elementDecoder keeps the first error of its methods.
type elementDecoder struct{ err error }

func (d *elementDecoder) fail(err error) { d.err = cmp.Or(d.err, err) }

// object decodes an object as [readObject] does.
func (d *elementDecoder) object(raw json.RawMessage, allowed ...string) map[string]json.RawMessage {
	members, err := readObject(raw, allowed...)
	d.fail(err)
	return members
}

// list decodes a list. A single value stands for a list of one.
func (d *elementDecoder) list(raw json.RawMessage) []any {
	var value any
	d.fail(json.Unmarshal(raw, &value))
	if list, ok := value.([]any); ok {
		return list
	}
	return []any{value}
}

// text decodes an optional member that is a text.
func (d *elementDecoder) text(members map[string]json.RawMessage, name string) string {
	var text string
	if raw := members[name]; raw != nil && json.Unmarshal(raw, &text) != nil {
		d.fail(fmt.Errorf("the %s is not a text", name))
	}
	return text
}

// texts decodes an optional member that is a text or a list of them.
func (d *elementDecoder) texts(members map[string]json.RawMessage, name string) []string {
	if members[name] == nil {
		return nil
	}
	texts := []string{}
	for _, value := range d.list(members[name]) {
		text, ok := value.(string)
		if !ok {
			d.fail(fmt.Errorf("%q is neither a text nor a list of texts", name))
			return nil
		}
		texts = append(texts, text)
	}
	return texts
}

func (d *elementDecoder) principals(raw json.RawMessage) *principals {
	switch string(raw) {
	case "":
		return nil
	case `"*"`:
		return &principals{everybody: true}
	}
	members := d.object(raw, "AWS", "Service", "Federated", "CanonicalUser")
	return &principals{
		aws:            d.texts(members, "AWS"),
		services:       d.texts(members, "Service"),
		federated:      d.texts(members, "Federated"),
		canonicalUsers: d.texts(members, "CanonicalUser"),
	}
}

func (d *elementDecoder) conditions(raw json.RawMessage) []conditionElement {
	if raw == nil {
		return nil
	}
	var all []conditionElement
	operators := d.object(raw)
	for _, operator := range slices.Sorted(maps.Keys(operators)) {
		keys := d.object(operators[operator])
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			values := d.list(keys[key])
			if slices.ContainsFunc(values, isNoScalar) {
				d.fail(fmt.Errorf("a value for %s is not a text, a number, true or false", key))
			}
			all = append(all, conditionElement{operator: operator, key: key, values: values})
		}
	}
	return all
}

func isNoScalar(value any) bool {
	switch value.(type) {
	case string, bool, float64:
		return false
	}
	return true
}
