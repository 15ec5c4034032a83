package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestConformanceSetQueueAttributes(t *testing.T) {
	const action = "SetQueueAttributes"
	const noName = "The request must contain the parameter Attribute.Name."
	set := func(url string, a attrs) args { return args{"QueueUrl": url, "Attributes": a} }
	runConformance(t, []conformanceCase{
		responds(action, "ItsAnswerIsEmpty", set("q", attrs{"DelaySeconds": "1"}), "", ""),
		rejected(action, "WithoutAttributes", args{}, noParam, noName),
		rejected(action, "NoAttributesInTheMap", set("q", attrs{}), noParam, noName),
		{action: action, name: "ANameWithoutAValueInAForm", in: onlyQuery, run: func(t *testing.T, e *env) {
			e.withFixtures(t, action, args{})
			e.query(t, "Action=SetQueueAttributes&QueueUrl=q&Attribute.1.Name=DelaySeconds").wantRejection(t, e, noParam, "The request must contain the parameter Attribute.Value.")
		}},
		rejected(action, "FIFOQueueTrueOnAStandardQueue", set("q", attrs{"FifoQueue": "true"}), badName, "Unknown Attribute FifoQueue."),
		rejected(action, "FIFOQueueFalseOnAStandardQueue", set("q", attrs{"FifoQueue": "false"}), badName, "Unknown Attribute FifoQueue."),
		accepted(action, "FIFOQueueTrueOnAFIFOQueue", set("q.fifo", attrs{"FifoQueue": "true"})),
		rejected(action, "FIFOQueueFalseOnAFIFOQueue", set("q.fifo", attrs{"FifoQueue": "false"}), badAttr, "Invalid value for the parameter FifoQueue. Reason: Modifying queue type is not supported."),
		rejected(action, "OneBadOfTwoChangesNothing", set("q", attrs{"DelaySeconds": "7", "VisibilityTimeout": "43201"}), badAttr, "Invalid value for the parameter VisibilityTimeout."),
		rejected(action, "OneUnknownOfTwoChangesNothing", set("q", attrs{"DelaySeconds": "7", "Bogus": "1"}), badName, "Unknown Attribute Bogus."),
		{action: action, name: "LastModifiedTimestampMoves", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			before := e.attributes(t, url, "All")
			time.Sleep(7 * time.Second)
			e.setAttributes(t, url, attrs{"DelaySeconds": "1"})
			after := e.attributes(t, url, "All")
			if before["CreatedTimestamp"] != "946684800" || after["CreatedTimestamp"] != before["CreatedTimestamp"] {
				t.Errorf("created %s, then %s", before["CreatedTimestamp"], after["CreatedTimestamp"])
			}
			if before["LastModifiedTimestamp"] != "946684800" || after["LastModifiedTimestamp"] != "946684807" {
				t.Errorf("modified %s, then %s; want 7 s between", before["LastModifiedTimestamp"], after["LastModifiedTimestamp"])
			}
		}},
	})
}

// What changes of attributes do to messages.
func TestConformanceChangedAttributes(t *testing.T) {
	const action = "SetQueueAttributes"
	runConformance(t, []conformanceCase{
		{action: action, name: "DelaySecondsIsForNewMessages", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"DelaySeconds": "10"})
			e.send(t, url, "old")
			e.setAttributes(t, url, attrs{"DelaySeconds": "0"})
			e.send(t, url, "new")
			start := time.Now()
			wantBodies(t, e.receive(t, url), "new")
			wantBodies(t, e.receive(t, url, waitFor(20)), "old")
			e.wantElapsed(t, start, 10*time.Second)
		}},
		{action: action, name: "FIFODelaySecondsIsForMessagesThatWaitToo", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, attrs{"DelaySeconds": "10"})
			e.put(t, url, "g-1")
			e.setAttributes(t, url, attrs{"DelaySeconds": "0"})
			wantBodies(t, e.receive(t, url), "g-1")
		}},
		{action: action, name: "VisibilityTimeoutIsForLaterReceives", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"VisibilityTimeout": "5"})
			e.send(t, url, "b")
			e.receiveOne(t, url)
			e.setAttributes(t, url, attrs{"VisibilityTimeout": "50"})
			start := time.Now()
			e.receiveOne(t, url, waitFor(20))
			e.wantElapsed(t, start, 5*time.Second)
			time.Sleep(49 * time.Second)
			e.wantNothing(t, url)
		}},
		{action: action, name: "MessageRetentionPeriodIsForStoredMessagesToo", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			e.send(t, url, "b")
			time.Sleep(61 * time.Second)
			e.setAttributes(t, url, attrs{"MessageRetentionPeriod": "60"})
			e.wantNothing(t, url)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		{action: action, name: "MaximumMessageSizeIsForLaterSends", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			body := strings.Repeat("x", 2000)
			e.send(t, url, body)
			e.setAttributes(t, url, attrs{"MaximumMessageSize": "1024"})
			e.call(t, "SendMessage", args{"QueueUrl": url, "MessageBody": body}).wantRejection(t, e, badParam, "One or more parameters are invalid. Reason: Message must be shorter than 1024 bytes.")
			wantBodies(t, e.receive(t, url), body)
		}},
	})
}

