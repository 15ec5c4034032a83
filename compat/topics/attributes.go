package topics

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"queues/compat"
	"queues/engine/topic"
	"queues/protocol"
	"queues/protocol/sns"
)

// The bounds of values for which AWS documents none, in bytes.
const (
	// maxReference is for an endpoint, a role, a key or a token.
	maxReference = 2048
	// maxStoredPolicy is for a policy that has no effect.
	maxStoredPolicy = 30 << 10
	// maxIndentedPolicy is for a policy before its white space is removed.
	maxIndentedPolicy = 256 << 10
	// maxRedrivePolicy includes white space.
	maxRedrivePolicy = 16 << 10
)

// errUnknownAttribute is for a name that cannot be set.
const errUnknownAttribute rejection = "AttributeName"

// attributeChange sets the attributes of one topic or subscription.
type attributeChange struct {
	Options
	topic topic.Name
	// attributes are changed in place. An empty value is not stored.
	attributes map[string]string
	// warning describes what may surprise an operator, if anything.
	warning string
}

// store returns err, or else stores the value.
func (a *attributeChange) store(name, value string, err error) error {
	switch {
	case err != nil:
		return err
	case !protocol.ValidText(value):
		return rejection(name)
	case value == "":
		delete(a.attributes, name)
	default:
		a.attributes[name] = strings.Clone(value) // it outlives the request
	}
	return nil
}

// readFlag returns "true", or "" for false.
func readFlag(name, value string) (string, error) {
	if strings.EqualFold(value, "true") {
		return "true", nil
	}
	return "", rejectUnless(strings.EqualFold(value, "false"), invalidValue(name, value)+"Must be true or false.")
}

// readUnbuilt reads a policy that would claim a feature which this server lacks.
func (a *attributeChange) readUnbuilt(name, value string) (string, error) {
	compact, isJSON := compat.CompactJSON(value, maxIndentedPolicy)
	switch {
	case value == "" || string(compact) == "{}":
		return "", nil
	case !a.Lenient:
		return "", rejection(name + ` Reason: this server does not archive, replay or inspect messages. "queues dev" accepts the attribute without effect`)
	case !isJSON || len(compact) > maxStoredPolicy:
		return "", rejection(name)
	}
	a.warning = name + " is stored and has no effect"
	return string(compact), nil
}

// invalidValue starts the rejection of an attribute that has a fixed set of values.
func invalidValue(name, value string) string {
	return name + ": Invalid value [" + clip(value) + "]. "
}

// setAll sets the entries of the map Attributes, in the order of their names.
func setAll(given map[string]string, set func(name, value string) error) error {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		err := set(name, given[name])
		if errors.Is(err, errUnknownAttribute) {
			err = rejection("Unknown attribute " + clip(name))
		}
		if err != nil {
			return rejected(inAttributes, err)
		}
	}
	return nil
}

// attributeList builds the attributes of a response, in AWS's order.
type attributeList []sns.Attribute

func (l *attributeList) add(name, value string) {
	*l = append(*l, sns.Attribute{Key: &name, Value: &value})
}

// addOthers adds the stored attributes that the list lacks, in the order of their names.
func (l *attributeList) addOthers(stored map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		if !slices.ContainsFunc(*l, func(a sns.Attribute) bool { return *a.Key == name }) {
			l.add(name, stored[name])
		}
	}
}

// flagOf returns how a flag reads back.
func flagOf(attributes map[string]string, name string) string {
	return cmp.Or(attributes[name], "false")
}
