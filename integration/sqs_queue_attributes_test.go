package integration

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// standardAttributes is what All gives for a fresh standard queue.
var standardAttributes = []string{
	"ApproximateNumberOfMessages", "ApproximateNumberOfMessagesDelayed", "ApproximateNumberOfMessagesNotVisible",
	"CreatedTimestamp", "DelaySeconds", "LastModifiedTimestamp", "MaximumMessageSize", "MessageRetentionPeriod",
	"QueueArn", "ReceiveMessageWaitTimeSeconds", "SqsManagedSseEnabled", "VisibilityTimeout",
}

// badValue is the text about a bad value of a queue attribute.
func badValue(name string) string { return "Invalid value for the parameter " + name + "." }

// rejectedOnCreateAndSet returns cases in which CreateQueue and SetQueueAttributes both reject the
// attributes.
func rejectedOnCreateAndSet(name string, fifo bool, given attrs, code, text string) []conformanceCase {
	created := attrs{}
	set := "q"
	queue := "new"
	if fifo {
		created["FifoQueue"] = "true"
		set = "q.fifo"
		queue = "new.fifo"
	}
	for k, v := range given {
		created[k] = v
	}
	return []conformanceCase{
		rejected("CreateQueue", name, args{"QueueName": queue, "Attributes": created}, code, text),
		rejected("SetQueueAttributes", name, args{"QueueUrl": set, "Attributes": given}, code, text),
	}
}

// storedOnCreateAndSet returns cases in which attributes read back as want, after CreateQueue and after
// SetQueueAttributes. An empty wanted value means that the attribute is absent.
func storedOnCreateAndSet(name string, fifo bool, given, want attrs) []conformanceCase {
	if want == nil {
		want = given
	}
	check := func(t *testing.T, e *env, url string) {
		t.Helper()
		known := strings.NewReplacer("%ARN", "arn:aws:sqs:us-east-1:"+e.account+":q")
		all := e.attributes(t, url, "All")
		for k, v := range want {
			if got := all[k]; !sameValue(got, known.Replace(v)) {
				t.Errorf("%s is %q, want %q", k, got, known.Replace(v))
			}
		}
	}
	return []conformanceCase{
		{action: "CreateQueue", name: name, timeless: true, run: func(t *testing.T, e *env) {
			given := e.withFixtures(t, "CreateQueue", args{"a": given})["a"].(attrs)
			queue := "new"
			if fifo {
				queue = "new.fifo"
				given["FifoQueue"] = "true"
			}
			url := e.createNamed(t, queue, given)
			check(t, e, url)
			if again := e.createNamed(t, queue, given); again != url {
				t.Errorf("created again it is %s, it was %s", again, url)
			}
		}},
		{action: "SetQueueAttributes", name: name, timeless: true, run: func(t *testing.T, e *env) {
			given := e.withFixtures(t, "SetQueueAttributes", args{"a": given})["a"].(attrs)
			url := "q"
			if fifo {
				url = "q.fifo"
			}
			e.setAttributes(t, url, given)
			check(t, e, url)
		}},
	}
}

// flat joins lists of cases.
func flat(lists ...[]conformanceCase) (all []conformanceCase) {
	for _, l := range lists {
		all = append(all, l...)
	}
	return all
}

