package integration

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/google/go-cmp/cmp"
)

// uuids are how request IDs and message IDs look.
var uuids = regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$`)

// The forms of values in responses.
func TestConformanceValueForms(t *testing.T) {
	hex := regexp.MustCompile(`^[0-9a-f]{32}$`)
	runConformance(t, []conformanceCase{
		{action: "GetQueueAttributes", name: "TimestampsAreSeconds", run: func(t *testing.T, e *env) {
			a := e.attributes(t, e.create(t, nil), "All")
			if a["CreatedTimestamp"] != "946684800" || a["LastModifiedTimestamp"] != "946684800" {
				t.Errorf("attributes are %v", a)
			}
		}},
		{action: "ReceiveMessage", name: "TimestampsAreMilliseconds", run: func(t *testing.T, e *env) {
			u := e.create(t, nil)
			e.send(t, u, "b")
			if a := e.receiveOne(t, u).Attributes; a["SentTimestamp"] != "946684800000" || a["ApproximateFirstReceiveTimestamp"] != "946684800000" {
				t.Errorf("attributes are %v", a)
			}
		}},
		{action: "GetQueueAttributes", name: "AllValuesAreStrings", in: onlyJSON, run: func(t *testing.T, e *env) {
			e.withFixtures(t, "GetQueueAttributes", args{})
			r := e.call(t, "GetQueueAttributes", args{"QueueUrl": "q.fifo", "AttributeNames": list{"All"}}).wantOK(t)
			for _, want := range []string{`"ApproximateNumberOfMessages":"0"`, `"FifoQueue":"true"`, `"DelaySeconds":"0"`} {
				if !strings.Contains(r.Body, want) {
					t.Errorf("%s is not in %s", want, r.Body)
				}
			}
		}},
		{action: "ReceiveMessage", name: "CountsAndNumbersAreStrings", in: onlyJSON, run: func(t *testing.T, e *env) {
			u := e.createFIFO(t, nil)
			e.put(t, u, "g-1")
			r := e.call(t, "ReceiveMessage", args{"QueueUrl": u, "AttributeNames": list{"All"}}).wantOK(t)
			if !strings.Contains(r.Body, `"ApproximateReceiveCount":"1"`) || !regexp.MustCompile(`"SequenceNumber":"[0-9]{20}"`).MatchString(r.Body) {
				t.Errorf("the answer is %s", r.Body)
			}
		}},
		{action: "SendMessage", name: "IdsAreUUIDsAndDigestsAreHex", run: func(t *testing.T, e *env) {
			sent := e.send(t, e.create(t, nil), "b")
			if !uuids.MatchString(*sent.MessageId) || !hex.MatchString(*sent.MD5OfMessageBody) {
				t.Errorf("id %s, digest %s", *sent.MessageId, *sent.MD5OfMessageBody)
			}
		}},
		{action: "ReceiveMessage", name: "HandlesAreShortAndNew", run: func(t *testing.T, e *env) {
			u := e.create(t, attrs{"VisibilityTimeout": "0"})
			e.send(t, u, "b")
			seen := map[string]bool{}
			for range 50 {
				h := aws.ToString(e.receiveOne(t, u).ReceiptHandle)
				if h == "" || len(h) > 1024 || seen[h] {
					t.Fatalf("handle %q, seen before: %v", h, seen[h])
				}
				seen[h] = true
			}
		}},
		{action: "GetQueueAttributes", name: "TheQueuesARN", run: func(t *testing.T, e *env) {
			for _, name := range []string{"q", "q.fifo"} {
				in := e.withFixtures(t, "GetQueueAttributes", args{"QueueUrl": name})
				if got, want := e.arn(t, fmt.Sprint(in["QueueUrl"])), "arn:aws:sqs:us-east-1:"+e.account+":"+name; got != want {
					t.Errorf("the ARN is %q, want %q", got, want)
				}
			}
		}},
		{action: "GetQueueAttributes", name: "PartitionsOfOtherRegions", run: func(t *testing.T, e *env) {
			for region, partition := range map[string]string{
				"eu-west-1": "aws", "cn-north-1": "aws-cn", "us-gov-west-1": "aws-us-gov", "eusc-de-east-1": "aws-eusc",
				"us-iso-east-1": "aws-iso", "us-isob-east-1": "aws-iso-b", "us-isof-east-1": "aws-iso-f", "eu-isoe-west-1": "aws-iso-e",
			} {
				there := e.client(t, e.wire, e.account, region)
				if got, want := there.arn(t, there.createNamed(t, "q", nil)), "arn:"+partition+":sqs:"+region+":"+e.account+":q"; got != want {
					t.Errorf("the ARN is %q, want %q", got, want)
				}
			}
		}},
	})
}

var reportsOfShapes = []bugReport{
	{4, "EmptyReceive", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		for _, wait := range []int{-1, 0, 1} {
			in := args{"QueueUrl": u}
			if wait >= 0 {
				in["WaitTimeSeconds"] = wait
			}
			r := e.call(t, "ReceiveMessage", in).wantOK(t)
			if e.wire.query && !strings.Contains(r.Body, "<ReceiveMessageResult/>") || !e.wire.query && r.Body != "{}" {
				t.Errorf("wait %d: %s", wait, r.Body)
			}
		}
	}, nil},
	// Time in a bubble begins in 2000, whose milliseconds have 12 digits.
	{4, "MillisecondsAsDigits", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		sent := fmt.Sprint(time.Now().UnixMilli())
		e.send(t, u, "b")
		time.Sleep(1234 * time.Millisecond)
		first := fmt.Sprint(time.Now().UnixMilli())
		for range 2 {
			m := e.receiveOneAgain(t, u)
			if got := m.Attributes["SentTimestamp"]; got != sent {
				t.Errorf("sent at %s, want %s", got, sent)
			}
			if got := m.Attributes["ApproximateFirstReceiveTimestamp"]; got != first {
				t.Errorf("first received at %s, want %s", got, first)
			}
			time.Sleep(time.Second)
		}
	}, func(t *testing.T, w wire) {
		e := newEnv(t, shared.get(t), w)
		u := e.create(t, nil)
		e.send(t, u, "b")
		a := e.receiveOne(t, u).Attributes
		sent := a["SentTimestamp"]
		first := a["ApproximateFirstReceiveTimestamp"]
		now := fmt.Sprint(time.Now().UnixMilli() + 5)
		if digits := regexp.MustCompile(`^[0-9]{13}$`); !digits.MatchString(sent) || !digits.MatchString(first) || sent > first || first > now {
			t.Errorf("sent %s, first received %s, now %s", sent, first, now)
		}
	}},
	{4, "SecondsAsDigits", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		created := fmt.Sprint(time.Now().Unix())
		want := func(modified string) {
			t.Helper()
			a := e.attributes(t, u, "CreatedTimestamp", "LastModifiedTimestamp")
			if diff := cmp.Diff(attrs{"CreatedTimestamp": created, "LastModifiedTimestamp": modified}, a); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		}
		want(created)
		time.Sleep(2500 * time.Millisecond)
		want(created)
		e.setAttributes(t, u, attrs{"DelaySeconds": "1"})
		want(fmt.Sprint(time.Now().Unix()))
	}, func(t *testing.T, w wire) {
		e := newEnv(t, shared.get(t), w)
		a := e.attributes(t, e.create(t, nil), "All")
		if digits := regexp.MustCompile(`^[0-9]{10}$`); !digits.MatchString(a["CreatedTimestamp"]) || !digits.MatchString(a["LastModifiedTimestamp"]) {
			t.Errorf("%v", a)
		}
	}},
	{4, "UnsetAttributesAreAbsent", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		unset := list{"Policy", "RedrivePolicy", "RedriveAllowPolicy", "KmsMasterKeyId"}
		all := e.call(t, "GetQueueAttributes", args{"QueueUrl": u, "AttributeNames": list{"All"}}).wantOK(t)
		some := e.call(t, "GetQueueAttributes", args{"QueueUrl": u, "AttributeNames": unset}).wantOK(t)
		for _, r := range []*reply{all, some} {
			for _, name := range append(unset, "None", "null") {
				if strings.Contains(r.Body, fmt.Sprint(name)) {
					t.Errorf("%s is in %s", name, r.Body)
				}
			}
		}
		if e.wire.query && !strings.Contains(some.Body, "<GetQueueAttributesResult/>") || !e.wire.query && some.Body != "{}" {
			t.Errorf("%s", some.Body)
		}
	}, nil},
	{4, "FormOfBatchAnswersInXML", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		form := "Action=SendMessageBatch&QueueUrl=" + u
		for _, n := range []string{"1", "2", "3"} {
			form += "&SendMessageBatchRequestEntry." + n + ".Id=i" + n + "&SendMessageBatchRequestEntry." + n + ".MessageBody=b"
		}
		seen := map[string]bool{}
		uuid := regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-[1-8][0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
		for range 3 {
			r := e.query(t, form).wantOutcome(t, outcome{OK: []string{"i1", "i2", "i3"}})
			id := r.Header.Get("X-Amzn-Requestid")
			if r.Header.Get("Content-Type") != "text/xml" || !strings.Contains(r.Body, "<ResponseMetadata><RequestId>"+id+"</RequestId></ResponseMetadata>") ||
				strings.Count(r.Body, "<SendMessageBatchResultEntry>") != 3 || !uuid.MatchString(id) || seen[id] {
				t.Errorf("%v %s", r.Header, r.Body)
			}
			seen[id] = true
		}
	}, nil},
}
