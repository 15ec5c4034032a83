package main

import (
	"strings"
	"testing"
)

func TestPolicyMustBeMinimal(t *testing.T) {
	t.Parallel()
	const sent = `{"permission":"sqs:SendMessage","principal":"arn:aws:iam::000000000000:user/client"}` + "\n"
	for name, test := range map[string]struct {
		actions string
		log     string
		want    string
	}{
		"Exact":      {"SendMessage", sent, ""},
		"Sometimes":  {"SendMessage PurgeQueue?", sent, ""},
		"TooMuch":    {"SendMessage PurgeQueue", sent, "allows PurgeQueue"},
		"Topic":      {"sns:Publish", strings.Replace(sent, "sqs:SendMessage", "sns:Publish", 1), ""},
		"NoTopic":    {"SendMessage sns:Publish", sent, "allows sns:Publish"},
		"Wildcard":   {"*", sent, "allows *"},
		"Unverified": {"SendMessage", `{"action":"SendMessage","principal":"AIDA"}`, "allows SendMessage"},
		"Denied":     {"SendMessage", sent + `{"status":403,"code":"AccessDenied"}`, "was refused"},
		"Cooldown":   {"SendMessage", sent + `{"status":403,"code":"PurgeQueueInProgress"}`, ""},
	} {
		got := strings.Join(grant{actions: test.actions}.verify(test.log), "; ")
		if !strings.Contains(got, test.want) || test.want == "" && got != "" {
			t.Errorf("%s: verify(log) = %q, want %q", name, got, test.want)
		}
	}
}

func TestRejectionMustMatch(t *testing.T) {
	t.Parallel()
	r := rejection{code: "InvalidSecurity", text: "Version 4"}
	for name, test := range map[string]struct {
		said string
		code string
		ok   bool
	}{
		"Refused":   {"not ok push: use Version 4", "InvalidSecurity", true},
		"GotIn":     {"ok push", "InvalidSecurity", false},
		"Silent":    {"", "InvalidSecurity", false},
		"OtherText": {"not ok push: timeout", "InvalidSecurity", false},
		"OtherCode": {"not ok push: use Version 4", "AccessDenied", false},
	} {
		if why := r.verify(parse(strings.NewReader(test.said), nil), `{"code":"`+test.code+`"}`); (why == nil) != test.ok {
			t.Errorf("%s: verify(%q) = %q, want no findings: %v", name, test.said, why, test.ok)
		}
	}
}
