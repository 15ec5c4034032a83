package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

const (
	badQueueName     = "Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 in length"
	badFIFOName      = "The name of a FIFO queue can only include alphanumeric characters, hyphens, or underscores, must end with .fifo suffix and be 1 to 80 in length."
	noQueueName      = "Value for parameter QueueName is invalid. Reason: Must specify a queue name."
	otherValue       = "A queue already exists with the same name and a different value for attribute "
	deletedRecently  = "You must wait 60 seconds after deleting a queue before you can create another with the same name."
	alreadyThere     = "QueueAlreadyExists"
	noEmptyQueueName = "Queue name cannot be empty"
)

func TestConformanceQueueNames(t *testing.T) {
	const action = "CreateQueue"
	long := strings.Repeat("n", 80)
	fifo := attrs{"FifoQueue": "true"}
	named := func(name string, a attrs) args {
		in := args{"QueueName": name}
		if a != nil {
			in["Attributes"] = a
		}
		return in
	}
	runConformance(t, []conformanceCase{
		accepted(action, "AllLegalCharacters", named("az_AZ-09", nil)),
		accepted(action, "OneCharacter", named("a", nil)),
		accepted(action, "EightyCharacters", named(long, nil)),
		accepted(action, "FIFOEightyWithTheSuffix", named(long[:75]+".fifo", fifo)),
		rejected(action, "EightyOneCharacters", named(long+"n", nil), badParam, badQueueName),
		rejected(action, "ABlankInTheName", named("a b", nil), badParam, badQueueName),
		rejected(action, "ASlashInTheName", named("a/b", nil), badParam, badQueueName),
		rejected(action, "ADotInTheName", named("a.b", nil), badParam, badQueueName),
		rejected(action, "AnExclamationMarkInTheName", named("a!", nil), badParam, badQueueName).reportedAs(2),
		rejected(action, "AnAccentedLetter", named("é", nil), badParam, badQueueName),
		rejected(action, "AnEmptyName", named("", nil), badParam, noEmptyQueueName),
		rejected(action, "WithoutAName", args{}, badParam, noQueueName),
		rejected(action, "FIFONameWithoutTheAttribute", named("x.fifo", nil), badParam, badQueueName),
		rejected(action, "FIFOAttributeWithoutTheName", named("x", fifo), badParam, badFIFOName),
		rejected(action, "FIFOEightyOneWithTheSuffix", named(long[:76]+".fifo", fifo), badParam, badFIFOName),
		rejected(action, "FIFOOnlyTheSuffix", named(".fifo", fifo), badParam, badFIFOName),
		rejected(action, "FIFOTwoDots", named("a.b.fifo", fifo), badParam, badFIFOName),
		{action: action, name: "NamesAreCaseSensitive", run: func(t *testing.T, e *env) {
			lower := e.createNamed(t, "orders", attrs{"DelaySeconds": "1"})
			upper := e.createNamed(t, "Orders", attrs{"DelaySeconds": "2"})
			if lower == upper {
				t.Errorf("both are %s", lower)
			}
			e.call(t, "SendMessage", args{"QueueUrl": strings.Replace(lower, "orders", "ORDERS", 1), "MessageBody": "b"}).wantRejection(t, e, noQueue, "")
		}},
	})
}

