package queuefile

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v4"
)

// probes returns valid and invalid values for a shape and for each of its nested keys.
func probes(s *shape) []any {
	all := []any{nil, true, 1.5, "{}", []any{}, map[string]any{}, map[string]any{"no such key": 1}, s.span.Min - 1, s.span.Min, s.span.Max, s.span.Max + 1}
	if s.pattern != nil { // JSON Schema holds only strings to a pattern
		all = []any{nil, []any{}, "", "a b", "a", "a.fifo", "000000000000"}
	}
	if s.seconds {
		all = append(all, fmt.Sprint(s.span.Max, "s"), "1 week", "30")
	}
	for _, word := range s.choices {
		all = append(all, word)
	}

	inner := s.fields
	if s.each != nil {
		inner = fields{"a": s.each}
	}
	for key, field := range inner {
		for _, v := range probes(field) {
			m := map[string]any{}
			for _, needed := range s.required {
				m[needed] = 1
				if needed == "url" { // its pattern takes no number
					m[needed] = "https://example.com/1/a"
				}
			}
			m[key] = v
			if s.kind == list {
				all = append(all, []any{v})
			} else {
				all = append(all, m)
			}
		}
	}
	return all
}

func TestSchemaAndParserAgree(t *testing.T) {
	c := jsonschema.NewCompiler()
	if err := c.AddResource("schema.json", must(jsonschema.UnmarshalJSON(bytes.NewReader(must(Schema()))))); err != nil {
		t.Fatal(err)
	}
	schema := c.MustCompile("schema.json")

	g := grammar()
	verdicts := map[bool]int{}
	for _, probe := range probes(g) {
		data := encode(probe)
		r := &reader{places: map[string]*yaml.Node{}}
		r.value(r.Load(data).Content[0], g, nil)
		err := schema.Validate(must(jsonschema.UnmarshalJSON(bytes.NewReader(data))))
		verdicts[err == nil]++
		if (err == nil) != (r.Err() == nil) {
			t.Errorf("validating %s: the schema returned %v and the parser %v, want both to accept or both to reject", data, err, r.Err())
		}
	}

	if verdicts[true] < 100 || verdicts[false] < 100 {
		t.Errorf("got %d valid and %d invalid probes, want at least 100 of each", verdicts[true], verdicts[false])
	}
}

func TestDurations(t *testing.T) {
	f, err := Parse("f", []byte(`
queues:
  a:
    attributes: {VisibilityTimeout: 10m, MessageRetentionPeriod: 14d, DelaySeconds: 30}
    consumer: {url: "https://example.com", timeout: 2m}
    functions: {f: {batchTimeout: 500ms}}`))
	if err != nil {
		t.Fatal(err)
	}

	q := f.Queues["a"]
	got := fmt.Sprint(q.Attributes, *q.Subscription.RequestTimeoutSeconds, q.Functions["f"].BatchTimeoutSeconds)
	if want := "map[DelaySeconds:30 MessageRetentionPeriod:1209600 VisibilityTimeout:600] 120 0.5"; got != want {
		t.Errorf("the parsed attributes and timeouts are %s, want %s", got, want)
	}

	for _, wrong := range []string{"VisibilityTimeout: 13h", "VisibilityTimeout: 500ms", "VisibilityTimeout: 1w", "MaximumMessageSize: 1h"} {
		if _, err := Parse("f", []byte("queues: {a: {attributes: {"+wrong+"}}}")); err == nil {
			t.Errorf("Parse() with %q succeeded, want an error", wrong)
		}
	}
}
