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
		t.Fatalf("%.200s: %.200v", text, err)
	}
	return p
}

// checkRefusal wants "" for a policy that is accepted.
func checkRefusal(t *testing.T, text string, scope Scope, want string) {
	t.Helper()
	got := ""
	if _, err := Parse(text, scope); err != nil {
		got = err.Error()
	}
	if got != want {
		t.Errorf("%.200s in %s:\n got %.400s\nwant %.400s", text, scope, got, want)
	}
}

var grammarFaults = []struct {
	policy, reason string
	column         int
}{
	{`{"k":"v"}`, `"k" must be an object or an array`, 7},
	{`{"k":12}`, `"k" must be an object or an array`, 8},
	{`{"é😀":"v"}`, `"é😀" must be an object or an array`, 9},
	{`{"k":{"suffix":"z"}}`, `"suffix" must be an object or an array`, 17},
	{`{"k":[]}`, `Empty arrays are not allowed`, 8},
	{`{"k":[],"l":1}`, `Empty arrays are not allowed`, 8},
	{`{"k":[[1]]}`, `Match value must be String, number, true, false, or null`, 8},
	{`{"k":[{"prefix":"a","suffix":"z"}]}`, `Only one key allowed in match expression`, 31},
	{`{"k":[{"x":true}]}`, `Unrecognized match type x`, 16},
	{`{"$or":{"a":[1]}}`, `It must be an Array followed with $or.`, 9},
	{`{"$or":[1,2]}`, `Only JSON object is allowed in array of $or relationship.`, 10},
	{`{"$or":[{"a":[1]}]}`, `There must have at least 2 Objects in $or relationship.`, 19},
	{`{"k":[{"prefix":100}]}`, `prefix match pattern must be a string`, 20},
	{`{"k":[{"suffix":["a"]}]}`, `suffix match pattern must be a string`, 18},
	{`{"k":[{"exists":"no"}]}`, `exists match pattern must be either true or false.`, 18},
	{`{"key":[{"anything-but":{"wrong-operator":null}}]}`, `Unsupported anything-but pattern: wrong-operator`, 47},
	{`{"key":[{"anything-but":{"exists":false}}]}`, `Unsupported anything-but pattern: exists`, 40},
	{`{"key":[{"anything-but":{"prefix":false}}]}`, badAnythingButText, 40},
	{`{"k":[{"numeric":[]}]}`, `Invalid member in numeric match: ]`, 20},
	{`{"k":[{"numeric":[100]}]}`, `Invalid member in numeric match: 100`, 22},
	{`{"k":[{"numeric":["!=",10]}]}`, `Unrecognized numeric range operator: !=`, 26},
	{`{"k":[{"numeric":["=","1"]}]}`, `Value of equals must be numeric`, 24},
	{`{"k":[{"numeric":[">"]}]}`, `Value of > must be numeric`, 23},
	{`{"k":[{"numeric":[">",1,"<="]}]}`, `Value of <= must be numeric`, 30},
	{`{"k":[{"numeric":["<",1,">",0]}]}`, `Too many elements in numeric expression`, 26},
	{`{"k":[{"numeric":["<=",1,2]}]}`, `Too many elements in numeric expression`, 27},
	{`{"k":[{"numeric":["=",1,2]}]}`, `Too many elements in numeric expression`, 26},
	{`{"k":[{"numeric":[">",1,30]}]}`, `Bad value in numeric range: 30`, 27},
	{`{"k":[{"numeric":[">",1,">=",2]}]}`, `Bad numeric range operator: >=`, 29},
	{`{"k":[{"numeric":[">",3,"<",1]}]}`, `Bottom must be less than top`, 31},
	{`{"k":[{"numeric":[">=",3,"<=",3]}]}`, `Bottom must be less than top`, 33},
	{`{"k":[{"numeric":[">",1,"<",3,"<",5]}]}`, `Too many terms in numeric range expression`, 32},
	{`{"k":[{"numeric":["=",9007199254740993]}]}`, `Cannot compare number : 9007199254740993`, 39},
	{`{"k":[9007199254740993]}`, `Cannot compare number : 9007199254740993`, 23},
	{`{"k":[{"cidr":1}]}`, `prefix match pattern must be a string`, 16},
	{`{"a":[1],"b":[1],"c":[1],"d":[1],"e":[1],"f":[1],"g":1}`, `"g" must be an object or an array`, 55},

	// We have not seen AWS's answers to these.
	{`{"k":[1e999]}`, `Cannot compare number : 1e999`, 12},
	{`{"k":{}}`, `Empty objects are not allowed`, 8},
	{`{"k":[{}]}`, `Match expression name not found`, 9},
	{`{"k":[{"numeric":1}]}`, `Value of numeric must be an array.`, 19},
	{`{"k":[{"wildcard":1}]}`, `wildcard match pattern must be a string`, 20},
	{`{"k":[{"prefix":{"x":"a"}}]}`, `Unsupported prefix pattern: x`, 23},
	{`{"k":[{"anything-but":[]}]}`, `Empty arrays are not allowed`, 25},
	{`{"k":[{"anything-but":[1,[2]]}]}`, badAnythingButText, 27},
}

