package protocol

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
)

// xmlToJSON converts an XML response to JSON with the same structure, as described at [XMLAsJSON]. If the
// conversion fails, it returns an InternalFailure response.
func xmlToJSON(r Response, requestID string) Response {
	failure := func(err error) Response {
		return queryJSONError(InternalFailure.New("The response cannot be written as JSON: "+err.Error()), requestID)
	}

	var root xmlElement
	if err := xml.Unmarshal(r.Body, &root); err != nil {
		return failure(err)
	}

	var body bytes.Buffer
	encoder := json.NewEncoder(&body)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(map[string]any{root.XMLName.Local: root.value()}); err != nil {
		return failure(err)
	}

	return Response{Status: r.Status, ContentType: "application/json", Body: body.Bytes()}
}

type xmlElement struct {
	XMLName  xml.Name
	Text     string       `xml:",chardata"`
	Children []xmlElement `xml:",any"`
}

// value returns the element as a JSON value: nil if it is empty, its text, or an object in which repeated
// children become arrays.
func (e xmlElement) value() any {
	if len(e.Children) == 0 {
		if e.Text == "" {
			return nil
		}
		return e.Text
	}

	valuesByName := map[string][]any{}
	for _, child := range e.Children {
		valuesByName[child.XMLName.Local] = append(valuesByName[child.XMLName.Local], child.value())
	}

	object := map[string]any{}
	for name, values := range valuesByName {
		object[name] = values
		if len(values) == 1 {
			object[name] = values[0]
		}
	}
	return object
}
