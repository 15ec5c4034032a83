package cloudformation

import (
	"maps"
	"slices"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

// object is a mapping for [build].
type object map[string]any

// build converts a string, a []any, an object or a node to a node. It omits the fields of an object
// that are nil nodes. New nodes get the line of at, so that messages point to what the user wrote.
func build(at *yaml.Node, value any) *yaml.Node {
	n := &yaml.Node{Line: at.Line}
	switch value := value.(type) {
	case *yaml.Node:
		return value
	case string:
		n.Kind = yaml.ScalarNode
		n.Value = value
	case []any:
		n.Kind = yaml.SequenceNode
		for _, item := range value {
			n.Content = append(n.Content, build(at, item))
		}
	case object:
		n.Kind = yaml.MappingNode
		for _, key := range slices.Sorted(maps.Keys(value)) {
			if field := build(at, value[key]); field != nil {
				n.Content = append(n.Content, build(field, key), field)
			}
		}
	}
	return n
}

func ref(id string) object { return object{"Ref": id} }

func arnOf(id string) object { return object{"Fn::GetAtt": id + ".Arn"} }

// fieldsOf returns the fields of a mapping, except those that are named.
func fieldsOf(n *yaml.Node, except ...string) object {
	fields := object{}
	for key, value := range configfile.Fields(n) {
		if !slices.Contains(except, key.Value) {
			fields[key.Value] = value
		}
	}
	return fields
}

// onlyFields returns a copy of a mapping that has only the named fields.
func onlyFields(n *yaml.Node, names ...string) *yaml.Node {
	fields := object{}
	for _, name := range names {
		fields[name] = configfile.Field(n, name)
	}
	return build(n, fields)
}

// propertyOf returns the node at a path below the Properties of a resource or an event, or nil.
func propertyOf(resource *yaml.Node, path ...string) *yaml.Node {
	return configfile.Field(configfile.Field(resource, "Properties"), path...)
}

func isIntrinsic(n *yaml.Node) bool {
	_, argument := intrinsic(n)
	return argument != nil
}

// isLiteral reports whether n has the given kind and is not an intrinsic function.
func isLiteral(n *yaml.Node, kind yaml.Kind) bool {
	return n != nil && n.Kind == kind && !isIntrinsic(n)
}
