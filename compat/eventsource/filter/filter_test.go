package filter

import (
	"math"
	"strings"
	"testing"
)

// Each case has a pattern for the field "v", and values for it, separated by spaces. A
// dash is no value.
var cases = []struct {
	pattern string
	match   string
	others  string
}{
	{`["a",5,null,"",true]`, `"a" 5 5.0 5e0 null "" true [0,[5]] "5" "true"`, `"A" "6" 5.1 false - [] {"a":5}`},
	{`["10","true"]`, `"10" 10 true`, `"10.0" 1 false null`},
	{`[9007199254740993]`, `9007199254740993`, `9007199254740992`},
	{`[{"prefix":"us-"}]`, `"us-" "us-east"`, `"US-east" "xus-" 1 -`},
	{`[{"suffix":".png"}]`, `"a.png"`, `"a.PNG" "a.pngx"`},
	{`[{"prefix":{"equals-ignore-case":"Us"}}]`, `"uSa"`, `"aus"`},
	{`[{"suffix":{"equals-ignore-case":"Us"}}]`, `"auS"`, `"usa"`},
	{`[{"equals-ignore-case":"älice"}]`, `"ÄLICE"`, `"älices"`},
	{`[{"anything-but":"a"}]`, `"b" 1 null ["a","b"]`, `"a" ["a"] -`},
	{`[{"anything-but":[1,2]}]`, `3 "1"`, `1 2 2.0`},
	{`[{"anything-but":{"prefix":"x"}}]`, `"ax"`, `"xa" -`},
	{`[{"anything-but":{"suffix":["x","y"]}}]`, `"xa"`, `"ax" "ay"`},
	{`[{"anything-but":{"equals-ignore-case":["x"]}}]`, `"y"`, `"X"`},
	{`[{"anything-but":{"wildcard":"*/lib/*"}}]`, `"/lib"`, `"a/lib/b"`},
	{`[{"numeric":[">",10,"<=",20]}]`, `10.5 20 2e1`, `10 21 "15" null 1e999`},
	{`[{"numeric":[">=",0,"<",1]}]`, `0`, `-1 1`},
	{`[{"numeric":["=",300]}]`, `300 300.0`, `299 301`},
	{`[{"exists":true}]`, `0 null [1]`, `- [] {"a":1}`},
	{`[{"exists":false},1]`, `- [] {"a":1} 1`, `0 null`},
	{`[{"wildcard":"a*b*ba"}]`, `"abba" "axbxba"`, `"aba" "xabba" "abbax"`},
	{`[{"wildcard":"\\*\\\\"}]`, `"*\\"`, `"a\\" "*\\a"`},
	{`[{"cidr":"10.0.0.0/24"},{"cidr":"fd00::/8"}]`, `"10.0.0.255" "fd00::1"`, `"10.0.1.0" "x" 10`},
	{`{"a":[1],"b":[2]}`, `{"a":1,"b":2,"c":3} [{"a":1},{"b":2}]`, `{"a":1} {"b":2} 1`},
	{`{"a.bc":[1]}`, `{"a":{"bc":1}} {"a.bc":1}`, `{"a":1} {"a.b":{"":1}}`},
	{`{"a":[1],"a":[2]}`, `{"a":2}`, `{"a":1}`},
	{`{"c":[3],"$or":[{"a":[1]},{"b":[2]}]}`, `{"a":1,"c":3} {"b":2,"c":3}`, `{"a":1} {"c":3}`},
}

func inField(value string) string {
	if value == "-" {
		return `{}`
	}
	return `{"v":` + value + `}`
}

func matches(t *testing.T, p *Pattern, document any) bool {
	t.Helper()
	matched, err := MatchAny(t.Context(), []*Pattern{p}, document, math.MaxInt)
	if err != nil {
		t.Fatal(err)
	}
	return matched
}

func TestMatch(t *testing.T) {
	for _, c := range cases {
		p, err := Parse(inField(c.pattern))
		if err != nil {
			t.Fatalf("Parse(%s): %v", inField(c.pattern), err)
		}
		for want, values := range map[bool]string{true: c.match, false: c.others} {
			for value := range strings.FieldsSeq(values) {
				if got := matches(t, p, DecodeBody(inField(value))); got != want {
					t.Errorf("matching %s with %s = %t, want %t", c.pattern, value, got, want)
				}
			}
		}
	}
}

func TestInvalidPatterns(t *testing.T) {
	patterns := []string{``, `null`, `"a"`, `[]`, `{}`, `{"a":[1]}}`, `{"a":[1]}` + strings.Repeat(" ", MaxLength)}
	for value := range strings.FieldsSeq(`"a" null [] {} [[1]] [{}] [{"prefix":1}] [{"prefix":"a","suffix":"b"}] [{"like":"a"}]
		[{"exists":"true"}] [{"exists":[]}] [{"anything-but":[]}] [{"anything-but":{}}] [{"anything-but":{"cidr":"::/0"}}]
		[{"numeric":[">"]}] [{"numeric":["!=",1]}] [{"numeric":[">","1"]}] [{"numeric":[">",2,"<",1]}] [{"numeric":["<",1,">",2]}]
		[{"wildcard":"a**"}] [{"wildcard":"a\\"}] [{"cidr":"10.0.0.1"}] {"$or":[{"a":[1]}]} {"$or":[1,2]}`) {
		patterns = append(patterns, inField(value))
	}

	for _, pattern := range patterns {
		if _, err := Parse(pattern); err == nil {
			t.Errorf("Parse(%s) succeeded, want an error", pattern)
		}
	}
}

// A pattern means the same one level down, inside an array.
func FuzzPattern(f *testing.F) {
	for _, c := range cases {
		f.Add(inField(c.pattern), inField(strings.Fields(c.match)[0]))
	}
	f.Fuzz(func(t *testing.T, pattern, text string) {
		p, err := Parse(pattern)
		if err != nil || len(inField(pattern)) > MaxLength {
			return
		}
		nested, err := Parse(inField(pattern))
		if err != nil {
			t.Fatal(err)
		}
		if document := Decode(text); matches(t, p, DecodeBody(text)) != matches(t, nested, map[string]any{"v": []any{document}}) {
			t.Errorf("matching %s with %s changes its result when both are nested in a field, want the same result", pattern, text)
		}
	})
}
