package eventsource

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/consumer"
)

// configured returns a valid function of the queue, changed by settings of the form KEY=VALUE.
func configured(queue string, settings ...string) (Function, error) {
	f := Function{Name: "a", Queue: engine.QueueName{Name: queue}, Listen: ":1"}
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		if err := f.Set(key, value); err != nil {
			return f, err
		}
	}
	return f, nil
}

func TestSet(t *testing.T) {
	got, err := configured("q", "batch-size=100", "batch-timeout=5", "filter=one", "filter=two", "timeout=2m", "max-concurrency=1",
		"filtered=leave", "item-failures=off", "keep-order=off")
	want := Function{
		Name:           "a",
		Queue:          engine.QueueName{Name: "q"},
		Listen:         ":1",
		BatchSize:      100,
		BatchTimeout:   5 * time.Second,
		Filters:        []string{"one", "two"},
		RequestTimeout: 2 * time.Minute,
		MaxConcurrency: 1,
		Filtered:       consumer.FilteredLeave,
		Response:       ResponseOptions{ItemFailures: ItemFailuresOff, IgnoreOrder: true},
	}
	diff := cmp.Diff(want, got)
	if err != nil || diff != "" {
		t.Errorf("Set() = %v, want no error and no difference (-want +got):\n%s", err, diff)
	}
}

func TestInvalidSettings(t *testing.T) {
	for _, test := range []struct {
		queue   string
		setting string
		want    string
	}{
		{"q", `size=1`, "settings are batch-size"},
		{"q", `batch-size=0`, "positive integer"},
		{"q", `batch-size=10001`, "1 to 10000"},
		{"q", `batch-size=11`, "Maximum batch window in seconds must be greater than 0 if maximum batch size is greater than 10"},
		{"q.fifo", `batch-size=11`, "FIFO"},
		// The text is from AWS's test lambda__sqs/sqs_esm_fifo_queue_rejects_maximum_batching_window_negative.
		{"q.fifo", `batch-timeout=1`, "Batching window is not supported for FIFO queues"},
		{"q", `batch-timeout=301`, "0 to 300"},
		{"q", `timeout=0`, "1 to 5400"},
		{"q", `timeout=5401`, "1 to 5400"},
		{"q", `max-concurrency=1001`, "1 to 1000"},
		{"q", `filtered=keep`, "delete, dead-letter, leave"},
		{"q", `filter={"body":"a"}`, "Invalid filter pattern definition."},
		{"q", `filter={"type":["ok"]}`, `under "body"`},
	} {
		f, err := configured(test.queue, test.setting)
		if err == nil {
			err = f.Validate()
		}
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s on %s: got %v, want %q", test.setting, test.queue, err, test.want)
		}
	}
}

func TestValidateFunctions(t *testing.T) {
	for want, second := range map[string]Function{
		"function name must":     {Name: "a/b", Listen: ":2"},
		"ARN of a queue":         {Name: "b", Queue: engine.QueueName{Name: "q.x"}, Listen: ":2"},
		"HOST:PORT":              {Name: "b", Listen: "9401"},
		"a and a: each function": {Name: "a", Listen: ":2"},
		"a and b: each function": {Name: "b", Listen: ":1"},
	} {
		if err := ValidateFunctions([]Function{{Name: "a", Listen: ":1"}, second}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ValidateFunctions() with %+v = %v, want an error containing %q", second, err, want)
		}
	}
}

func TestCriteria(t *testing.T) {
	for _, c := range []struct {
		pattern string
		body    string
		want    bool
	}{
		{`{"body":["5"]}`, `5`, true},
		{`{"body":{"n":["10"]}}`, `{"n":10}`, true},
		{`{"body":["plain"]}`, `"plain"`, true},
		{`{"body":["\"plain\""]}`, `"plain"`, true},
		{`{"body":["plain"]}`, `"other"`, false},
		{`{"body":[""]}`, `null`, false},
		{`{"body":[{"prefix":"{"}]}`, `{"a":1}`, false},
		{`{"body":{"b":[{"exists":false}]}}`, `{"a":1}`, true},
		{`{"body":{"b":[{"exists":false}]}}`, `text`, false},
		{`{"body":{"a":[1]},"messageAttributes":{"kind":{"stringValue":["x"]}}}`, `{"a":1}`, true},
		{`{"attributes":{"MessageGroupId":["g"]}}`, `text`, false},
	} {
		criteria, err := newCriteria(engine.QueueName{}, []string{c.pattern})
		if err != nil {
			t.Fatalf("newCriteria(%s): %v", c.pattern, err)
		}
		m := engine.Message{Body: c.body, Attributes: []engine.Attribute{{Name: "kind", Type: "String", Value: []byte("x")}}}
		if got, err := criteria.match(t.Context(), &engine.Delivery{Message: m}); err != nil || got != c.want {
			t.Errorf("matching %s with the body %s = %t, %v; want %t", c.pattern, c.body, got, err, c.want)
		}
	}
}

// FuzzTexts uses the same text as a flag, a response and a body.
func FuzzTexts(f *testing.F) {
	f.Add("batch-timeout=5s")
	f.Add(`{"batchItemFailures":[{"itemIdentifier":"` + engine.MessageID{}.String() + `"}]}`)
	criteria, _ := newCriteria(engine.QueueName{}, []string{`{"eventSource":["aws:sqs"]}`})
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = configured("q", text)
		b := consumer.Batch{Queue: &engine.Queue{Kind: engine.FIFO}, Messages: []engine.Delivery{{Message: engine.Message{Body: text, Group: text}}}}
		if r := (ResponseOptions{ItemFailures: ItemFailuresOff}).Result([]byte(text), b, slog.New(slog.DiscardHandler)); r.Kind != consumer.Answered || r.Outcomes != nil {
			t.Errorf("Result(%q) with item-failures=off = %+v, want Answered without outcomes", text, r)
		}
		if matched, _ := criteria.match(t.Context(), &b.Messages[0]); !matched {
			t.Errorf("matching the eventSource of a message with the body %q = false, want true", text)
		}
	})
}
