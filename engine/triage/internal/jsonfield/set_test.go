package jsonfield

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func fields(body string) (all []Field) {
	Walk(body, func(f Field) { all = append(all, f) })
	return all
}

func TestWalkVisitsTwoLevels(t *testing.T) {
	t.Parallel()
	body := ` {"a":1.50,"list":[{"x":"]"}],"b":{"c":"\u00e4\"","deep":{"e":1},"\u0064":null},"` + strings.Repeat("k", 257) + `":1,"z":true}`
	var got []string
	for _, f := range fields(body) {
		got = append(got, f.Path+"="+f.Text())
	}
	if want := []string{"a=1.50", `b.c=ä"`, "b.d=null", "z=true"}; !slices.Equal(got, want) {
		t.Errorf("want %q, got %q", want, got)
	}
}

var setCases = map[string]struct {
	body, path, value, want string
	err                     error
}{
	"OtherBytesStay":   {"{ \"n\":12345678901234567890.10e0,\n\"p\" : \"a\" ,\"u\":\"\\u003c\"} ", "p", "<b", "{ \"n\":12345678901234567890.10e0,\n\"p\" : \"<b\" ,\"u\":\"\\u003c\"} ", nil},
	"NumberAsWritten":  {`{"n":1}`, "n", "9007199254740993.10", `{"n":9007199254740993.10}`, nil},
	"StringStaysOne":   {`{"n":"1"}`, "n", "2", `{"n":"2"}`, nil},
	"NullTakesText":    {`{"n":null}`, "n", "x", `{"n":"x"}`, nil},
	"NothingInjected":  {`{"n":1}`, "n", `1,"a":2`, `{"n":"1,\"a\":2"}`, nil},
	"UnsendableRunes":  {`{"n":""}`, "n", "\x00\uffff", `{"n":"\u0000\uffff"}`, nil},
	"SecondLevel":      {`{"b":1,"a":{"b":2}}`, "a.b", "3", `{"b":1,"a":{"b":3}}`, nil},
	"Embedded":         {`{"m":"{\"u\":\"\u00e4\ud83d\ude00\ud83d\u0041\/\",\"l\":\"xx\",\"n\":1.0}"}`, "m.l", `e"n`, `{"m":"{\"u\":\"\u00e4\ud83d\ude00\ud83d\u0041\/\",\"l\":\"e\\\"n\",\"n\":1.0}"}`, nil},
	"EmbeddedAndNot":   {`{"m":"{\"l\":1}","m.l":2}`, "m.l", "3", "", ErrAmbiguous},
	"Missing":          {`{"a":{"b":2}}`, "b", "3", "", ErrNoField},
	"Twice":            {`{"a":1,"a":2}`, "a", "3", "", ErrAmbiguous},
	"CutOff":           {`{"a":1`, "a", "3", "", ErrNotJSON},
	"ArrayIsNotObject": {`[{"a":1}]`, "a", "3", "", ErrNotJSON},
}

func TestSet(t *testing.T) {
	t.Parallel()
	for name, c := range setCases {
		if got, err := Set(c.body, c.path, c.value); got.Body != c.want || !errors.Is(err, c.err) {
			t.Errorf("%s: want %q, %v, got %q, %v", name, c.want, c.err, got.Body, err)
		}
	}
}

func FuzzSet(f *testing.F) {
	for _, c := range setCases {
		f.Add(c.body, c.path, c.value)
	}
	f.Fuzz(func(t *testing.T, body, path, value string) {
		change, err := Set(body, path, value)
		if err != nil {
			return
		}
		before := fields(body)
		after := fields(change.Body)
		if !json.Valid([]byte(change.Body)) || len(before) != len(after) {
			t.Fatalf("want valid JSON with %d fields, got %q", len(before), change.Body)
		}
		i := slices.IndexFunc(after, func(f Field) bool { return f.Path == path })
		if i < 0 {
			checkEmbedded(t, after, path, value)
			return
		}
		field := after[i]
		if utf8.ValidString(value) && field.Text() != value {
			t.Errorf("want %q, got %q", value, field.Text())
		}
		if undone := change.Body[:field.value] + before[i].Raw + change.Body[field.value+len(field.Raw):]; undone != body {
			t.Errorf("want the other bytes of %q, got %q", body, change.Body)
		}
	})
}

// checkEmbedded wants exactly one embedded field with the path, and that it has the value.
func checkEmbedded(t *testing.T, outer []Field, path, value string) {
	t.Helper()
	var got []string
	for _, f := range outer {
		f.WalkEmbedded(func(inner Field) {
			if inner.Path == path {
				got = append(got, inner.Text())
			}
		})
	}
	if len(got) != 1 || utf8.ValidString(value) && got[0] != value {
		t.Errorf("want %q, got %q", value, got)
	}
}