const badAnythingButText = `Value of anything-but must be an array or single string/number value.`

func TestFaultsOfGrammarNameTheirColumn(t *testing.T) {
	t.Parallel()
	spaced := strings.NewReplacer(":", " : ", ",", ",\n\t")
	for _, c := range grammarFaults {
		want := fmt.Sprintf("FilterPolicy: %s\n at [Source: (String)\"%s\"; line: 1, column: %d]", c.reason, c.policy, c.column)
		checkRefusal(t, c.policy, MessageAttributes, want)
		checkRefusal(t, spaced.Replace(c.policy), MessageBody, want)
	}
}

func TestTextThatIsNotJSON(t *testing.T) {
	t.Parallel()
	const values = "': was expecting (JSON String, Number, Array, Object or token 'null', 'true' or 'false')"
	for _, c := range []struct{ text, words, position string }{
		{`{x}`, `Unexpected character ('x' (code 120)): was expecting double-quote to start field name`, "1, column: 2"},
		{`bad-json`, `Unrecognized token 'bad` + values, "1, column: 4"},
		{"{\n\"a\":[nope]}", `Unrecognized token 'nope` + values, "2, column: 10"},
		{`{"a":[1]}}`, `invalid character '}' after top-level value`, "1, column: 10"},
	} {
		checkRefusal(t, c.text, MessageBody, "FilterPolicy: failed to parse JSON. "+c.words+
			"\n at [Source: REDACTED (`StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION` disabled); line: "+c.position+"]")
	}
}

