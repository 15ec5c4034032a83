package jsontest

import "testing"

func TestCheck(t *testing.T) {
	document := []byte(`{"queues":[{"name":"a","size":9007199254740993},{"name":"1","fifo":true}],"next":null,"tags":{}}`)

	for _, tc := range []struct {
		pairs []any
		match bool
	}{
		{[]any{"queues.0.name", "a", "queues.1.fifo", true}, true},
		{[]any{"queues.0.name", "a", "queues.1.fifo", false}, false},
		{[]any{"queues.0.size", int64(9007199254740993)}, true},
		{[]any{"queues.0.size", int64(9007199254740992)}, false},
		{[]any{"queues.1.name", 1}, false},
		{[]any{"queues.1.fifo", "true"}, false},
		{[]any{"queues.#", 2}, true},
		{[]any{"absent.#", 0}, false},
		{[]any{"queues.*.name", "[a 1]", "queues.*.name", []string{"a", "1"}}, true},
		{[]any{"queues.*.name", "[a]"}, false},
		{[]any{"queues.*.name", []any{"a", 1}}, false},
		{[]any{"queues.2.name", "[a 1]"}, false},
		{[]any{"next", nil, "queues.0.fifo", nil}, true},
		{[]any{"queues.2.fifo", nil}, false},
		{[]any{"tags", nil}, false},
		{[]any{"next"}, false},
	} {
		if err := Check(document, tc.pairs...); (err == nil) != tc.match {
			t.Errorf("Check(%#v) = %v, want a match: %t", tc.pairs, err, tc.match)
		}
	}
}

func TestCheckRejectsInvalidJSON(t *testing.T) {
	for _, document := range []string{"", "Not Found", "{}{}"} {
		if err := Check([]byte(document), "error", nil); err == nil {
			t.Errorf("Check(%q) = nil, want an error", document)
		}
	}
}