var reportsOfQueueAttributes = []bugReport{
	{10, "EveryAttributeAtOnce", func(t *testing.T, e *env) {
		dlq := e.create(t, nil)
		want := attrs{
			"VisibilityTimeout": "69", "DelaySeconds": "5", "ReceiveMessageWaitTimeSeconds": "1", "MessageRetentionPeriod": "604800", "MaximumMessageSize": "2048",
			"KmsMasterKeyId": "k", "KmsDataKeyReusePeriodSeconds": "60", "RedrivePolicy": redriveTo(e.arn(t, dlq), 7), "RedriveAllowPolicy": `{"redrivePermission":"denyAll"}`,
		}
		e.wantAttributes(t, e.create(t, want), want)
		other := attrs{"FifoQueue": "true", "ContentBasedDeduplication": "true", "DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId"}
		e.wantAttributes(t, e.createFIFO(t, other), other)
	}, nil},
	{10, "EncryptionSettings", func(t *testing.T, e *env) {
		e.wantAttributes(t, e.create(t, nil), attrs{"SqsManagedSseEnabled": "true"})
		u := e.create(t, attrs{"SqsManagedSseEnabled": "false"})
		e.wantAttributes(t, u, attrs{"SqsManagedSseEnabled": "false"})
		e.setAttributes(t, u, attrs{"SqsManagedSseEnabled": "true"})
		e.wantAttributes(t, u, attrs{"SqsManagedSseEnabled": "true"})
		kms := attrs{"KmsMasterKeyId": "testKey", "KmsDataKeyReusePeriodSeconds": "6000", "SqsManagedSseEnabled": "false"}
		e.setAttributes(t, u, attrs{"KmsMasterKeyId": "testKey", "KmsDataKeyReusePeriodSeconds": "6000"})
		e.wantAttributes(t, u, kms)
		e.call(t, "SetQueueAttributes", args{"QueueUrl": u, "Attributes": attrs{"KmsMasterKeyId": "k", "SqsManagedSseEnabled": "true"}}).wantStatus(t, 400).
			wantCode(t, "InvalidAttributeName").wantText(t, "You can use one type of server-side encryption (SSE) at one time.")
		e.wantAttributes(t, u, kms)
	}, nil},
	{10, "RedrivePolicyIsNormalised", func(t *testing.T, e *env) {
		arn := e.arn(t, e.create(t, nil))
		u := e.create(t, attrs{"RedrivePolicy": "{\n \"maxReceiveCount\": \"3\",\n \"deadLetterTargetArn\": \"" + arn + "\" }"})
		e.wantAttributes(t, u, attrs{"RedrivePolicy": `{"deadLetterTargetArn":"` + arn + `","maxReceiveCount":3}`})
	}, nil},
	{10, "PeriodWithoutKey", func(t *testing.T, e *env) {
		u := e.create(t, attrs{"KmsDataKeyReusePeriodSeconds": "60"})
		if diff := cmp.Diff(standardAttributes, names(e.attributes(t, u, "All"))); diff != "" {
			t.Errorf("attributes (-want +got):\n%s", diff)
		}
		if got := e.attributes(t, u, "KmsDataKeyReusePeriodSeconds"); len(got) != 0 {
			t.Errorf("%v", got)
		}
		e.wantAttributes(t, e.create(t, attrs{"KmsDataKeyReusePeriodSeconds": "60", "KmsMasterKeyId": "k"}), attrs{"KmsDataKeyReusePeriodSeconds": "60"})
		e.wantAttributes(t, e.create(t, attrs{"KmsMasterKeyId": "k"}), attrs{"KmsDataKeyReusePeriodSeconds": "300"})
		for _, v := range []string{"59", "86401"} {
			e.call(t, "SetQueueAttributes", args{"QueueUrl": u, "Attributes": attrs{"KmsDataKeyReusePeriodSeconds": v}}).wantStatus(t, 400).wantCode(t, "InvalidAttributeValue")
			e.call(t, "CreateQueue", args{"QueueName": "q", "Attributes": attrs{"KmsDataKeyReusePeriodSeconds": v}}).wantStatus(t, 400).wantCode(t, "InvalidAttributeValue")
		}
	}, nil},
	{10, "FifoAttributesOfStandardQueues", func(t *testing.T, e *env) {
		for _, tt := range []struct{ name, value, says string }{
			{"FifoQueue", "false", "Unknown Attribute FifoQueue."},
			{"ContentBasedDeduplication", "false", "Unknown Attribute ContentBasedDeduplication."},
			{"DeduplicationScope", "queue", "You can specify the DeduplicationScope only when FifoQueue is set to true."},
			{"FifoThroughputLimit", "perQueue", "You can specify the FifoThroughputLimit only when FifoQueue is set to true."},
		} {
			e.call(t, "CreateQueue", args{"QueueName": "q", "Attributes": attrs{tt.name: tt.value}}).wantStatus(t, 400).wantCode(t, "InvalidAttributeName").
				wantShape(t, sqsShape+"InvalidAttributeName").wantMessage(t, tt.says)
		}
		e.wantAttributes(t, e.createNamed(t, "x.fifo", attrs{"FifoQueue": "True"}), attrs{"FifoQueue": "true"})
	}, nil},
	{10, "AllOrNothing", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		set := attrs{
			"DelaySeconds": "1", "MaximumMessageSize": "2048", "MessageRetentionPeriod": "70", "ReceiveMessageWaitTimeSeconds": "2", "VisibilityTimeout": "3",
			"Policy": `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"sqs:*","Resource":"*"}]}`,
		}
		e.setAttributes(t, u, set)
		before := e.attributes(t, u, "All")
		for name, value := range set {
			if !sameValue(before[name], value) {
				t.Errorf("%s is %s, want %s", name, before[name], value)
			}
		}
		e.call(t, "SetQueueAttributes", args{"QueueUrl": u, "Attributes": attrs{
			"DelaySeconds": "901", "MaximumMessageSize": "4096", "MessageRetentionPeriod": "90", "ReceiveMessageWaitTimeSeconds": "4", "VisibilityTimeout": "9", "Policy": "",
		}}).wantStatus(t, 400).wantCode(t, "InvalidAttributeValue")
		if diff := cmp.Diff(before, e.attributes(t, u, "All")); diff != "" {
			t.Errorf("(-before +after):\n%s", diff)
		}
	}, nil},
	{10, "FifoQueueOnAnExistingQueue", func(t *testing.T, e *env) {
		set := func(u string, a attrs) *reply {
			t.Helper()
			return e.call(t, "SetQueueAttributes", args{"QueueUrl": u, "Attributes": a})
		}
		u := e.create(t, nil)
		fifo := e.createFIFO(t, nil)
		set(u, attrs{"FifoQueue": "true"}).wantStatus(t, 400).wantCode(t, "InvalidAttributeName").wantMessage(t, "Unknown Attribute FifoQueue.")
		set(u, attrs{"FifoQueue": "false"}).wantStatus(t, 400).wantCode(t, "InvalidAttributeName").wantMessage(t, "Unknown Attribute FifoQueue.")
		set(fifo, attrs{"FifoQueue": "false"}).wantStatus(t, 400).wantCode(t, "InvalidAttributeValue").
			wantMessage(t, "Invalid value for the parameter FifoQueue. Reason: Modifying queue type is not supported.")
		set(fifo, attrs{"FifoQueue": "true", "VisibilityTimeout": "5"}).wantOK(t)
		e.wantAttributes(t, fifo, attrs{"VisibilityTimeout": "5", "FifoQueue": "true"})
		for _, url := range []string{u, fifo} {
			set(url, attrs{"Bogus": "1"}).wantStatus(t, 400).wantCode(t, "InvalidAttributeName").wantMessage(t, "Unknown Attribute Bogus.")
		}
		if !strings.HasSuffix(e.arn(t, fifo), ".fifo") {
			t.Error("the queue changed its name")
		}
	}, nil},
}

// Known difference: attributes and tags can be changed as fast as one likes. AWS
// answers RequestThrottled when attributes change again too soon, and to more
// than 30 calls about tags in a second.
func TestDiff21ChangesAreNotThrottled(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		for i := range fullOrShort(100, 31) { // in one moment of the bubble's time
			e.setAttributes(t, url, attrs{"VisibilityTimeout": fmt.Sprint(i)})
			e.call(t, "TagQueue", args{"QueueUrl": url, "Tags": attrs{"k": fmt.Sprint(i)}}).wantOK(t)
			e.call(t, "UntagQueue", args{"QueueUrl": url, "TagKeys": list{"k"}}).wantOK(t)
		}
	})
}
