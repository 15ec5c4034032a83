package filterpolicy

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// list joins n copies of a format, each with its index for a "#".
func list(n int, format string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = strings.ReplaceAll(format, "#", fmt.Sprint(i))
	}
	return strings.Join(items, ",")
}

func mustParse(t testing.TB, text string, scope Scope) *Policy {
	t.Helper()
	p, err := Parse(text, scope)
	if err != nil {
		t.Fatalf("Parse(%.200s): %.200v", text, err)
	}
	return p
}

// wantParseError checks the error from parsing a policy. An empty expectation means that the policy is
// valid.
func wantParseError(t *testing.T, text string, scope Scope, want string) {
	t.Helper()
	got := ""
	if _, err := Parse(text, scope); err != nil {
		got = err.Error()
	}
	if got != want {
		t.Errorf("the error of Parse(%.200s, %s):\n got %.400s\nwant %.400s", text, scope, got, want)
	}
}

// These error texts have not been compared with responses from AWS.
var grammarFaults = []struct {
	policy string
	reason string
	column int
}{
	{`{"k":[1e999]}`, `Cannot compare number : 1e999`, 12},
	{`{"k":{}}`, `Empty objects are not allowed`, 8},
	{`{"k":[{}]}`, `Match expression name not found`, 9},
	{`{"k":[{"numeric":1}]}`, `Value of numeric must be an array.`, 19},
	{`{"k":[{"wildcard":1}]}`, `wildcard match pattern must be a string`, 20},
	{`{"k":[{"prefix":{"x":"a"}}]}`, `Unsupported prefix pattern: x`, 23},
	{`{"k":[{"anything-but":[]}]}`, `Empty arrays are not allowed`, 25},
	{`{"k":[{"anything-but":[1,[2]]}]}`, `Value of anything-but must be an array or single string/number value.`, 27},
}

func TestSyntaxErrorsReportTheirColumn(t *testing.T) {
	t.Parallel()
	spaced := strings.NewReplacer(":", " : ", ",", ",\n\t")
	for _, c := range grammarFaults {
		want := fmt.Sprintf("FilterPolicy: %s\n at [Source: (String)\"%s\"; line: 1, column: %d]", c.reason, c.policy, c.column)
		wantParseError(t, c.policy, MessageAttributes, want)
		wantParseError(t, spaced.Replace(c.policy), MessageBody, want)
	}
}

func TestTextThatIsNotJSON(t *testing.T) {
	t.Parallel()
	const values = "': was expecting (JSON String, Number, Array, Object or token 'null', 'true' or 'false')"
	for _, c := range []struct {
		text     string
		words    string
		position string
	}{
		{"{\n\"a\":[nope]}", `Unrecognized token 'nope` + values, "2, column: 6"},
		{`{"a":[1]}}`, `invalid character '}' after top-level value`, "1, column: 10"},
	} {
		wantParseError(t, c.text, MessageBody, "FilterPolicy: failed to parse JSON. "+c.words+
			"\n at [Source: REDACTED (`StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION` disabled); line: "+c.position+"]")
	}
}

func TestStringReturnsCompactJSON(t *testing.T) {
	t.Parallel()
	const want = `{"b c":["<é>",1.0],"a":[true]}`
	if got := mustParse(t, "{ \"b c\" : [\"<é>\", 1.0],\n\t\"a\": [true] }\n", MessageBody).String(); got != want {
		t.Errorf("String = %s, want %s", got, want)
	}
}

func TestNoPolicyMatchesEverything(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "{}", " { } "} {
		p := mustParse(t, text, MessageBody)
		if p != nil || p.String() != "" || !p.Match(&Message{}) || p.Explain(&Message{}) != "" {
			t.Errorf("Parse(%q) = %q, want a nil policy that matches everything", text, p)
		}
	}
}

// A policy's own text gives the same policy, and Explain always has an answer.
func FuzzPolicy(f *testing.F) {
	for _, c := range grammarFaults {
		f.Add(c.policy, `{}`)
	}
	for _, conditions := range []string{
		`"a",100,true,null`, `{"exactly":"a"}`, `{"prefix":{"equals-ignore-case":"Ä"}},{"suffix":"z"}`, `{"wildcard":"a*b*"}`,
		`{"anything-but":[1,"a"]}`, `{"anything-but":{"prefix":["x","ab"]}}`, `{"numeric":[">",0,"<=",9]}`, `{"cidr":"10.0.0.0/24"}`,
		`{"exists":true}`, `{"exists":false}`,
	} {
		f.Add(`{"v":[`+conditions+`]}`, `{"v":["a",[1]]}`)
		f.Add(`{"v":[`+conditions+`]}`, `["ab",null]`)
	}
	f.Add(`{"v":{"c":[3],"$or":[{"a":[1]},{"b.d":[2]}]}}`, `{"v":[{"a":1},{"c":3,"b":{"d":2}}]}`)

	f.Fuzz(func(t *testing.T, text, value string) {
		m := &Message{Body: value, Attributes: attributes("v String.Array " + value)}
		for _, scope := range []Scope{MessageAttributes, MessageBody} {
			p, err := Parse(text, scope)
			if err != nil {
				if !errors.As(err, new(*Error)) {
					t.Fatalf("the type of Parse's error = %T, want *Error", err)
				}
				continue
			}

			if why := mustParse(t, p.String(), scope).Explain(m); p.Match(m) != (why == "") {
				t.Errorf("%s on %s: Match is %t, but Explain says %q", text, value, p.Match(m), why)
			}
		}
	})
}
