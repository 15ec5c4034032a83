package queuefile

import "encoding/json"

// Schema returns the JSON Schema of the file, for editors. It knows keys, types and
// ranges. Rules that span several values, and the range of a duration such as 3d, are checked
// by [Parse] alone.
func Schema() ([]byte, error) {
	root := grammar().schema()
	root["$schema"] = "http://json-schema.org/draft-07/schema#"
	root["title"] = "Queues configuration file"

	data, err := json.MarshalIndent(root, "", "  ")
	if err != nil {
		return nil, err
	}
	return append(data, '\n'), nil
}

func (s *shape) schema() map[string]any {
	types := map[kind][]string{
		text:     {"string", "number", "boolean"},
		secret:   {"string", "number", "boolean", "object"},
		document: {"object", "string"},
		integer:  {"integer"},
		number:   {"number"},
		boolean:  {"boolean"},
		list:     {"array"},
		mapping:  {"object"},
		anything: {"string", "number", "boolean", "object", "array", "null"},
	}[s.kind]
	if s.seconds {
		types = append(types, "string")
	}
	if s.nullable {
		types = append(types, "null")
	}

	out := map[string]any{"type": types}
	if len(types) == 1 {
		out["type"] = types[0]
	}
	if s.help != "" {
		out["description"] = s.help
	}
	if s.seconds {
		out["pattern"] = durationPattern.String()
	}

	switch {
	case s.kind == integer || s.kind == number:
		out["minimum"] = s.span.Min
		out["maximum"] = s.span.Max
	case s.choices != nil:
		out["type"] = "string"
		out["enum"] = s.choices
	case s.pattern != nil:
		out["pattern"] = s.pattern.String()
	case s.kind == list:
		out["items"] = s.each.schema()
	case s.each != nil:
		out["additionalProperties"] = s.each.schema()
	case s.fields != nil:
		properties := map[string]any{}
		for name, field := range s.fields {
			properties[name] = field.schema()
		}
		out["properties"] = properties
		out["additionalProperties"] = false
	}

	switch {
	case s.keys != nil:
		out["propertyNames"] = map[string]any{"pattern": s.keys.pattern.String()}
	case s.required != nil:
		out["required"] = s.required
	case s.kind == secret:
		out["minProperties"] = 1
		out["maxProperties"] = 1
	}
	return out
}
