package openapitest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

const file = `
openapi: 3.0.3
info: {title: t, version: '1'}
paths:
  /a:
    post:
      operationId: a
      requestBody: {content: &json {application/json: {schema: {$ref: '#/components/schemas/A'}}}}
      responses: {'200': {description: d, content: *json}, '400': {description: d}}
components:
  schemas:
    A: {type: object, required: [a], properties: {a: {type: integer, x-extensible-enum: [1]}}}
`

func TestUndocumentedBehaviorViolatesTheContract(t *testing.T) {
	t.Parallel()
	const (
		good = `{"a":1}`
		more = `{"a":1,"b":1}`
	)
	for name, test := range map[string]struct {
		path    string
		request string
		answer  string
		status  int
		passes  bool
	}{
		"Right":          {"/a", good, good, 200, true},
		"RightlyRefused": {"/a", more, "", 400, true},
		"Path":           {"/b", good, good, 200, false},
		"Parameter":      {"/a?b=1", good, good, 200, false},
		"RequestField":   {"/a", more, good, 200, false},
		"AnswerField":    {"/a", good, more, 200, false},
		"AnswerValue":    {"/a", good, `{"a":2}`, 200, false},
		"MissingField":   {"/a", good, `{}`, 200, false},
		"Status":         {"/a", good, good, 404, false},
	} {
		c := MustLoad(file)
		r := httptest.NewRequest("POST", test.path, strings.NewReader(test.request))
		r.Header.Set("Content-Type", "application/json")
		_, err := c.Serve(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(test.status)
			io.WriteString(w, test.answer)
		}), r)
		if (err == nil) != test.passes {
			t.Errorf("%s: got %v", name, err)
		}
		got := c.Uncalled()
		if test.passes && (len(got) == 0) != (test.status == 200) {
			t.Errorf("%s: got %v as uncalled", name, got)
		}
	}
}
