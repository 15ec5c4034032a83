package policy

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Elements are the parts of a statement, decoded but not yet interpreted. A missing element
// is nil; an empty list is not.
//
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_grammar.html
type Elements struct {
	Sid string
	// Allow is true only if the effect is exactly "Allow".
	Allow        bool
	Principal    Principals
	NotPrincipal Principals
	Action       []string
	NotAction    []string
	Resource     []string
	NotResource  []string
	// Conditions are sorted by operator, then by key.
	Conditions []ConditionElement
}

// Principals is the element Principal or NotPrincipal. It maps "AWS", "Service", "Federated"
// and "CanonicalUser" to names. The short form "*" is decoded as {"AWS": ["*"]}.
type Principals map[string][]string

// Count returns the number of distinct principals, which is what AWS's quotas limit.
func (p Principals) Count() int {
	n := 0
	for _, names := range p {
		sorted := slices.Sorted(slices.Values(names))
		n += len(slices.Compact(sorted))
	}
	return n
}

// ConditionElement is one key under one operator. Each value is a string, a bool or a
// float64.
type ConditionElement struct {
	Operator string
	Key      string
	Values   []any
}

// parseStatement checks the structure of a statement and the types of its elements.
// With an error, the result holds the elements that could be decoded.
func parseStatement(raw json.RawMessage) (*Elements, error) {
	var d elementDecoder
	members := d.object(raw, "Sid", "Effect", "Principal", "NotPrincipal", "Action", "NotAction", "Resource", "NotResource", "Condition")
	effect := string(members["Effect"])
	if effect != `"Allow"` && effect != `"Deny"` {
		d.fail(errors.New("the Effect is neither Allow nor Deny"))
	}

	in := &Elements{
		Allow:        effect == `"Allow"`,
		Principal:    d.principals(members["Principal"]),
		NotPrincipal: d.principals(members["NotPrincipal"]),
		Conditions:   d.conditions(members["Condition"]),
		Sid:          d.text(members, "Sid"),
		Action:       d.texts(members, "Action"),
		NotAction:    d.texts(members, "NotAction"),
		Resource:     d.texts(members, "Resource"),
		NotResource:  d.texts(members, "NotResource"),
	}
	return in, d.err
}

// elementDecoder keeps the first error of its methods.
type elementDecoder struct{ err error }

func (d *elementDecoder) fail(err error) { d.err = cmp.Or(d.err, err) }

// object returns the members of a JSON object. It records an error for duplicate names and, if allowed is
// not empty, for names that are not in allowed.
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

// text decodes an optional string member.
func (d *elementDecoder) text(members map[string]json.RawMessage, name string) string {
	var text string
	if raw := members[name]; raw != nil && json.Unmarshal(raw, &text) != nil {
		d.fail(fmt.Errorf("the %s must be a string", name))
	}
	return text
}

// texts decodes an optional member that is a string or a list of strings.
func (d *elementDecoder) texts(members map[string]json.RawMessage, name string) []string {
	if members[name] == nil {
		return nil
	}

	texts := []string{}
	for _, value := range d.list(members[name]) {
		text, ok := value.(string)
		if !ok {
			d.fail(fmt.Errorf("%q must be a string or a list of strings", name))
			return nil
		}
		texts = append(texts, text)
	}
	return texts
}

func (d *elementDecoder) principals(raw json.RawMessage) Principals {
	switch string(raw) {
	case "":
		return nil
	case `"*"`:
		return Principals{"AWS": {"*"}}
	}

	members := d.object(raw, "AWS", "Service", "Federated", "CanonicalUser")
	all := Principals{}
	for _, kind := range slices.Sorted(maps.Keys(members)) {
		all[kind] = d.texts(members, kind)
	}
	return all
}

func (d *elementDecoder) conditions(raw json.RawMessage) []ConditionElement {
	if raw == nil {
		return nil
	}

	var all []ConditionElement
	operators := d.object(raw)
	for _, operator := range slices.Sorted(maps.Keys(operators)) {
		keys := d.object(operators[operator])
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			values := d.list(keys[key])
			if slices.ContainsFunc(values, isNotScalar) {
				d.fail(fmt.Errorf("a value for %s must be a string, a number or a boolean", key))
			}
			all = append(all, ConditionElement{Operator: operator, Key: key, Values: values})
		}
	}
	return all
}

func isNotScalar(value any) bool {
	switch value.(type) {
	case string, bool, float64:
		return false
	}
	return true
}
