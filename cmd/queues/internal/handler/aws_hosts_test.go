package handler

import (
	"regexp"
	"strings"
	"testing"

	"queues/engine"
)

func TestRuntimesRedirectEveryDomainOfAWS(t *testing.T) {
	t.Parallel()
	pattern, err := runtimes.ReadFile("runtimes/aws-hosts.txt")
	if err != nil {
		t.Fatal(err)
	}
	awsHost := regexp.MustCompile(strings.TrimSpace(string(pattern)))

	domains := strings.NewReplacer("(?:", "", ")", "", `\`, "").Replace(engine.AWSDomainPattern)
	for domain := range strings.SplitSeq(domains, "|") {
		if host := "sqs.region-1." + domain; !awsHost.MatchString(host) {
			t.Errorf("the runtimes do not redirect %s", host)
		}
		if host := "sqs." + domain + ".example.com"; awsHost.MatchString(host) {
			t.Errorf("the runtimes redirect %s, which is not AWS's", host)
		}
	}
}
