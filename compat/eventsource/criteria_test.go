package eventsource

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"queues/compat/eventsource/filter"
	"queues/engine"
)

func TestWorkOfFiltersIsBounded(t *testing.T) {
	t.Parallel()
	list := func(element string, n int) string { return "[" + strings.Repeat(element+",", n-1) + element + "]" }
	long := `"` + strings.Repeat("a", 100_000) + `"`
	for _, c := range []struct {
		name    string
		allowed string
		value   string
		want    error
	}{
		{"values", list("1", 2000), list("2", 400), filter.ErrTooExpensive},
		{"anything-but", `[{"anything-but":` + strings.Replace(list("1", 2000), "1]", "2]", 1) + `}]`, list("2", 400), filter.ErrTooExpensive},
		{"wildcards", list(`{"wildcard":"*ab*"}`, 200), long, filter.ErrTooExpensive},
		{"case", list(`{"suffix":{"equals-ignore-case":"b"}}`, 100), long, filter.ErrTooExpensive},
		{"fields", `{"$or":` + list(`{"a":[1]}`, 400) + `}`, list(`{"b":1}`, 1000), filter.ErrTooExpensive},
		{"many values for one value", list("1", 2000), "2", nil},
		{"many prefixes for a long string", list(`{"prefix":"b"}`, 200), long, nil},
		{"few values for a long array", list(`"a"`, 10), list(`"order-1"`, 10_000), nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			criteria, err := newCriteria(engine.QueueName{}, slices.Repeat([]string{`{"body":{"k":` + c.allowed + `}}`}, MaxFilters))
			if err != nil {
				t.Fatalf("newCriteria: %v", err)
			}

			d := &engine.Delivery{Message: engine.Message{Body: `{"k":` + c.value + `}`}}
			if matched, err := criteria.match(t.Context(), d); matched || !errors.Is(err, c.want) {
				t.Errorf("match() = %t, %v; want false, %v", matched, err, c.want)
			}

			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			if _, err := criteria.match(ctx, d); !errors.Is(err, context.Canceled) {
				t.Errorf("match() with a canceled context = %v, want context.Canceled", err)
			}
		})
	}
}
