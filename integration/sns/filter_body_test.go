package sns_test

import (
	"slices"
	"testing"

	. "queues/integration/internal/conformance"
)

// bodyFilter returns the attributes of a raw subscription that filters on the message body.
func bodyFilter(policy string) Attributes {
	return Attributes{"RawMessageDelivery": "true", "FilterPolicyScope": "MessageBody", "FilterPolicy": policy}
}

// bodyMatch is a policy with the messages that it delivers and withholds.
type bodyMatch struct {
	name      string
	evidence  Evidence
	policy    string
	delivered []string
	withheld  []string
}

func (m bodyMatch) run(s Suite) {
	s.Portable(m.name, m.evidence, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, bodyFilter(m.policy))
		wantStoredFilter(t, e, subscription, "MessageBody", m.policy)

		publishEntries(t, e, topic, batchOf(slices.Concat(m.withheld, m.delivered)...)...)

		wantDelivered(t, e, queue, m.delivered...)
		e.WantCounts(t, queue, Counts{})
	})
}

func TestBodyFilterOnValues(t *testing.T) {
	s := SNS(t, "Publish")

	for _, tt := range []bodyMatch{
		{
			name:      "MatchesString",
			evidence:  AWSTest("sns__sqs/sns_filter_policy_message_body_scope_suppresses_non_matching"),
			policy:    `{"v":["a"]}`,
			delivered: []string{`{"v":"a","w":"x"}`},
			withheld:  []string{`{"v":"ba","w":"x"}`},
		},
		{
			name:      "ComparesDecodedStringsExactly",
			evidence:  Inferred,
			policy:    `{"v":["a",{"exactly":"b"}]}`,
			delivered: []string{`{"v":"a"}`, `{"v":"b"}`, `{"v":"\u0061"}`},
			withheld:  []string{`{"v":"A"}`, `{"v":"B"}`, `{"v":"ab"}`, `{}`},
		},
		{
			name:      "DoesNotUnescapePolicyTwice",
			evidence:  Inferred,
			policy:    `{"v":["a\\\"b"]}`,
			delivered: []string{`{"v":"a\\\"b"}`},
			withheld:  []string{`{"v":"a\"b"}`},
		},
		{
			name:      "MatchesNumberByValue",
			evidence:  Inferred,
			policy:    `{"v":[100]}`,
			delivered: []string{`{"v":100}`, `{"v":100.0}`, `{"v":1.0e2}`},
			withheld:  []string{`{"v":"100"}`, `{"v":100.00001}`},
		},
		{
			name:      "MatchesDigitsOnlyAsString",
			evidence:  Inferred,
			policy:    `{"v":["100"]}`,
			delivered: []string{`{"v":"100"}`},
			withheld:  []string{`{"v":100}`},
		},
		{
			name:      "MatchesTrueAndNull",
			evidence:  Inferred,
			policy:    `{"v":[true,null]}`,
			delivered: []string{`{"v":true}`, `{"v":null}`},
			withheld:  []string{`{"v":false}`, `{"v":"true"}`, `{"v":"null"}`, `{}`, `{"v":[]}`},
		},
		{
			name:      "MatchesFalse",
			evidence:  Inferred,
			policy:    `{"v":[false]}`,
			delivered: []string{`{"v":false}`},
			withheld:  []string{`{"v":0}`, `{"v":null}`, `{"v":""}`, `{}`},
		},
		{
			name:      "MatchesNumericEquality",
			evidence:  Inferred,
			policy:    `{"v":[{"numeric":["=",5]}]}`,
			delivered: []string{`{"v":5}`, `{"v":5.0}`},
			withheld:  []string{`{"v":4}`, `{"v":6}`, `{"v":"5"}`},
		},
		{
			name:      "MatchesLowerBound",
			evidence:  Inferred,
			policy:    `{"v":[{"numeric":[">",0]}]}`,
			delivered: []string{`{"v":0.00001}`, `{"v":1e12}`, `{"v":1e999}`},
			withheld:  []string{`{"v":0}`, `{"v":-0}`, `{"v":-1}`, `{"v":"1"}`, `{"v":null}`},
		},
		{
			name:      "MatchesBoundBeyondOneBillion",
			evidence:  Inferred,
			policy:    `{"v":[{"numeric":["<",-2e9]}]}`,
			delivered: []string{`{"v":-3e9}`},
			withheld:  []string{`{"v":-2e9}`},
		},
		{
			name:      "MatchesRangeIncludingTop",
			evidence:  Inferred,
			policy:    `{"v":[{"numeric":[">",0,"<=",9]}]}`,
			delivered: []string{`{"v":1}`, `{"v":9}`},
			withheld:  []string{`{"v":0}`, `{"v":9.1}`},
		},
		{
			name:      "MatchesRangeIncludingBottom",
			evidence:  Inferred,
			policy:    `{"v":[{"numeric":[">=",0,"<",9]}]}`,
			delivered: []string{`{"v":0}`, `{"v":8.9}`},
			withheld:  []string{`{"v":-1}`, `{"v":9}`},
		},
		{
			name:      "ExistsNeedsLeafOtherThanNull",
			evidence:  Inferred,
			policy:    `{"v":[{"exists":true}]}`,
			delivered: []string{`{"v":""}`, `{"v":0}`, `{"v":false}`, `{"v":[1]}`},
			withheld:  []string{`{"v":null}`, `{"v":[]}`, `{"v":{}}`, `{"v":{"a":1}}`, `{}`},
		},
		{
			name:      "ExistsFalseNeedsNoLeaf",
			evidence:  Inferred,
			policy:    `{"v":[{"exists":false}]}`,
			delivered: []string{`{}`, `{"v":[]}`, `{"v":{}}`},
			withheld:  []string{`{"v":0}`, `{"v":""}`, `{"v":null}`, `{"v":[1]}`},
		},
		{
			name:      "CombinesExistsFalseWithValue",
			evidence:  Inferred,
			policy:    `{"v":[{"exists":false},1]}`,
			delivered: []string{`{}`, `{"v":1}`, `{"v":[0,1]}`},
			withheld:  []string{`{"v":0}`},
		},
	} {
		tt.run(s)
	}
}

