package arn_test

import (
	"testing"

	"queues/engine/base/arn"
)

func TestParse(t *testing.T) {
	t.Parallel()
	for text, test := range map[string]struct {
		want   arn.ARN
		valid  bool
		simple bool
	}{
		"arn:aws-cn:sqs:cn-north-1:1:q":         {want: arn.New("sqs", "cn-north-1", "1", "q"), valid: true, simple: true},
		"arn:aws:iam::1:root":                   {want: arn.Root("1"), valid: true, simple: true},
		"arn:aws:iam::1:user/ann":               {want: arn.User("1", "ann"), valid: true, simple: true},
		"arn:aws:lambda:eu-west-1:1:function:f": {want: arn.New("lambda", "eu-west-1", "1", "function:f"), valid: true},
		"arn:::::":                              {valid: true, simple: true},
		"arn:aws:sqs:eu-west-1:q":               {},
		"ARN:aws:sqs:eu-west-1:1:q":             {},
		"":                                      {},
	} {
		got, ok := arn.Parse(text)
		if got != test.want || ok != test.valid {
			t.Errorf("Parse(%q) = %#v, %t; want %#v, %t", text, got, ok, test.want, test.valid)
		}
		if ok && got.String() != text {
			t.Errorf("String = %q, want %q", got, text)
		}
		if _, simple := arn.ParseSimple(text); simple != test.simple {
			t.Errorf("ParseSimple(%q) reports %t, want %t", text, simple, test.simple)
		}
	}
}
