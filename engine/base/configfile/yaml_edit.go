package configfile

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// The functions of this file edit a YAML tree. Comments belong to nodes, so they stay.

// NewString returns a scalar that gets quotes if YAML would not read it as a string.
func NewString(value string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: value}
}

// NewPlain returns a scalar without quotes, for a number, a date or a boolean.
func NewPlain(value string) *yaml.Node { return &yaml.Node{Kind: yaml.ScalarNode, Value: value} }

// NewNull returns a null scalar, which is written as an empty value.
func NewNull() *yaml.Node { return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"} }

// NewMapping returns a mapping without fields.
func NewMapping() *yaml.Node { return &yaml.Node{Kind: yaml.MappingNode} }

// Set replaces the value of a mapping's field, or adds the field at the end.
func Set(mapping *yaml.Node, name string, value *yaml.Node) {
	key, old := keyAndValue(mapping, name)
	if old == nil {
		mapping.Content = append(mapping.Content, NewPlain(name), value)
		return
	}

	comment := strings.TrimSpace(key.LineComment + " " + old.LineComment)
	key.LineComment = ""
	value.HeadComment = old.HeadComment
	value.FootComment = old.FootComment

	*old = *value
	if old.Kind == yaml.ScalarNode {
		old.LineComment = comment
	} else {
		key.LineComment = comment // the value begins in the next line
	}
}

// Append adds an item to the list in a mapping's field. It adds a missing field.
func Append(mapping *yaml.Node, name string, item *yaml.Node) {
	list := Field(mapping, name)
	if len(Items(list)) == 0 {
		Set(mapping, name, &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{item}})
		return
	}
	list.Content = append(list.Content, item)
}

// Remove deletes item i from the list in a mapping's field, with the comments in it and
// directly above it.
func Remove(mapping *yaml.Node, name string, i int) {
	key, list := keyAndValue(mapping, name)
	above := list.Content[i].HeadComment + "\n"
	detached := above[:strings.LastIndex(above, "\n\n")+1] // up to the last blank line

	list.Content = slices.Delete(list.Content, i, i+1)
	if i < len(list.Content) {
		list.Content[i].HeadComment = joinComments(detached, list.Content[i].HeadComment)
	} else {
		key.FootComment = joinComments(detached, key.FootComment)
	}

	if len(list.Content) == 0 {
		Set(mapping, name, NewNull())
	}
}

func joinComments(first, second string) string {
	if first == "" || second == "" {
		return first + second
	}
	return first + "\n" + second
}

// Encode serializes an edited document from [Reader.Load]. It preserves comments and order, but not blank
// lines or indentation. It fails if the output would parse to different values. It modifies document,
// which must not be used afterwards.
func Encode(file string, document *yaml.Node) ([]byte, error) {
	want := JSON(document.Content[0]) // before Dump, which removes the tags
	spellNulls(document, false)
	data, err := yaml.Dump(document,
		yaml.WithCompactSeqIndent(false), yaml.WithQuotePreference(yaml.QuoteDouble), yaml.WithLineWidth(-1))
	if err == nil {
		reloaded := new(Reader).Load(data)
		if reloaded != nil && JSON(reloaded.Content[0]) == want {
			return data, nil
		}
	}

	// The library's error may quote the file.
	return nil, fmt.Errorf("%s is written in a way that this command cannot change: edit it by hand", file)
}

// spellNulls makes nulls inside flow-style collections explicit, because the YAML library would write an
// implicit null there as "".
func spellNulls(n *yaml.Node, inBrackets bool) {
	if inBrackets && isNull(n) {
		n.Value = "null"
	}
	for _, child := range n.Content {
		spellNulls(child, inBrackets || n.Style&yaml.FlowStyle != 0)
	}
}
