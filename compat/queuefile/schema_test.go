package queuefile

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v4"

	"queues/compat"
	"queues/engine"
	"queues/engine/consumer/subscription"
)

// probes returns right and wrong values for a shape, and for each place inside it.
func probes(s *shape) []any {
	all := []any{nil, true, 1.5, "{}", []any{}, map[string]any{}, map[string]any{"no such key": 1}, s.span.Min - 1, s.span.Min, s.span.Max, s.span.Max + 1}
	if s.pattern != nil { // JSON Schema holds only strings to a pattern
		all = []any{nil, []any{}, "", "a b", "a", "a.fifo", "000000000000"}
	}
	for _, word := range s.words {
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
			}
			if m[key] = v; s.kind == list {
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
	schema, g, verdicts := c.MustCompile("schema.json"), grammar(), map[bool]int{}
	for _, probe := range probes(g) {
		data, r := encode(probe), &reader{places: map[string]*yaml.Node{}}
		r.value(r.load(data), g, nil)
		err := schema.Validate(must(jsonschema.UnmarshalJSON(bytes.NewReader(data))))
		if verdicts[err == nil]++; (err == nil) != (r.problems == nil) {
			t.Errorf("%s\nschema: %v\nparser: %v", data, err, r.problems)
		}
	}
	if verdicts[true] < 100 || verdicts[false] < 100 {
		t.Errorf("too few probes: %v", verdicts)
	}
}

func TestGrammarHasEveryAttribute(t *testing.T) {
	q := compat.DefaultQueue(engine.QueueName{Name: "a.fifo"})
	q.RedriveAllow, q.Extra = &engine.RedriveAllow{}, map[string]string{"KmsMasterKeyId": "k"}
	if got, want := slices.Sorted(maps.Keys(attributesShape().fields)), slices.Sorted(maps.Keys(compat.AttributesOf(q))); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestGrammarHasTheRangesOfSubscriptions(t *testing.T) {
	var settings map[string]any
	decoder(string(encode(subscription.Default().Settings))).Decode(&settings)
	for key := range settings {
		s := subscriptionShape().fields[key]
		if s == nil {
			t.Fatalf("the file lacks %s", key)
		}
		if s.kind == integer {
			sub := subscription.Default()
			decoder(fmt.Sprintf(`{"endpoint":"https://a",%q:-1}`, key)).Decode(&sub)
			if got, want := fmt.Sprint(sub.Validate()), fmt.Sprintf("from %d to %d", s.span.Min, s.span.Max); !strings.HasSuffix(got, want) {
				t.Errorf("%s, but the file says %s", got, want)
			}
		}
	}
}
