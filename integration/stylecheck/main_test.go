package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// findingsIn checks a tree, given as the text of each file after its package clause.
func findingsIn(t *testing.T, files map[string]string) []string {
	t.Helper()
	tree := fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte("package p\n" + text)}
	}
	findings, err := check(tree)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, f := range findings {
		lines = append(lines, f.String())
	}
	return lines
}

func TestRules(t *testing.T) {
	t.Parallel()
	const (
		fine    = ""
		hidden  = "move this statement"
		tuple   = "assign each value"
		unkeyed = "name the fields"
	)
	for code, want := range map[string]string{
		`if v, ok := m[k]; ok {}`:                       fine,
		`if x.n, err = f(); err != nil && other {}`:     fine,
		`if x.n = f(); x.n > 0 {}`:                      fine,
		`if got, want := f(), 3; got != want {}`:        fine,
		`switch kind, _ := f(); kind {}`:                fine,
		`switch v := x.(type) {}`:                       fine,
		`switch v := f(); v.(type) {}`:                  fine,
		`if f(); ok {}`:                                 hidden,
		`if n++; n > 3 {}`:                              hidden,
		`if n += 2; n > 3 {}`:                           hidden,
		`if start := now(); ok {}`:                      hidden,
		`if err := f(); x.err != nil {}`:                hidden,
		`if a {} else if err = f(); b && err != nil {}`: hidden,
		`switch n := f(); kind {}`:                      hidden,
		`switch err := f(); { case err != nil: }`:       hidden,
		`defer func() { f(); g() }()`:                   hidden,

		`a, b := f()`:                           fine,
		`s[i], s[j] = s[j], s[i]`:               fine,
		`for i, n := 0, 9; ; i, n = i+1, n-1{}`: fine,
		`a, b := 1, 2`:                          tuple,
		`a, b = a+1, b+1`:                       tuple,
		`old, x.v = x.v, nil`:                   tuple,
		`var a, b = 1, 2`:                       tuple,
		`if a, b := f(), g(); a {}`:             tuple,
		`for { a, b = 1, 2 }`:                   tuple,

		`_ = pair{1, 2}`:                       fine,
		`_ = triple{a: 1, b: 2, c: 3}`:         fine,
		`_ = list{1, 2, 3}`:                    fine,
		`_ = map[triple]list{{}: {1, 2, 3}}`:   fine,
		`_ = triple{1, 2, 3}`:                  unkeyed,
		`_ = [][]*triple{{{1, 2, 3}}}`:         unkeyed,
		`_ = map[triple]list{{1, 2, 3}: {}}`:   unkeyed,
		`_ = []struct{ a, b, c int }{{1,2,3}}`: unkeyed,

		`indoors := "door"`:  fine,
		`var SQSDoor int`:    `"door" is retired: write API`,
		`// Both doors wait`: `"door" is retired`,
		`x.GiveWay()`:        `"give way" is retired`,
		`takeCensus()`:       `"census" is retired`,
	} {
		got := findingsIn(t, map[string]string{
			"code.go":  "func f() {\n" + code + "\n}",
			"types.go": "type (pair struct{ a, b int }; triple struct{ a, b, c int }; list []int)",
		})
		matches := len(got) == 1 && strings.HasPrefix(got[0], "code.go:3: ") && strings.Contains(got[0], want)
		if want == fine {
			matches = len(got) == 0
		}
		if !matches {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}

// methods declares n methods whose names begin with prefix.
func methods(receiver, prefix string, n int) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, "func (%s) %s%d() {}\n", receiver, prefix, i)
	}
	return text.String()
}

func TestTree(t *testing.T) {
	t.Parallel()
	got := findingsIn(t, map[string]string{
		rulesFolder + "/a_linux.go": methods("Full", "a", maxRuleMethods),
		rulesFolder + "/a_other.go": methods("Full", "a", maxRuleMethods),
		rulesFolder + "/b.go":       methods("T[K]", "b", maxRuleMethods),
		rulesFolder + "/c.go":       methods("*T[K]", "c", 1),
		"unlimited/a.go":            methods("T", "a", 100),
		"house/shelf.go":            "",
		"table/a_test.go":           "var _ = []struct{ a, b, c int }{{1, 2, 3}}",
		"table/b_test.go":           "var _ = struct{ a, b, c int }{1, 2, 3}",
		"table/testdata/door.go":    "",
	})
	want := []string{
		rulesFolder + "/c.go:2: split type T: it has 41 methods, and 40 are allowed",
		`house/shelf.go:1: the word "shelf" is retired: write parked, or what it holds`,
		"table/b_test.go:2: name the fields of this struct literal",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
