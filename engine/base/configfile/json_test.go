package configfile

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestLoadAcceptsAllJSON(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		`{"a": "\ud83d\ude00"}`,
		`{"a": "\\ud83d \/ \uFFFD"}`,
		"{\"a\": \"\x7f \u0085 \u2028 \"}",
		"\t{\"a\"\n:\t[null]}",
		`{"` + strings.Repeat("k", 2000) + `": "a"}`,
	} {
		var r Reader
		document := r.Load([]byte(text))
		if document == nil {
			t.Errorf("Load(%.40q) failed with %v, want a document", text, r.Err())
			continue
		}

		var got, want any
		json.Unmarshal([]byte(JSON(document.Content[0])), &got)
		json.Unmarshal([]byte(text), &want)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("Load(%.40q) (-want +got):\n%s", text, diff)
		}
	}
}

func TestJSONHasTheSamePositionsAndTagsAsYAML(t *testing.T) {
	t.Parallel()
	describe := func(text string) (nodes []string) {
		for n := range Nodes(new(Reader).Load([]byte(text))) {
			nodes = append(nodes, fmt.Sprintln(n.Line, n.Column, n.Kind, n.Style, n.Tag, n.Value))
		}
		return nodes
	}
	const text = "{\"é\": [1, -2.5, 1e3],\r\n  \"b\": {\"c\": null, \"1\": true},\n\n \"e\": []}\n"

	got := describe(text)
	want := describe(text + "# A comment makes it YAML.")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the nodes that Load returns (-YAML +JSON):\n%s", diff)
	}
}

func TestJSONErrorsNameTheirLine(t *testing.T) {
	t.Parallel()
	for secondLine, want := range map[string]string{
		`"b" 1}`:           "f:2:5: this is not valid JSON",
		`"b": "\ud83d"}`:   "f:2:6: this string has invalid",
		"\"b\": \"\xff\"}": "f:2:6: this string has invalid",
	} {
		r := Reader{File: "f"}
		document := r.Load([]byte(`{"a": "\ud83d\ude00",` + "\n" + secondLine))
		if document != nil || !strings.HasPrefix(fmt.Sprint(r.Err()), want) {
			t.Errorf("Load with the second line %q reports %v, want %s", secondLine, r.Err(), want)
		}
	}
}