func TestConformanceIntegerAttributes(t *testing.T) {
	var cases []conformanceCase
	for name, r := range map[string]struct{ least, most, below, above string }{
		"DelaySeconds":                  {"0", "900", "-1", "901"},
		"MaximumMessageSize":            {"1024", "1048576", "1023", "1048577"},
		"MessageRetentionPeriod":        {"60", "1209600", "59", "1209601"},
		"ReceiveMessageWaitTimeSeconds": {"0", "20", "-1", "21"},
		"VisibilityTimeout":             {"0", "43200", "-1", "43201"},
		"KmsDataKeyReusePeriodSeconds":  {"60", "86400", "59", "86401"},
	} {
		given := func(v string) attrs {
			a := attrs{name: v}
			if strings.HasPrefix(name, "Kms") {
				a["KmsMasterKeyId"] = "k"
			}
			return a
		}
		cases = append(cases, flat(
			storedOnCreateAndSet(name+"AtLeast", false, given(r.least), nil), storedOnCreateAndSet(name+"AtMost", false, given(r.most), nil),
			rejectedOnCreateAndSet(name+"TooSmall", false, given(r.below), badAttr, badValue(name)), rejectedOnCreateAndSet(name+"TooLarge", false, given(r.above), badAttr, badValue(name)),
			rejectedOnCreateAndSet(name+"Empty", false, given(""), badAttr, badValue(name)), rejectedOnCreateAndSet(name+"InLetters", false, given("abc"), badAttr, badValue(name)),
		)...)
	}
	for name, v := range map[string]string{
		"BlankBefore": " 5", "BlankAfter": "5 ", "Decimal": "5.0", "Exponent": "1e3", "Blank": " ", "BeyondInt64": "92233720368547758070", "Hexadecimal": "0x5", "OtherDigits": "٣",
	} {
		cases = append(cases, rejectedOnCreateAndSet("VisibilityTimeout"+name, false, attrs{"VisibilityTimeout": v}, badAttr, badValue("VisibilityTimeout"))...)
	}
	cases = append(cases, storedOnCreateAndSet("LeadingZerosGoAway", false, attrs{"DelaySeconds": "007"}, attrs{"DelaySeconds": "7"})...)
	cases = append(cases, storedOnCreateAndSet("SeveralAtOnce", false, attrs{"VisibilityTimeout": "69", "DelaySeconds": "5", "ReceiveMessageWaitTimeSeconds": "1", "MessageRetentionPeriod": "604800", "MaximumMessageSize": "2048"}, nil)...)
	runConformance(t, cases)
}

func TestConformanceAttributeNames(t *testing.T) {
	const scopeText = "You can specify the DeduplicationScope only when FifoQueue is set to true."
	const limitText = "You can specify the FifoThroughputLimit only when FifoQueue is set to true."
	var cases []conformanceCase
	for name, v := range map[string]string{
		"Bogus": "1", "delayseconds": "1", "QueueArn": "arn:aws:sqs:us-east-1:000000000000:x", "CreatedTimestamp": "1", "LastModifiedTimestamp": "1",
		"ApproximateNumberOfMessages": "0", "ApproximateNumberOfMessagesDelayed": "0", "ApproximateNumberOfMessagesNotVisible": "0",
		"ContentBasedDeduplication": "false",
	} {
		cases = append(cases, rejectedOnCreateAndSet("NotToBeSet"+name, false, attrs{name: v}, badName, "Unknown Attribute "+name+".")...)
	}
	all := rejectedOnCreateAndSet("NotToBeSetAll", false, attrs{"All": "1"}, badName, anyText)
	runConformance(t, flat(
		cases, all,
		rejectedOnCreateAndSet("FIFOQueueFalseOnAStandardName", false, attrs{"FifoQueue": "false"}, badName, "Unknown Attribute FifoQueue."),
		rejectedOnCreateAndSet("DeduplicationScopeOnAStandardQueue", false, attrs{"DeduplicationScope": "queue"}, badName, scopeText),
		rejectedOnCreateAndSet("FifoThroughputLimitOnAStandardQueue", false, attrs{"FifoThroughputLimit": "perQueue"}, badName, limitText),
	))
}

// hasDefaults returns a case that checks all attributes of a new queue.
func hasDefaults(name, queue string, want attrs) conformanceCase {
	return conformanceCase{action: "GetQueueAttributes", name: name, run: func(t *testing.T, e *env) {
		e.withFixtures(t, "GetQueueAttributes", args{})
		got := e.attributes(t, queue, "All")
		all := attrs{
			"ApproximateNumberOfMessages": "0", "ApproximateNumberOfMessagesDelayed": "0", "ApproximateNumberOfMessagesNotVisible": "0",
			"CreatedTimestamp": "946684800", "LastModifiedTimestamp": "946684800", "QueueArn": "arn:aws:sqs:us-east-1:" + e.account + ":" + queue,
			"DelaySeconds": "0", "MaximumMessageSize": "1048576", "MessageRetentionPeriod": "345600", "ReceiveMessageWaitTimeSeconds": "0",
			"SqsManagedSseEnabled": "true", "VisibilityTimeout": "30",
		}
		for k, v := range want {
			all[k] = v
		}
		if diff := cmp.Diff(all, got); diff != "" {
			t.Errorf("attributes (-want +got):\n%s", diff)
		}
	}}
}

