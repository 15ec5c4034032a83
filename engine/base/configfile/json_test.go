package configfile

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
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
			t.Errorf("%.40q: %v", text, r.Err())
			continue
		}
		var got, want any
		json.Unmarshal([]byte(JSON(document.Content[0])), &got)
		json.Unmarshal([]byte(text), &want)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %q, want %q", got, want)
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
	const text = "\uFEFF{\"é\": [1, -2.5, 1e3],\r\n  \"b\": {\"c\": null, \"1\": true},\n\n \"e\": []}\n"
	got := describe(text)
	want := describe(text + "# A comment makes it YAML.")
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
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
			t.Errorf("%q: got %v, want %s", secondLine, r.Err(), want)
		}
	}
}