func TestConformanceCreateQueue(t *testing.T) {
	const action = "CreateQueue"
	// again returns a case that repeats CreateQueue for an existing queue.
	again := func(name string, first, second attrs, differs ...string) conformanceCase {
		return conformanceCase{action: action, name: name, timeless: true, run: func(t *testing.T, e *env) {
			url := e.createNamed(t, "again", first)
			in := args{"QueueName": "again"}
			if second != nil {
				in["Attributes"] = second
			}
			r := e.call(t, action, in)
			if differs == nil {
				r.wantOK(t).wantResponse(t, e, action, `{"QueueUrl":"`+url+`"}`, "<CreateQueueResult><QueueUrl>"+url+"</QueueUrl></CreateQueueResult>")
				return
			}
			r.wantRejection(t, e, alreadyThere, anyText)
			for _, name := range differs {
				if r.Message == otherValue+name {
					return
				}
			}
			t.Errorf("the text is %q, want one that names %v", r.Message, differs)
		}}
	}
	cases := []conformanceCase{
		again("AgainWithoutAttributes", attrs{"DelaySeconds": "5"}, nil),
		again("AgainWithASubset", attrs{"DelaySeconds": "5", "VisibilityTimeout": "31"}, attrs{"DelaySeconds": "5"}),
		again("AgainWithTheSame", attrs{"DelaySeconds": "5"}, attrs{"DelaySeconds": "5"}),
		again("AgainWithTheDefaults", nil, attrs{"DelaySeconds": "0", "VisibilityTimeout": "30", "MaximumMessageSize": "1048576", "MessageRetentionPeriod": "345600", "ReceiveMessageWaitTimeSeconds": "0", "SqsManagedSseEnabled": "true"}),
		again("AgainWithAnotherValue", attrs{"DelaySeconds": "5"}, attrs{"DelaySeconds": "6"}, "DelaySeconds"),
		again("AgainWithTheDefaultInPlaceOfAValue", attrs{"DelaySeconds": "5"}, attrs{"DelaySeconds": "0"}, "DelaySeconds"),
		again("AgainWithAValueInPlaceOfTheDefault", nil, attrs{"VisibilityTimeout": "31"}, "VisibilityTimeout"),
		again("AgainWithOneOfTwoDifferent", attrs{"DelaySeconds": "5"}, attrs{"DelaySeconds": "5", "VisibilityTimeout": "31"}, "VisibilityTimeout"),
		again("AgainWithTwoDifferent", attrs{"DelaySeconds": "5"}, attrs{"DelaySeconds": "6", "VisibilityTimeout": "31"}, "DelaySeconds", "VisibilityTimeout"),
		again("AgainWithBooleansInCapitals", attrs{"SqsManagedSseEnabled": "False"}, attrs{"SqsManagedSseEnabled": "false"}),
		{action: action, name: "AgainComparesWithTheValuesInForce", run: func(t *testing.T, e *env) {
			url := e.createNamed(t, "again", attrs{"VisibilityTimeout": "40"})
			e.setAttributes(t, url, attrs{"VisibilityTimeout": "41"})
			e.createNamed(t, "again", attrs{"VisibilityTimeout": "41"})
			e.call(t, action, args{"QueueName": "again", "Attributes": attrs{"VisibilityTimeout": "40"}}).wantRejection(t, e, alreadyThere, otherValue+"VisibilityTimeout")
		}},
		{action: action, name: "AgainOfAFIFOQueue", run: func(t *testing.T, e *env) {
			e.withFixtures(t, action, args{})
			in := args{"QueueName": "q.fifo", "Attributes": attrs{"FifoQueue": "true"}}
			e.call(t, action, in).wantOK(t)
			in["Attributes"] = attrs{"FifoQueue": "true", "ContentBasedDeduplication": "true"}
			e.call(t, action, in).wantRejection(t, e, alreadyThere, otherValue+"ContentBasedDeduplication")
		}},
		{action: action, name: "AgainTouchesNoMessage", run: func(t *testing.T, e *env) {
			url := e.createNamed(t, "again", nil)
			e.sendBatch(t, url, "0", "1", "2", "3", "4")
			e.send(t, url, "later", delayed(600))
			held := e.receive(t, url, upTo(2))
			e.createNamed(t, "again", nil)
			e.wantCounts(t, url, counts{Visible: "3", InFlight: "2", Delayed: "1"})
			e.delete(t, url, held[0])
			e.wantCounts(t, url, counts{Visible: "3", InFlight: "1", Delayed: "1"})
		}},
		{action: action, name: "AgainWithOtherTagsKeepsTheTags", run: func(t *testing.T, e *env) {
			e.call(t, action, args{"QueueName": "again", "tags": attrs{"k": "v"}}).wantOK(t)
			e.call(t, action, args{"QueueName": "again", "tags": attrs{"k": "w", "l": "m"}}).wantOK(t)
			e.wantTags(t, "again", attrs{"k": "v"})
		}},
		conformanceCase{action: action, name: "ADeletedNameRestsForAMinute", run: func(t *testing.T, e *env) {
			url := e.createNamed(t, "rests", nil)
			e.deleteQueue(t, url)
			time.Sleep(59 * time.Second)
			e.call(t, action, args{"QueueName": "rests"}).wantRejection(t, e, batchPrefix+"QueueDeletedRecently", deletedRecently)
			e.createNamed(t, "other", nil)
			time.Sleep(time.Second)
			e.createNamed(t, "rests", nil)
		}}.reportedAs(11),
		{action: action, name: "ARecreatedQueueIsNew", run: checkRecreatedQueue},
		{action: action, name: "TheURLEndsWithTheName", run: func(t *testing.T, e *env) {
			if got, want := e.createNamed(t, "q", nil), e.url+"/"+e.account+"/q"; got != want {
				t.Errorf("the URL is %s, want %s", got, want)
			}
		}},
		conformanceCase{action: action, name: "TagsInLowerCase", run: func(t *testing.T, e *env) {
			e.call(t, action, args{"QueueName": "tagged", "tags": attrs{"k1": "v1", "k2": ""}}).wantOK(t)
			e.wantTags(t, "tagged", attrs{"k1": "v1", "k2": ""})
		}}.reportedAs(1).alsoOnBinary(),
		// Programs write this spelling too.
		conformanceCase{action: action, name: "TagsInUpperCase", run: func(t *testing.T, e *env) {
			e.call(t, action, args{"QueueName": "tagged", "Tags": attrs{"k1": "v1", "k2": ""}}).wantOK(t)
			e.wantTags(t, "tagged", attrs{"k1": "v1", "k2": ""})
		}}.alsoOnBinary(),
		rejected(action, "BadTags", args{"QueueName": "tagged", "tags": attrs{"aws:k": "v"}}, badParam, anyText),
	}
	for i, given := range []string{"True", "true"} {
		cases = append(cases, conformanceCase{action: action, name: fmt.Sprint("ABooleanInSpelling", i+1), run: func(t *testing.T, e *env) {
			url := e.createNamed(t, "b.fifo", attrs{"FifoQueue": given, "ContentBasedDeduplication": given})
			if a := e.attributes(t, url, "All"); a["FifoQueue"] != "true" || a["ContentBasedDeduplication"] != "true" {
				t.Errorf("attributes are %v", a)
			}
		}})
	}
	runConformance(t, cases)
}

