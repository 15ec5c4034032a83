package filterpolicy

import (
	"fmt"
	"strings"
	"testing"

	"queues/engine"
)

// The tables of what AWS matches and rejects are in integration/sns, which runs them on the wire.

func wantMatch(t *testing.T, p *Policy, m *Message, want bool) {
	t.Helper()
	why := p.Explain(m)
	if got := p.Match(m); got != want || got != (why == "") {
		t.Errorf("%.200s on %.200s %q: Match = %t (%s), want %t", p, m.Body, m.Attributes, got, why, want)
	}
}

// attributes reads each as "name type value".
func attributes(texts ...string) []engine.Attribute {
	var all []engine.Attribute
	for _, text := range texts {
		parts := strings.SplitN(text, " ", 3)
		all = append(all, engine.Attribute{Name: parts[0], Type: parts[1], Value: []byte(parts[2])})
	}
	return all
}

func TestExplain(t *testing.T) {
	t.Parallel()
	const either = `{"a":[1],"$or":[{"b":[1],"c":[1]},{"d":[1]}]}`
	for _, c := range []struct {
		policy     string
		body       string
		attributes []engine.Attribute
		want       string
	}{
		{`{"a":[1]}`, ``, nil, `The message has no attributes.`},
		{`{"a":[1]}`, ``, attributes("b String.Array ["), `The attribute "b" is a String.Array that is not JSON.`},
		{`{"a":[1]}`, ``, attributes("a Binary 1"), `The attribute "a" is Binary, which filters ignore.`},
		{`{"a":[1]}`, ``, attributes("a String 1"), `The attribute "a" is the string "1", but the policy wants [1].`},
		{`{"a":[1]}`, `text`, nil, `The body is not a JSON object.`},
		{`{"a":[1],"b":{"c":[2]}}`, `{"a":1}`, nil, `The body's key "b.c" is missing or holds no plain value, but the policy wants [2].`},
		{`{"a":[1]}`, `{"a":[2,3]}`, nil, `The body's key "a" has 2 values, but the policy wants [1].`},
		{`{"a":[{"exists":false}]}`, `{"a":null}`, nil, `The body's key "a" is null, but the policy wants [{"exists":false}].`},
		{`{"r":{"a":[1],"b":[2]}}`, `{"r":[{"a":1},{"b":2}]}`, nil, `The body's key "r.b" matches, but not in the same element of an array as the other keys.`},
		{either, `{"a":2.5,"d":1}`, nil, `The body's key "a" is the number 2.5, but the policy wants [1].`},
		{either, `{"a":1,"d":true}`, nil, `No branch of "$or" matches: in the closest, the body's key "d" is true, but the policy wants [1].`},
		{`{"a":[1]}`, `{"a":"` + strings.Repeat("€", 99) + `"}`, nil, `The body's key "a" is the string "` + strings.Repeat("€", 33) + `…", but the policy wants [1].`},
	} {
		scope := MessageBody
		if c.body == "" {
			scope = MessageAttributes
		}
		if got := mustParse(t, c.policy, scope).Explain(&Message{Body: c.body, Attributes: c.attributes}); got != c.want {
			t.Errorf("Explain with the policy %s and the body %q:\n got %s\nwant %s", c.policy, c.body, got, c.want)
		}
	}
}

func TestBodyIsParsedOnceAndOnlyIfNeeded(t *testing.T) {
	t.Parallel()
	m := &Message{Body: `{"a":1}`, Attributes: attributes("a Number 1")}
	wantMatch(t, mustParse(t, `{"a":[1]}`, MessageAttributes), m, true)
	if m.parsedBody != nil {
		t.Error("a policy for attributes parsed the body")
	}

	p := mustParse(t, `{"a":[1]}`, MessageBody)
	wantMatch(t, p, m, true)
	m.Body = "a second parse would fail"
	wantMatch(t, p, m, true)
}

type hostileCase struct {
	name   string
	policy string
	body   string
}

// hostileCases returns policies and bodies that do not match. A body has about size bytes.
func hostileCases(size int) []hostileCase {
	filled := func(element string) string {
		return `{"v":[` + strings.Repeat(element+",", size/(len(element)+1)) + element + `]}`
	}
	depth := min(size/2, 9990)
	return []hostileCase{
		{"too deep", `{"v":[1]}`, `{"v":` + strings.Repeat("[", size)},
		{"deep", `{"v":[1]}`, filled(strings.Repeat("[", depth) + "0" + strings.Repeat("]", depth))},
		{"dots", `{"v` + strings.Repeat(".", size/8) + `":[1]}`, filled(`{"":{".":0}}`)},
		{"elements", `{"v":{` + list(5, `"#":[1]`) + `}}`, filled(`{"0":[0,1],"1":[0,1],"2":[0,1],"3":[0,1]}`)},
		{"ranges", `{"v":[` + list(150, `{"numeric":[">",#]}`) + `]}`, filled(`0`)},
		{"cases", `{"v":[` + list(150, `{"suffix":{"equals-ignore-case":"é#"}}`) + `]}`, filled(`"ÉÉÉ"`)},
		{"networks", `{"v":[` + list(150, `{"cidr":"10.#.0.0/16"}`) + `]}`, filled(`"1.1.1.1"`)},
		{"values", `{"v":[{"anything-but":[` + list(size/32, `#`) + `]}]}`, filled(`9`)},
		{"prefixes", `{"v":[` + list(10, `{"anything-but":{"prefix":[`+list(size/512, `"#x"`)+`]}}`) + `]}`, filled(`"9x"`)},
		{"stars", `{"v":[` + list(3, `{"wildcard":"*a*`+strings.Repeat("a", size/16)+`#*"}`) + `]}`, filled(`"` + strings.Repeat("a", size) + `"`)},
	}
}

// BenchmarkHostile has the same cases at their full size.
func TestHostileInput(t *testing.T) {
	t.Parallel()
	for _, c := range hostileCases(8 << 10) {
		wantMatch(t, mustParse(t, c.policy, MessageBody), &Message{Body: c.body}, false)
	}
}

func BenchmarkHostile(b *testing.B) {
	for _, c := range hostileCases(1 << 20) {
		p := mustParse(b, c.policy, MessageBody)
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				p.Match(&Message{Body: c.body})
			}
		})
	}
}

// Each run includes the parsing of the message.
func BenchmarkHundredPoliciesThatDoNotMatch(b *testing.B) {
	const body = `{"id":"8f14e45f","kind":"order","region":"eu-west","price":42.5,"customer":{"id":7,"tier":"gold"},` +
		`"items":[{"sku":"a-1","count":2},{"sku":"b-2","count":1}],"created":"2026-01-01T00:00:00Z"}`
	given := attributes("kind String order", "region String eu-west", "price Number 42.5", `tags String.Array ["a","b"]`)
	for _, scope := range []Scope{MessageAttributes, MessageBody} {
		var policies []*Policy
		for i := range 100 {
			text := fmt.Sprintf(`{"kind":["order","refund"],"price":[{"numeric":[">",0]}],"region":[{"prefix":"us-%d"}]}`, i)
			policies = append(policies, mustParse(b, text, scope))
		}

		b.Run(string(scope), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				m := &Message{Body: body, Attributes: given}
				for _, p := range policies {
					if p.Match(m) {
						b.Fatal("a policy matched")
					}
				}
			}
		})
	}
}
