package filterpolicy

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/base/jsontree"
)

// Message is a published message that can be matched against many policies. Its body and attributes are
// parsed lazily, at most once each. It is not safe for concurrent use.
type Message struct {
	Body string
	// Attributes must have passed the checks of Publish.
	Attributes []engine.Attribute

	parsedBody       *document
	parsedAttributes *document
}

// document is the part of a message that one scope reads.
type document struct {
	// root is a result of [jsontree.Parse], with float64 numbers.
	root any
	// problem explains why no policy can match the document. It is empty for a usable document.
	problem string
}

// document returns the parsed body or attributes, depending on scope, and caches the result.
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
	root, ok := jsontree.Parse(body, toFloat)
	if !ok || !isObject(root) {
		return &document{problem: "The body is not a JSON object."}
	}
	return &document{root: root}
}

func parseAttributes(attributes []engine.Attribute) *document {
	if len(attributes) == 0 {
		return &document{problem: "The message has no attributes."}
	}

	root := make(jsontree.Object, 0, len(attributes))
	for _, a := range attributes {
		switch {
		case a.Type == "String.Array":
			decoded, ok := jsontree.Parse(string(a.Value), toFloat)
			if !ok {
				return &document{problem: fmt.Sprintf("The attribute %s is a String.Array that is not JSON.", quote(a.Name))}
			}
			elements, isArray := decoded.([]any)
			if !isArray {
				elements = []any{decoded}
			}
			// A dot in a key is part of the attribute's name, and must not lead into an object.
			root = append(root, jsontree.Member{Name: a.Name, Value: slices.DeleteFunc(elements, isObject)})
		case strings.HasPrefix(a.Type, "String"):
			root = append(root, jsontree.Member{Name: a.Name, Value: string(a.Value)})
		case strings.HasPrefix(a.Type, "Number"):
			root = append(root, jsontree.Member{Name: a.Name, Value: toFloat(json.Number(a.Value))})
		}
	}
	return &document{root: root}
}

func isObject(value any) bool {
	_, ok := value.(jsontree.Object)
	return ok
}

// toFloat converts a JSON number to a float64. A number that is too large becomes an infinity, which still
// compares correctly.
func toFloat(number json.Number) any {
	n, _ := number.Float64()
	return n
}