func TestLimitsAndOtherRefusals(t *testing.T) {
	t.Parallel()
	const (
		tooManyKeys   = "FilterPolicy: Filter policy can not have more than 5 keys"
		tooComplex    = "FilterPolicy: Filter policy is too complex"
		tooManyStars  = "Wildcard complexity too high: pattern exceeds maximum allowed wildcards"
		tooManyPoints = "Wildcard complexity too high"
	)
	numbers := func(n int) string { return "[" + list(n, "#") + "]" }
	for _, c := range []struct{ policy, want string }{
		{`[]`, "FilterPolicy: Filter is not an object"},
		{`null`, "FilterPolicy: Filter is not an object"},
		{`{"k":["` + strings.Repeat("x", 262144-10) + `"]}`, ""},
		{`{"k":["` + strings.Repeat("x", 262144-9) + `"]}`, "FilterPolicy: must be at most 262144 bytes long in UTF-8 encoding"},

		{`{"a":{` + list(5, `"k#":[1]`) + `}}`, ""},
		{`{` + list(6, `"k#":[1]`) + `}`, tooManyKeys},
		{`{"$or":[` + list(6, `{"k":[#]}`) + `]}`, tooManyKeys},
		{`{` + list(300, `"k#":{"$or":[{"a":[1]},{"b":[1]}]}`) + `}`, tooManyKeys},

		{`{"a":` + numbers(3) + `,"b":` + numbers(50) + `}`, ""},
		{`{"a":` + numbers(151) + `}`, tooComplex},
		{`{"a":{"b":{"c":` + numbers(4) + `},"d":` + numbers(3) + `},"e":` + numbers(2) + `}`, ""},
		{`{"a":{"b":{"c":` + numbers(4) + `},"d":` + numbers(3) + `},"e":` + numbers(3) + `}`, tooComplex},
		{`{"a":[1,2],"$or":[{"b":` + numbers(70) + `},{"c":` + numbers(5) + `}]}`, ""},
		{`{"a":[1,2],"$or":[{"b":` + numbers(70) + `},{"c":` + numbers(6) + `}]}`, tooComplex},

		{`{"k":[{"wildcard":"*a*b*"}]}`, ""},
		{`{"k":[{"wildcard":"*a*b*c*"}]}`, tooManyStars},
		{`{"k":[{"anything-but":{"wildcard":"*a*b*c*"}}]}`, tooManyStars},
		{`{"k":["x",` + list(10, `{"wildcard":"#*"}`) + `]}`, ""},
		{`{"k":[` + list(10, `{"wildcard":"#*"}`) + `],"l":[{"anything-but":1}]}`, tooManyPoints},
		{`{"k":[` + list(4, `{"wildcard":"*#*"}`) + `],"l":[{"wildcard":"a*"},{"anything-but":1}]}`, ""},
		{`{"k":[` + list(4, `{"wildcard":"*#*"}`) + `],"l":[{"wildcard":"*a*"}]}`, tooManyPoints},

		{`{"k":[{"cidr":"10.0.0.0"}]}`, "FilterPolicy: Malformed CIDR, one '/' required"},
		{`{"k":[{"cidr":"10.0.0.0/8/8"}]}`, "FilterPolicy: Malformed CIDR, one '/' required"},
		{`{"k":[{"cidr":"10.0.0.0/x"}]}`, "FilterPolicy: Malformed CIDR, mask bits must be an integer"},
		{`{"k":[{"cidr":"10.0.0.256/8"}]}`, "FilterPolicy: Nonstandard IP address: 10.0.0.256"},
		{`{"k":[{"cidr":"10.0.0.0/32"}]}`, "FilterPolicy: IPv4 mask bits must be < 32"},
		{`{"k":[{"cidr":"::1/128"}]}`, "FilterPolicy: IPv6 mask bits must be < 128"},
		{`{"k":[{"cidr":"10.0.0.0/31"},{"cidr":"::/127"},0.1,-0.0,1.50E+3,9007199254740992]}`, ""},
	} {
		checkRefusal(t, c.policy, MessageBody, c.want)
	}
	const nested = "Filter policy scope MessageAttributes does not support nested filter policy"
	checkRefusal(t, `{"a":{"b":[1]}}`, MessageAttributes, nested)
	checkRefusal(t, `{"$or":[{"a":[1]},{"a":{"b":[1]}}]}`, "", nested)
}

func TestText(t *testing.T) {
	t.Parallel()
	const want = `{"b c":["<é>",1.0],"a":[true]}`
	if got := mustParse(t, "{ \"b c\" : [\"<é>\", 1.0],\n\t\"a\": [true] }\n", MessageBody).String(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestNoPolicyMatchesEverything(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "{}", " { } "} {
		p := mustParse(t, text, MessageBody)
		if p != nil || p.String() != "" || !p.Match(&Message{}) || p.Explain(&Message{}) != "" {
			t.Errorf("%q: got the policy %q, want none", text, p)
		}
	}
}

// A policy's own text gives the same policy, and Explain always has an answer.
func FuzzPolicy(f *testing.F) {
	for _, c := range grammarFaults {
		f.Add(c.policy, `{}`)
	}
	for _, c := range bodyCases {
		f.Add(inKey(c.policy), inKey(strings.Fields(c.others)[0]))
	}
	f.Fuzz(func(t *testing.T, text, value string) {
		m := &Message{Body: value, Attributes: attributes("v String.Array " + value)}
		for _, scope := range []Scope{MessageAttributes, MessageBody} {
			p, err := Parse(text, scope)
			if err != nil {
				if !errors.As(err, new(*Error)) {
					t.Fatalf("got %T, want *Error", err)
				}
				continue
			}
			if why := mustParse(t, p.String(), scope).Explain(m); p.Match(m) != (why == "") {
				t.Errorf("%s on %s: Match is %t, but Explain says %q", text, value, p.Match(m), why)
			}
		}
	})
}
