package tempname

import "testing"

func TestRunOfAcceptsOnlyTheNamesOfTests(t *testing.T) {
	for resource, want := range map[string]string{
		Conformance + "1-2": processID[:8],
		Migration + "1":     processID[:8],

		"https://sqs.example/111111111111/queues-test-0123456789abcd-3.fifo":      "01234567",
		"arn:aws:sns:eu-west-1:111111111111:conformance-0123456789abcd-12-aZ09_-": "01234567",

		"conformance-reports":                              "",
		"conformance-production-1-orders":                  "",
		"queues-test-recommendation-1":                     "",
		"queues-test-0123456789abcd":                       "",
		"queues-test-0123456789abcd-orders":                "",
		"queues-test-0123456789abcd-1st":                   "",
		"copy-of-queues-test-0123456789abcd-1":             "",
		"queues-test-0123456789abcd-1-; reboot":            "",
		"https://queues-test-0123456789abcd-1.test/orders": "",
	} {
		if got := RunOf(resource); got != want {
			t.Errorf("RunOf(%q) = %q, want %q", resource, got, want)
		}
	}
}
