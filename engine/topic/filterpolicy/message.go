package filterpolicy

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"queues/engine"
)

// Message is a published message, for all the policies of its topic. It parses its body and
// its attributes at most once each, when a policy first needs them. It is not safe for
// concurrent use.
type Message struct {
	Body string
	// Attributes must have passed the checks of Publish.
	Attributes []engine.Attribute

	parsedBody, parsedAttributes *document
}

// document is the part of a message that one scope reads.
type document struct {
	root any
	// fault says why no policy can match; empty if one can.
	fault string
}

// A value of a document is an object, an array or a leaf: a string, a float64, a bool or nil.
type (
	// object is a list, because a key with dots cannot be looked up: any dot may end a name.
	object []member
	member struct {
		name  string
		value any
	}
	// array holds no array, but the elements of those that it held.
	array []any
)

func (m *Message) document(scope Scope) *document {
	if scope == MessageBody {
		if m.parsedBody == nil {
			m.parsedBody = parseBody(m.Body)
		}
		return m.parsedBody
	}
	if m.parsedAttributes == nil {
		m.parsedAttributes = parseAttributes(m.Attributes)
	}
	return m.parsedAttributes
}

func parseBody(body string) *document {
	decoded, ok := decode(body)
	root := valueOf(decoded)
	if !ok || !isObject(root) {
		return &document{fault: "The body is not a JSON object."}
	}
	return &document{root: root}
}

func parseAttributes(attributes []engine.Attribute) *document {
	if len(attributes) == 0 {
		return &document{fault: "The message has no attributes."}
	}
	root := make(object, 0, len(attributes))
	for _, a := range attributes {
		switch {
		case a.Type == "String.Array":
			decoded, ok := decode(string(a.Value))
			if !ok {
				return &document{fault: fmt.Sprintf("The attribute %s is a String.Array that is not JSON.", quote(a.Name))}
			}
			// A dot in a key is part of the attribute's name, and must not lead into an object.
			root = append(root, member{a.Name, slices.DeleteFunc(appendElements(nil, decoded), isObject)})
		case strings.HasPrefix(a.Type, "String"):
			root = append(root, member{a.Name, string(a.Value)})
		case strings.HasPrefix(a.Type, "Number"):
			root = append(root, member{a.Name, valueOf(json.Number(a.Value))})
		}
	}
	return &document{root: root}
}

func isObject(value any) bool {
	_, ok := value.(object)
	return ok
}

// decode refuses more than 10,000 levels, as encoding/json does. That bounds every recursion.
func decode(text string) (decoded any, ok bool) {
	decoder := newDecoder(text)
	err := decoder.Decode(&decoded)
	return decoded, err == nil && strings.Trim(text[decoder.InputOffset():], " \t\r\n") == ""
}

func valueOf(decoded any) any {
	switch decoded := decoded.(type) {
	case map[string]any:
		members := make(object, 0, len(decoded))
		for name, value := range decoded {
			members = append(members, member{name, valueOf(value)})
		}
		return members
	case []any:
		return appendElements(make(array, 0, len(decoded)), decoded)
	case json.Number:
		n, _ := decoded.Float64() // One that is too large becomes an infinity, which compares well.
		return n
	}
	return decoded
}

func appendElements(elements array, decoded any) array {
	list, ok := decoded.([]any)
	if !ok {
		return append(elements, valueOf(decoded))
	}
	for _, element := range list {
		elements = appendElements(elements, element)
	}
	return elements
}
