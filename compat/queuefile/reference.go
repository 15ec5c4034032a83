package queuefile

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Key describes a key of the configuration file for the reference page.
type Key struct {
	Name string
	// Type describes the accepted values, as in "integer, 1 to 10".
	Type     string
	Help     string
	Required bool
	// Keys are the keys of the value, or of each entry if the value is a list or a map.
	Keys []Key
}

// Keys returns the top-level keys of the file in alphabetical order.
func Keys() []Key { return grammar().describeKeys() }

func (s *shape) describeKeys() (keys []Key) {
	if s.each != nil {
		return s.each.describeKeys()
	}
	if s.kind != mapping {
		return nil
	}

	for _, name := range slices.Sorted(maps.Keys(s.fields)) {
		field := s.fields[name]
		keys = append(keys, Key{
			Name:     name,
			Type:     field.describeType(),
			Help:     field.help,
			Required: slices.Contains(s.required, name),
			Keys:     field.describeKeys(),
		})
	}
	return keys
}

var typeNames = map[kind]string{
	text:     "string",
	integer:  "integer",
	number:   "number",
	boolean:  "boolean",
	list:     "list",
	mapping:  "object",
	document: "JSON document",
	secret:   "secret",
	anything: "any",
}

func (s *shape) describeType() string {
	switch {
	case s.choices != nil:
		return strings.Join(s.choices, ", ")
	case s.keepsDuration:
		return "integer or duration"
	case s.seconds:
		return fmt.Sprintf("duration, %d to %d seconds", s.span.Min, s.span.Max)
	case s.kind == integer, s.kind == number:
		return fmt.Sprintf("%s, %d to %d", typeNames[s.kind], s.span.Min, s.span.Max)
	case s.kind == list:
		return "list of " + typeNames[s.each.kind] + "s"
	case s.each != nil:
		return "map of " + typeNames[s.each.kind] + "s"
	}
	return typeNames[s.kind]
}