func TestBodyFilterOperators(t *testing.T) {
	s := SNS(t, "Publish")

	for _, tt := range []bodyMatch{
		{
			name:      "MatchesPrefix",
			evidence:  Inferred,
			policy:    `{"v":[{"prefix":"1a"}]}`,
			delivered: []string{`{"v":"1a"}`, `{"v":"1ab"}`},
			withheld:  []string{`{"v":"1A"}`, `{"v":"x1a"}`, `{"v":1}`},
		},
		{
			name:      "MatchesSuffix",
			evidence:  Inferred,
			policy:    `{"v":[{"suffix":"z1"}]}`,
			delivered: []string{`{"v":"z1"}`, `{"v":"az1"}`},
			withheld:  []string{`{"v":"Z1"}`, `{"v":"z1x"}`, `{"v":1}`},
		},
		{
			name:      "MatchesPrefixIgnoringCase",
			evidence:  Inferred,
			policy:    `{"v":[{"prefix":{"equals-ignore-case":"Äb"}}]}`,
			delivered: []string{`{"v":"äBc"}`},
			withheld:  []string{`{"v":"cäb"}`, `{"v":"ä"}`},
		},
		{
			name:      "MatchesSuffixIgnoringCase",
			evidence:  Inferred,
			policy:    `{"v":[{"suffix":{"equals-ignore-case":"Äb"}}]}`,
			delivered: []string{`{"v":"cäB"}`},
			withheld:  []string{`{"v":"äbc"}`, `{"v":"b"}`},
		},
		{
			name:      "MatchesIgnoringCase",
			evidence:  Inferred,
			policy:    `{"v":[{"equals-ignore-case":"älice"}]}`,
			delivered: []string{`{"v":"ÄLICE"}`},
			withheld:  []string{`{"v":"älices"}`},
		},
		{
			name:      "MatchesWildcard",
			evidence:  Inferred,
			policy:    `{"v":[{"wildcard":"a*b*ba"}]}`,
			delivered: []string{`{"v":"abba"}`, `{"v":"axbxba"}`},
			withheld:  []string{`{"v":"aba"}`, `{"v":"xabba"}`, `{"v":"abbax"}`},
		},
		{
			name:      "StarMatchesEveryString",
			evidence:  Inferred,
			policy:    `{"v":[{"wildcard":"*"}]}`,
			delivered: []string{`{"v":""}`, `{"v":"a"}`},
			withheld:  []string{`{"v":1}`, `{}`},
		},
		{
			name:      "WildcardWithoutStarMatchesExactly",
			evidence:  Inferred,
			policy:    `{"v":[{"wildcard":"a"}]}`,
			delivered: []string{`{"v":"a"}`},
			withheld:  []string{`{"v":"aa"}`},
		},
		{
			name:      "MatchesIPv4AndIPv6Networks",
			evidence:  Inferred,
			policy:    `{"v":[{"cidr":"10.0.0.9/24"},{"cidr":"fd00::/8"}]}`,
			delivered: []string{`{"v":"10.0.0.255"}`, `{"v":"fd00::1"}`},
			withheld:  []string{`{"v":"10.0.1.0"}`, `{"v":"fe00::1"}`, `{"v":"x"}`, `{"v":10}`},
		},
		{
			name:      "MatchesAnythingButString",
			evidence:  Inferred,
			policy:    `{"v":[{"anything-but":"a"}]}`,
			delivered: []string{`{"v":"b"}`, `{"v":1}`, `{"v":true}`, `{"v":null}`, `{"v":["a","b"]}`},
			withheld:  []string{`{"v":"a"}`, `{"v":["a"]}`, `{"v":[]}`, `{}`},
		},
		{
			name:      "MatchesAnythingButNumber",
			evidence:  Inferred,
			policy:    `{"v":[{"anything-but":1}]}`,
			delivered: []string{`{"v":2}`, `{"v":"1"}`},
			withheld:  []string{`{"v":1.0}`},
		},
		{
			name:      "MatchesAnythingButList",
			evidence:  Inferred,
			policy:    `{"v":[{"anything-but":[1,"a"]}]}`,
			delivered: []string{`{"v":2}`, `{"v":"b"}`},
			withheld:  []string{`{"v":1}`, `{"v":"a"}`},
		},
		{
			name:      "MatchesAnythingButPrefix",
			evidence:  Inferred,
			policy:    `{"v":[{"anything-but":{"prefix":"x"}}]}`,
			delivered: []string{`{"v":"ax"}`, `{"v":1}`},
			withheld:  []string{`{"v":"xa"}`, `{}`},
		},
		{
			name:      "MatchesAnythingButPrefixes",
			evidence:  Inferred,
			policy:    `{"v":[{"anything-but":{"prefix":["x","ab","abc","abd"]}}]}`,
			delivered: []string{`{"v":"a"}`, `{"v":"ac"}`, `{"v":"y"}`},
			withheld:  []string{`{"v":"ab"}`, `{"v":"abe"}`, `{"v":"xa"}`},
		},
		{
			name:      "MatchesAnythingButSuffix",
			evidence:  Inferred,
			policy:    `{"v":[{"anything-but":{"suffix":"x"}}]}`,
			delivered: []string{`{"v":"xa"}`},
			withheld:  []string{`{"v":"ax"}`},
		},
		{
			name:      "MatchesAnythingButWildcard",
			evidence:  Inferred,
			policy:    `{"v":[{"anything-but":{"wildcard":"*/b/*"}}]}`,
			delivered: []string{`{"v":"/b"}`},
			withheld:  []string{`{"v":"a/b/c"}`},
		},
		{
			name:      "MatchesAnythingButIgnoringCase",
			evidence:  Inferred,
			policy:    `{"v":[{"anything-but":{"equals-ignore-case":"x"}}]}`,
			delivered: []string{`{"v":"y"}`},
			withheld:  []string{`{"v":"X"}`},
		},
	} {
		tt.run(s)
	}
}

