package integration

import (
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/google/go-cmp/cmp"
)

func TestConformanceGetQueueAttributes(t *testing.T) {
	const action = "GetQueueAttributes"
	// given returns a case that checks which attributes a new standard queue returns.
	given := func(name string, ask []types.QueueAttributeName, want ...string) conformanceCase {
		return conformanceCase{action: action, name: name, timeless: true, run: func(t *testing.T, e *env) {
			if got := names(e.attributes(t, e.create(t, nil), ask...)); !slices.Equal(got, want) {
				t.Errorf("attributes (-want +got):\n%s", cmp.Diff(want, got))
			}
		}}
	}
	type of = []types.QueueAttributeName
	runConformance(t, []conformanceCase{
		responds(action, "WithoutNames", args{}, "{}", "<GetQueueAttributesResult/>").reportedAs(7),
		responds(action, "NoNamesInTheList", args{"AttributeNames": list{}}, "{}", "<GetQueueAttributesResult/>"),
		responds(action, "TheFormOfItsAnswer", args{"AttributeNames": list{"DelaySeconds"}}, `{"Attributes":{"DelaySeconds":"0"}}`,
			"<GetQueueAttributesResult><Attribute><Name>DelaySeconds</Name><Value>0</Value></Attribute></GetQueueAttributesResult>"),
		responds(action, "KnownNamesWithoutAValue", args{"AttributeNames": list{"Policy", "RedrivePolicy", "RedriveAllowPolicy", "KmsMasterKeyId", "KmsDataKeyReusePeriodSeconds"}}, "{}", "<GetQueueAttributesResult/>"),
		responds(action, "NamesOfFIFOQueuesOnly", args{"AttributeNames": list{"FifoQueue", "ContentBasedDeduplication", "DeduplicationScope", "FifoThroughputLimit"}}, "{}", "<GetQueueAttributesResult/>"),
		given("One", of{"QueueArn"}, "QueueArn"),
		given("Two", of{"DelaySeconds", "VisibilityTimeout"}, "DelaySeconds", "VisibilityTimeout"),
		given("OneTwice", of{"DelaySeconds", "DelaySeconds"}, "DelaySeconds"),
		given("OneWithAndOneWithoutAValue", of{"Policy", "DelaySeconds"}, "DelaySeconds"),
		given("All", of{"All"}, standardAttributes...),
		given("AllAndOne", of{"All", "QueueArn"}, standardAttributes...).reportedAs(1),
		rejected(action, "AnUnknownName", args{"AttributeNames": list{"Foobar"}}, badName, "Unknown Attribute Foobar."),
		rejected(action, "AllInLowerCase", args{"AttributeNames": list{"all"}}, badName, "Unknown Attribute all."),
		rejected(action, "AllAndAnUnknownName", args{"AttributeNames": list{"All", "Foobar"}}, badName, "Unknown Attribute Foobar."),
		rejected(action, "AnEmptyName", args{"AttributeNames": list{""}}, badName, "Unknown Attribute ."),
		rejected(action, "AllAndAnEmptyName", args{"AttributeNames": list{"All", ""}}, badName, "Unknown Attribute ."),
		{action: action, name: "ChangesShowAtOnce", timeless: true, run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			e.setAttributes(t, url, attrs{"DelaySeconds": "7"})
			e.send(t, url, "b")
			if a := e.attributes(t, url, "All"); a["DelaySeconds"] != "7" || a["ApproximateNumberOfMessagesDelayed"] != "1" {
				t.Errorf("attributes are %v", a)
			}
		}},
	})
}

// The three counters partition the messages.
func TestCountersPartitionTheMessages(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		e.send(t, url, "plain")
		e.send(t, url, "delayed", delayed(3))
		e.wantCounts(t, url, counts{Visible: "1", InFlight: "0", Delayed: "1"})
		m := e.receiveOne(t, url, hideFor(10))
		e.wantCounts(t, url, counts{Visible: "0", InFlight: "1", Delayed: "1"})
		time.Sleep(4 * time.Second)
		e.wantCounts(t, url, counts{Visible: "1", InFlight: "1", Delayed: "0"})
		time.Sleep(6 * time.Second)
		e.wantCounts(t, url, counts{Visible: "2", InFlight: "0", Delayed: "0"})
		e.delete(t, url, m)
		e.wantCounts(t, url, counts{Visible: "1", InFlight: "0", Delayed: "0"})
	})
}