// checkRecreatedQueue checks that a new queue inherits nothing from a deleted queue of the same name.
func checkRecreatedQueue(t *testing.T, e *env) {
	url := e.createNamed(t, "old", attrs{"VisibilityTimeout": "600", "ReceiveMessageWaitTimeSeconds": "1"})
	e.call(t, "TagQueue", args{"QueueUrl": url, "Tags": attrs{"k": "v"}}).wantOK(t)
	e.sendBatch(t, url, "1", "2", "3")
	old := e.receiveOne(t, url, upTo(1))
	e.deleteQueue(t, url)
	time.Sleep(61 * time.Second)
	if again := e.createNamed(t, "old", nil); again != url {
		t.Errorf("the URL is %s, it was %s", again, url)
	}
	e.wantTags(t, url, nil)
	e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
	if got := e.attributes(t, url, "All"); got["VisibilityTimeout"] != "30" || got["ReceiveMessageWaitTimeSeconds"] != "0" {
		t.Errorf("old attributes are there: %v", got)
	}
	e.send(t, url, "new")
	if _, err := e.sqs.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &url, ReceiptHandle: old.ReceiptHandle}); err != nil {
		e.wantError(t, err, badHandle, 404)
	}
	e.wantCounts(t, url, counts{Visible: "1", InFlight: "0", Delayed: "0"})
	wantBodies(t, e.receive(t, url), "new")
}

