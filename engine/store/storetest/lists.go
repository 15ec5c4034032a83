package storetest

import (
	"slices"
	"strings"
	"testing"

	"queues/engine"
)

func listTests() []test {
	return []test{
		{"Empty", testListsEmpty},
		{"OrderAndPrefix", testListsOrderAndPrefix},
		{"PrefixIsLiteral", testListsPrefixIsLiteral},
		{"Pages", testListsPages},
		{"Namespaces", testListsNamespaces},
		{"SeesEveryChange", testListsSeesEveryChange},
	}
}

// listPage returns the names of one page, separated by spaces.
func listPage(e *env, p engine.ListQueuesParams) (names string, more bool) {
	e.t.Helper()
	if p.Namespace == (engine.Namespace{}) {
		p.Namespace = home
	}
	r, err := e.store.ListQueues(e.t.Context(), p)
	if err != nil {
		e.t.Fatalf("ListQueues: %v", err)
	}
	var all []string
	for _, q := range r.Queues {
		if q.Name.Namespace != p.Namespace {
			e.t.Fatalf("ListQueues of %v gave a queue of %v", p.Namespace, q.Name.Namespace)
		}
		all = append(all, q.Name.Name)
	}
	return strings.Join(all, " "), r.More
}

// wantList compares a whole list.
func wantList(e *env, p engine.ListQueuesParams, want string) {
	e.t.Helper()
	p.Limit = 1000
	if got, more := listPage(e, p); got != want || more {
		e.t.Fatalf("prefix %q after %q: got %q (more: %v), want %q", p.Prefix, p.After, got, more, want)
	}
}

func testListsEmpty(_ testing.TB, e *env) {
	wantList(e, engine.ListQueuesParams{}, "")
	wantList(e, engine.ListQueuesParams{Prefix: "a", After: "a"}, "")
}

func testListsOrderAndPrefix(_ testing.TB, e *env) {
	for name := range strings.FieldsSeq("b10 a B b b2 ab b1 a.fifo a-b a_b c A") {
		e.create(name)
	}

	wantList(e, engine.ListQueuesParams{}, "A B a a-b a.fifo a_b ab b b1 b10 b2 c")
	wantList(e, engine.ListQueuesParams{Prefix: "b"}, "b b1 b10 b2")
	wantList(e, engine.ListQueuesParams{Prefix: "B"}, "B")
	wantList(e, engine.ListQueuesParams{Prefix: "b1"}, "b1 b10")
	wantList(e, engine.ListQueuesParams{Prefix: "bb"}, "")
	wantList(e, engine.ListQueuesParams{Prefix: "d"}, "")

	wantList(e, engine.ListQueuesParams{Prefix: "b", After: "A"}, "b b1 b10 b2")
	wantList(e, engine.ListQueuesParams{Prefix: "b", After: "b1"}, "b10 b2")
	wantList(e, engine.ListQueuesParams{Prefix: "b", After: "b11"}, "b2")
	wantList(e, engine.ListQueuesParams{Prefix: "b", After: "b2"}, "")
	wantList(e, engine.ListQueuesParams{Prefix: "b", After: "z"}, "")
	wantList(e, engine.ListQueuesParams{After: "not there"}, "")
	wantList(e, engine.ListQueuesParams{After: "b"}, "b1 b10 b2 c")
}

func testListsPrefixIsLiteral(_ testing.TB, e *env) {
	for name := range strings.FieldsSeq("a_c abc a%c a*c a[b]c a?c a\\c 'a é éa êa a\U0010ffffz") {
		e.create(name)
	}
	for prefix, want := range map[string]string{
		"a_":          "a_c",
		"a%":          "a%c",
		"a*":          "a*c",
		"a[b]":        "a[b]c",
		"a?":          "a?c",
		"a\\":         "a\\c",
		"'":           "'a",
		"%":           "",
		"_":           "",
		"*":           "",
		"é":           "é éa",
		"ê":           "êa",
		"a\U0010ffff": "a\U0010ffffz",
	} {
		wantList(e, engine.ListQueuesParams{Prefix: prefix}, want)
	}
}

func testListsPages(t testing.TB, e *env) {
	var all []string
	for _, a := range "abcde" {
		for _, b := range "vwxyz" {
			all = append(all, "p-"+string(a)+string(b))
		}
	}
	for i := range all {
		e.create(all[(i*7)%len(all)])
	}
	e.create("a-before")
	e.create("z-behind")

	for _, limit := range []int{1, 2, 5, 24, 25, 26, 1000} {
		var got []string
		p := engine.ListQueuesParams{Prefix: "p-", Limit: limit}
		for {
			names, more := listPage(e, p)
			page := strings.Fields(names)
			got = append(got, page...)
			if len(page) > limit || len(got) > len(all) {
				t.Fatalf("ListQueues with the limit %d returned %d names, %d so far; want at most the limit, and %d in all", limit, len(page), len(got), len(all))
			}
			if !more {
				break
			}
			if len(page) != limit {
				t.Fatalf("limit %d: a page with more to follow has %d names; want a full page", limit, len(page))
			}
			p.After = page[len(page)-1]
		}

		if !slices.Equal(got, all) {
			t.Errorf("limit %d: got %v, want %v", limit, got, all)
		}
	}
}

func testListsNamespaces(_ testing.TB, e *env) {
	other := engine.Namespace{Account: "000000000001", Region: "us-east-1"}
	region := engine.Namespace{Account: "000000000000", Region: "us-east-2"}
	e.create("a")
	e.create("c")
	e.create("b", func(p *engine.CreateQueueParams) { p.Name.Namespace = other })
	e.create("d", func(p *engine.CreateQueueParams) { p.Name.Namespace = region })

	wantList(e, engine.ListQueuesParams{}, "a c")
	wantList(e, engine.ListQueuesParams{Namespace: other}, "b")
	wantList(e, engine.ListQueuesParams{Namespace: region, Prefix: "d"}, "d")
	if names, more := listPage(e, engine.ListQueuesParams{After: "a", Limit: 1}); names != "c" || more {
		e.t.Errorf("the last page is %q, more: %v; want c and no more", names, more)
	}
}

func testListsSeesEveryChange(t testing.TB, e *env) {
	a := e.create("a")
	e.create("b")
	e.delete(a)
	wantList(e, engine.ListQueuesParams{}, "b")
	renewed := e.create("a")
	e.update(renewed, func(q *engine.Queue) { q.Tags = map[string]string{"k": "v"} })
	r, err := e.store.ListQueues(t.Context(), engine.ListQueuesParams{Namespace: home, Limit: 2})
	if err != nil || len(r.Queues) != 2 || r.More {
		t.Fatalf("ListQueues gave %d queues, more: %v, %v; want 2 and no more", len(r.Queues), r.More, err)
	}
	if d := diffQueues(e.find(named("a")), r.Queues[0]); d != "" {
		t.Errorf("the listed queue is not the found one (-find +list):\n%s", d)
	}
}