func TestBodyFilterKeys(t *testing.T) {
	s := SNS(t, "Publish")

	for _, tt := range []bodyMatch{
		{
			name:      "MatchesNestedScalarOrArrayElement",
			evidence:  AWSTest("sns/filter_policy_message_body_scope_matches_array_members_and_withholds_non_json"),
			policy:    `{"v":{"a":["x"]}}`,
			delivered: []string{`{"v":{"a":["w","x"]}}`, `{"v":{"a":"x"}}`},
			withheld:  []string{`{"v":{"a":["w"]}}`, `{"v":{"b":1}}`, `v a x`},
		},
		{
			name:      "CombinesNumericExistsAndAnythingBut",
			evidence:  AWSTest("sns/filter_policy_message_body_scope_numeric_exists_and_anything_but_decide_delivery"),
			policy:    `{"v":{"a":[{"numeric":[">",5]}],"b":[{"exists":false}]},"w":[{"anything-but":"x"}]}`,
			delivered: []string{`{"v":{"a":9},"w":"y"}`},
			withheld:  []string{`{"v":{"a":1},"w":"y"}`, `{"v":{"a":9,"b":"z"},"w":"y"}`, `{"v":{"a":9},"w":"x"}`},
		},
		{
			name:      "MatchesCIDROrBoolean",
			evidence:  AWSTest("sns/filter_policy_message_body_scope_cidr_and_or_conjunction_decide_delivery"),
			policy:    `{"$or":[{"v":{"a":[{"cidr":"10.0.0.0/8"}]}},{"v":{"b":[true]}}]}`,
			delivered: []string{`{"v":{"a":"10.9.8.7"}}`, `{"v":{"b":true}}`},
			withheld:  []string{`{"v":{"a":"172.16.0.1","b":false}}`},
		},
		{
			name:      "NeedsJSONObject",
			evidence:  Inferred,
			policy:    `{"v":[{"exists":false}]}`,
			delivered: []string{" {}\n"},
			withheld:  []string{`text`, `"text"`, `null`, `[{}]`, `{`, `{}{}`},
		},
		{
			name:      "NeedsEveryKey",
			evidence:  Inferred,
			policy:    `{"v":{"a":[1],"b":[2]}}`,
			delivered: []string{`{"v":{"a":1,"b":2,"c":3}}`},
			withheld:  []string{`{"v":{"a":1}}`, `{"v":{"b":2}}`, `{"v":1}`},
		},
		{
			name:      "UsesLastOfRepeatedKeys",
			evidence:  Inferred,
			policy:    `{"v":{"a":[1],"a":[2]}}`,
			delivered: []string{`{"v":{"a":2}}`, `{"v":{"a":1,"a":2}}`},
			withheld:  []string{`{"v":{"a":1}}`},
		},
		{
			name:      "ReadsDotInPolicyAsNesting",
			evidence:  Inferred,
			policy:    `{"v":{"a.bc":[1]}}`,
			delivered: []string{`{"v":{"a":{"bc":1}}}`, `{"v":{"a.bc":1}}`, `{"v":{"a":{"bc":0},"a.bc":1}}`},
			withheld:  []string{`{"v":{"a":1}}`, `{"v":{"a.b":{"":1}}}`, `{"v":{"a.bc":{"d":1}}}`},
		},
		{
			name:      "ReadsDotInMessageAsNesting",
			evidence:  Inferred,
			policy:    `{"v":{"a":{"b":[1],"c":[2]}}}`,
			delivered: []string{`{"v":{"a.b":1,"a.c":2}}`, `{"v":{"a.b":1,"a":[{"c":2}]}}`},
			withheld:  []string{`{"v":{"a.b":1}}`, `{"v":{"x.b":1,"a.c":2}}`},
		},
		{
			name:      "SearchesNestedArrays",
			evidence:  Inferred,
			policy:    `{"v":{"a":[1]}}`,
			delivered: []string{`{"v":[{"a":0},[[{"a":[0,[1]]}]]]}`},
			withheld:  []string{`{"v":[{"a":0},[1]]}`},
		},
		{
			name:      "NeedsKeysInSameElement",
			evidence:  Inferred,
			policy:    `{"v":{"a":["1"],"b":["2"]}}`,
			delivered: []string{`{"v":[{"a":"1"},{"a":"1","b":"2"}]}`},
			withheld:  []string{`{"v":[{"a":"1"},{"b":"2"}]}`, `{"v":[[{"a":"1"},{"b":"2"}]]}`},
		},
		{
			name:      "SearchesSeparateArraysIndependently",
			evidence:  Inferred,
			policy:    `{"v":{"a":{"x":[1]},"b":{"x":[2]}}}`,
			delivered: []string{`{"v":{"a":[{"x":1},{"x":0}],"b":[{"x":0},{"x":2}]}}`},
			withheld:  []string{`{"v":{"a":{"x":2},"b":{"x":1}}}`},
		},
		{
			name:      "AppliesExistsFalseToSameElement",
			evidence:  Inferred,
			policy:    `{"v":{"a":[1],"b":[{"exists":false}]}}`,
			delivered: []string{`{"v":[{"a":1},{"b":2}]}`},
			withheld:  []string{`{"v":[{"a":1,"b":2},{"a":0}]}`},
		},
		{
			name:      "CombinesOrWithKey",
			evidence:  Inferred,
			policy:    `{"v":{"c":[3],"$or":[{"a":[1]},{"b":[2]}]}}`,
			delivered: []string{`{"v":{"a":1,"c":3}}`, `{"v":{"b":2,"c":3}}`},
			withheld:  []string{`{"v":{"a":1}}`, `{"v":{"c":3}}`, `{"v":[{"a":1},{"c":3}]}`},
		},
		{
			name:      "MatchesNestedOr",
			evidence:  Inferred,
			policy:    `{"v":{"$or":[{"a":[1]},{"b":[2],"$or":[{"c":[3]},{"d":[4],"e":[5]}]}]}}`,
			delivered: []string{`{"v":{"a":1}}`, `{"v":{"b":2,"c":3}}`, `{"v":{"b":2,"d":4,"e":5}}`},
			withheld:  []string{`{"v":{"c":3}}`, `{"v":{"b":2,"d":4}}`},
		},
	} {
		tt.run(s)
	}
}