// A repeated CreateQueue sets nothing, so its result depends only on the queue,
// whatever has become of its dead-letter queue since.
func TestCreateQueueAgainWithItsRedrivePolicy(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		dlq := e.create(t, nil)
		name := freshName()
		policy := redriveTo(e.arn(t, dlq), 3)
		other := redriveTo(e.arn(t, dlq), 4)
		e.createNamed(t, name, attrs{"RedrivePolicy": policy})
		again := func(what string) {
			t.Helper()
			t.Log(what)
			e.createNamed(t, name, attrs{"RedrivePolicy": policy})
			e.call(t, "CreateQueue", args{"QueueName": name, "Attributes": attrs{"RedrivePolicy": other}}).
				wantCode(t, "QueueAlreadyExists").wantText(t, "RedrivePolicy")
			e.call(t, "CreateQueue", args{"QueueName": freshName(), "Attributes": attrs{"RedrivePolicy": policy}}).
				wantCode(t, "InvalidParameterValue")
		}
		e.setAttributes(t, dlq, attrs{"RedriveAllowPolicy": `{"redrivePermission":"denyAll"}`})
		again("after the dead-letter queue denies it")
		e.call(t, "DeleteQueue", args{"QueueUrl": dlq}).wantOK(t)
		again("after the dead-letter queue is gone")
	})
}

// Some of the attributes of a queue are enough to find it, also one that could
// not be set alone.
func TestCreateQueueAgainWithPartOfHighThroughput(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		name := freshName() + ".fifo"
		e.createNamed(t, name, attrs{"FifoQueue": "true", "DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId"})
		e.createNamed(t, name, attrs{"FifoQueue": "true", "FifoThroughputLimit": "perMessageGroupId"})
		e.createNamed(t, name, attrs{"FifoQueue": "true", "DeduplicationScope": "messageGroup"})
		e.call(t, "CreateQueue", args{"QueueName": name, "Attributes": attrs{"FifoQueue": "true", "DeduplicationScope": "queue"}}).
			wantCode(t, "QueueAlreadyExists").wantText(t, "DeduplicationScope")
		e.call(t, "CreateQueue", args{"QueueName": name, "Attributes": attrs{"FifoQueue": "true", "FifoThroughputLimit": "perQueue"}}).
			wantCode(t, "QueueAlreadyExists").wantText(t, "FifoThroughputLimit")
		e.call(t, "CreateQueue", args{"QueueName": freshName() + ".fifo", "Attributes": attrs{"FifoQueue": "true", "FifoThroughputLimit": "perMessageGroupId"}}).
			wantCode(t, "InvalidAttributeValue")
	})
}

// Known difference: a server limits the number of queues. At the limit, existing queues still work, and
// deleting one allows a new one.
func TestDiff24QueueCountIsLimited(t *testing.T) {
	t.Parallel()
	p := startBinary(t, append(serveArgs(t.TempDir()), "--max-queues=2")...)
	for _, w := range wires {
		e := newEnv(t, p.testServer(), w)
		first := e.create(t, nil)
		second := e.create(t, nil)
		r := e.call(t, "CreateQueue", args{"QueueName": "third"})
		r.wantExactly(t, 403, "OverLimit", "The server has reached its maximum number of queues. Delete unused queues, or raise the server's --max-queues.")
		e.send(t, first, "b")
		for _, url := range []string{second, first} {
			e.call(t, "DeleteQueue", args{"QueueUrl": url}).wantOK(t)
		}
		again := e.create(t, nil)
		e.call(t, "DeleteQueue", args{"QueueUrl": again}).wantOK(t)
	}
}
