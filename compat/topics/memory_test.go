//go:build slow

package topics

import (
	"runtime"
	"strings"
	"testing"

	"queues/protocol"
	"queues/protocol/sns"
)

// This test counts the allocations of the process, so it must not run in parallel.
func TestOversizedParametersAreRejectedWithoutParsing(t *testing.T) {
	s := newService(t, Options{Lenient: true})
	checkedCall(t, s, "CreateTopic&Name=t")
	huge := `{"Statement":[` + strings.Repeat("0,", 1<<19) + `0]}`
	subscribeWith := func(attribute string) protocol.Call {
		return protocol.Call{
			Operation: sns.Subscribe,
			Input: &sns.SubscribeInput{
				TopicARN:   new(fuzzTopic),
				Protocol:   new("sqs"),
				Endpoint:   new(fuzzQueue),
				Attributes: map[string]string{attribute: huge},
			},
		}
	}

	for name, call := range map[string]protocol.Call{
		"Policy":               createWith("Policy", huge),
		"DeliveryPolicy":       createWith("DeliveryPolicy", huge),
		"DataProtectionPolicy": createWith("DataProtectionPolicy", huge),
		"FilterPolicy":         subscribeWith("FilterPolicy"),
		"RedrivePolicy":        subscribeWith("RedrivePolicy"),
		"ReplayPolicy":         subscribeWith("ReplayPolicy"),
		"MessageStructure":     {Operation: sns.Publish, Input: &sns.PublishInput{TopicARN: new(fuzzTopic), Message: &huge, MessageStructure: new("json")}},
		"NextToken":            {Operation: sns.ListTopics, Input: &sns.ListTopicsInput{NextToken: &huge}},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := s.Do(t.Context(), fuzzCaller, call)
		runtime.ReadMemStats(&after)

		if err == nil || err.Kind != sns.InvalidParameter {
			t.Errorf("%s: got %v, want InvalidParameter", name, err)
		}
		if got, want := int(after.TotalAlloc-before.TotalAlloc), len(huge)/4; got > want {
			t.Errorf("%s: allocated %d bytes, want at most %d", name, got, want)
		}
	}
}
