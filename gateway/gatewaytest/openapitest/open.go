package openapitest

import (
	"slices"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
)

// CheckResponsesAreOpen fails the test if a response in the OpenAPI file has a closed enum or object, because a
// generated client would reject a value or field that a later release adds.
func CheckResponsesAreOpen(t *testing.T, file string) {
	t.Helper()
	doc, err := openapi3.NewLoader().LoadFromData([]byte(file))
	if err != nil {
		t.Fatal(err)
	}

	seen := map[*openapi3.Schema]bool{}
	for _, item := range doc.Paths.Map() {
		for _, operation := range item.Operations() {
			for _, response := range operation.Responses.Map() {
				for _, content := range response.Value.Content {
					checkOpen(t, operation.OperationID+": response", content.Schema, seen)
				}
			}
		}
	}
}

func checkOpen(t *testing.T, path string, ref *openapi3.SchemaRef, seen map[*openapi3.Schema]bool) {
	t.Helper()
	if ref == nil || seen[ref.Value] {
		return
	}
	schema := ref.Value
	seen[schema] = true

	if schema.Enum != nil {
		t.Errorf("%s has enum, want x-extensible-enum", path)
	}
	if allowed := schema.AdditionalProperties.Has; allowed != nil && !*allowed {
		t.Errorf("%s forbids additionalProperties, want that key omitted", path)
	}

	for name, property := range schema.Properties {
		checkOpen(t, path+"."+name, property, seen)
	}
	for _, part := range slices.Concat(schema.AllOf, schema.AnyOf, schema.OneOf) {
		checkOpen(t, path, part, seen)
	}
	checkOpen(t, path+"[]", schema.Items, seen)
	checkOpen(t, path+".*", schema.AdditionalProperties.Schema, seen)
}