func TestConformanceAttributeDefaults(t *testing.T) {
	runConformance(t, []conformanceCase{
		hasDefaults("AllOfAFreshStandardQueue", "q", nil),
		hasDefaults("AllOfAFreshFIFOQueue", "q.fifo", attrs{"FifoQueue": "true", "ContentBasedDeduplication": "false", "DeduplicationScope": "queue", "FifoThroughputLimit": "perQueue"}).reportedAs(10),
	})
}

func TestConformanceBooleansAndChoices(t *testing.T) {
	const limit = "FifoThroughputLimit"
	const both = "Invalid value for the parameter FifoThroughputLimit. Reason: To set FifoThroughputLimit to perMessageGroupId, the DeduplicationScope must be messageGroup."
	high := attrs{"DeduplicationScope": "messageGroup", limit: "perMessageGroupId"}
	cases := flat(
		storedOnCreateAndSet("SqsManagedSseEnabledFalse", false, attrs{"SqsManagedSseEnabled": "false"}, nil),
		storedOnCreateAndSet("SqsManagedSseEnabledInCapitals", false, attrs{"SqsManagedSseEnabled": "False"}, attrs{"SqsManagedSseEnabled": "false"}),
		storedOnCreateAndSet("ContentBasedDeduplicationInCapitals", true, attrs{"ContentBasedDeduplication": "True"}, attrs{"ContentBasedDeduplication": "true"}),
		rejectedOnCreateAndSet("SqsManagedSseEnabledOther", false, attrs{"SqsManagedSseEnabled": "yes"}, badAttr, badValue("SqsManagedSseEnabled")),
		rejectedOnCreateAndSet("SqsManagedSseEnabledEmpty", false, attrs{"SqsManagedSseEnabled": ""}, badAttr, badValue("SqsManagedSseEnabled")),
		rejectedOnCreateAndSet("ContentBasedDeduplicationOther", true, attrs{"ContentBasedDeduplication": "maybe"}, badAttr, badValue("ContentBasedDeduplication")),
		rejectedOnCreateAndSet("DeduplicationScopeOther", true, attrs{"DeduplicationScope": "group"}, badAttr, badValue("DeduplicationScope")),
		rejectedOnCreateAndSet("FifoThroughputLimitOther", true, attrs{limit: "perGroup"}, badAttr, badValue(limit)),
		rejectedOnCreateAndSet("LimitPerGroupWithoutTheScope", true, attrs{limit: "perMessageGroupId"}, badAttr, both),
		rejectedOnCreateAndSet("LimitPerGroupWithTheScopeQueue", true, attrs{limit: "perMessageGroupId", "DeduplicationScope": "queue"}, badAttr, both),
		storedOnCreateAndSet("HighThroughput", true, high, nil),
		storedOnCreateAndSet("ScopeMessageGroupWithLimitPerQueue", true, attrs{"DeduplicationScope": "messageGroup", limit: "perQueue"}, nil),
	)
	runConformance(t, append(cases, conformanceCase{action: "SetQueueAttributes", name: "ScopeBackToQueueUnderHighThroughput", run: func(t *testing.T, e *env) {
		url := e.createFIFO(t, high)
		e.call(t, "SetQueueAttributes", args{"QueueUrl": url, "Attributes": attrs{"DeduplicationScope": "queue"}}).wantRejection(t, e, badAttr, both)
		e.setAttributes(t, url, attrs{"DeduplicationScope": "queue", limit: "perQueue"})
	}}))
}
