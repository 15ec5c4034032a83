package integration

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

func TestConformanceQueueURLs(t *testing.T) {
	// reaches returns a case in which a QueueUrl names "q".
	reaches := func(name, form string) conformanceCase {
		return conformanceCase{action: anyAction, name: "QueueURL" + name, timeless: true, run: func(t *testing.T, e *env) {
			e.withFixtures(t, "SendMessage", args{})
			given := strings.NewReplacer("HOST", e.host, "ACCOUNT", e.account).Replace(form)
			e.send(t, given, "b")
			e.wantCounts(t, given, counts{Visible: "1", InFlight: "0", Delayed: "0"})
			e.delete(t, "q", e.receiveOne(t, given))
		}}
	}
	// path returns a case in which requests to a path are about "q".
	path := func(name, form string) conformanceCase {
		return conformanceCase{action: anyAction, name: "Path" + name, timeless: true, run: func(t *testing.T, e *env) {
			e.withFixtures(t, "SendMessage", args{})
			header := jsonHeader("GetQueueAttributes")
			body := `{"AttributeNames":["QueueArn"]}`
			if e.wire.query {
				header = formHeader
				body = "Action=GetQueueAttributes&AttributeName.1=QueueArn"
			}
			r := e.post(t, strings.NewReplacer("HOST", e.host, "ACCOUNT", e.account).Replace(form), header, body).wantOK(t)
			if arn := "arn:aws:sqs:us-east-1:" + e.account + ":q" + e.urlTerminator(); !strings.Contains(r.Body, arn) {
				t.Errorf("%q is not in %s", arn, r.Body)
			}
		}}
	}
	// nowhere returns a case in which requests to a path are about no queue.
	nowhere := func(name, path string) conformanceCase {
		return conformanceCase{action: anyAction, name: "PathOfNoQueue" + name, timeless: true, run: func(t *testing.T, e *env) {
			header := jsonHeader("SendMessage")
			body := `{"MessageBody":"b"}`
			if e.wire.query {
				header = formHeader
				body = "Action=SendMessage&MessageBody=b"
			}
			e.post(t, strings.Replace(path, "ACCOUNT", e.account, 1), header, body).wantRejection(t, e, noQueue, "")
		}}
	}
	cases := []conformanceCase{
		reaches("BareName", "q"), reaches("SlashName", "/q"), reaches("AccountAndName", "ACCOUNT/q"), reaches("Path", "/ACCOUNT/q"),
		reaches("TrailingSlash", "http://HOST/ACCOUNT/q/"), reaches("HostWithoutPort", "http://localhost/ACCOUNT/q"),
		reaches("OtherPort", "http://other:1/ACCOUNT/q"), reaches("OtherScheme", "https://HOST/ACCOUNT/q"),
		reaches("OfAWS", "https://sqs.us-east-1.amazonaws.com/ACCOUNT/q").reportedAs(3), reaches("OfAWSInAnotherRegion", "https://sqs.eu-west-1.amazonaws.com/ACCOUNT/q"),
		reaches("LegacyOfAWS", "https://queue.amazonaws.com/ACCOUNT/q"), reaches("LegacyOfAWSWithARegion", "https://us-east-1.queue.amazonaws.com/ACCOUNT/q"),
		reaches("OfOtherServers", "http://sqs.us-east-1.localhost.localstack.cloud:4566/queue/us-east-1/ACCOUNT/q"),
		reaches("WithoutAccount", "http://HOST/q"), reaches("UnderQueue", "http://HOST/queue/q"), reaches("DoubleSlash", "http://HOST//ACCOUNT/q"),
		path("OfTheQueue", "/ACCOUNT/q"), path("WithTrailingSlash", "/ACCOUNT/q/"), path("WithDoubleSlash", "//ACCOUNT/q"),
		path("OfAWholeURL", "/http://HOST/ACCOUNT/q"), path("OfTheNameAlone", "/q"), path("UnderQueue", "/queue/q"),
		nowhere("Unknown", "/ACCOUNT/nowhere"), nowhere("UnknownName", "/nowhere"), nowhere("TooManyParts", "/a/b/c/d/nowhere"),
		nowhere("Dots", "/.."), nowhere("EncodedDots", "/%2e%2e/%2f"), nowhere("VeryLong", "/"+strings.Repeat("x", 3000)),
	}
	for _, action := range []string{"GetQueueUrl", "CreateQueue", "ListQueues"} {
		cases = append(cases, conformanceCase{action: action, name: "URLsCarryTheCallersHost", timeless: true, run: func(t *testing.T, e *env) {
			e.createNamed(t, "q", nil)
			port := e.host[strings.LastIndexByte(e.host, ':')+1:]
			for given, host := range map[string]string{
				"mq.internal:18080": "mq.internal:18080", "127.0.0.1:52478": "127.0.0.1:52478", "[::1]:9324": "[::1]:9324",
				"mq.internal": "mq.internal:" + port, "127.0.0.1": "127.0.0.1:" + port, "[::1]": "[::1]:" + port, "queues": "queues:" + port,
			} {
				h := jsonHeader(action)
				body := `{"QueueName":"q","QueueNamePrefix":"q"}`
				if e.wire.query {
					h = formHeader.Clone()
					body = "QueueName=q&QueueNamePrefix=q&Action=" + action
				}
				h.Set("Host", given)
				if r, want := e.post(t, "/", h, body).wantOK(t), "http://"+host+"/"+e.account+"/q"+e.urlTerminator(); !strings.Contains(r.Body, want) {
					t.Errorf("by way of %s: %q is not in %s", given, want, r.Body)
				}
			}
		}})
	}
	cases = append(cases, conformanceCase{action: anyAction, name: "ABareNameReachesNoOtherAccount", timeless: true, run: func(t *testing.T, e *env) {
		e.withFixtures(t, "SendMessage", args{})
		newEnv(t, e.testServer, e.wire).call(t, "SendMessage", args{"QueueUrl": "q", "MessageBody": "b"}).wantRejection(t, e, noQueue, "")
	}})
	runConformance(t, cases)
}

// needsQueue are the actions that name a queue by its URL, with arguments that
// want nothing else.
var needsQueue = map[string]args{
	"AddPermission":                permission(nil),
	"ChangeMessageVisibility":      {"ReceiptHandle": "h", "VisibilityTimeout": 1},
	"ChangeMessageVisibilityBatch": {"Entries": list{args{"Id": "a", "ReceiptHandle": "h", "VisibilityTimeout": 1}}},
	"DeleteMessage":                {"ReceiptHandle": "h"},
	"DeleteMessageBatch":           {"Entries": list{args{"Id": "a", "ReceiptHandle": "h"}}},
	"DeleteQueue":                  {},
	"GetQueueAttributes":           {"AttributeNames": list{"All"}},
	"ListDeadLetterSourceQueues":   {},
	"ListQueueTags":                {},
	"PurgeQueue":                   {},
	"ReceiveMessage":               {"WaitTimeSeconds": 20},
	"RemovePermission":             {"Label": "l"},
	"SendMessage":                  {"MessageBody": "b"},
	"SendMessageBatch":             {"Entries": list{args{"Id": "a", "MessageBody": "b"}}},
	"SetQueueAttributes":           {"Attributes": attrs{"DelaySeconds": "1"}},
	"TagQueue":                     {"Tags": attrs{"k": "v"}},
	"UntagQueue":                   {"TagKeys": list{"k"}},
}

// Every action resolves its queue before it checks anything else.
func TestConformanceQueueOfARequest(t *testing.T) {
	var cases []conformanceCase
	for action, rest := range needsQueue {
		at := func(url any) args {
			in := args{"QueueUrl": url}
			for k, v := range rest {
				in[k] = v
			}
			return in
		}
		cases = append(
			cases,
			rejected(action, "AnUnknownQueue", at("http://%HOST/%ACCOUNT/nowhere"), noQueue, ""),
			rejected(action, "WithoutAQueueURL", at(nil), noQueue, ""),
			rejected(action, "AnEmptyQueueURL", at(""), noQueue, ""),
			rejected(action, "AURLOfNoQueue", at("http://%HOST"), noQueue, ""),
			rejected(action, "TheQueueBeforeOtherMembers", args{"QueueUrl": "nowhere"}, noQueue, ""),
			rejected(action, "TypesBeforeTheQueue", args{"QueueUrl": list{"nowhere"}}, malformed, anyText).only(onlyJSON),
			conformanceCase{action: action, name: "OfADeletedQueue", timeless: true, run: func(t *testing.T, e *env) {
				url := e.create(t, nil)
				e.deleteQueue(t, url)
				e.call(t, action, at(url)).wantRejection(t, e, noQueue, "")
			}},
		)
	}
	runConformance(t, cases)
}

var reportsOfURLs = []bugReport{
	{3, "UrlsOfTheCallersHost", func(t *testing.T, e *env) {
		for _, host := range []string{"mq.internal:18080", "10.1.2.3:99", "queues:80"} {
			want := "http://" + host + "/" + e.account + "/q"
			for _, r := range []*reply{
				callWithHost(t, e, host, "CreateQueue", `{"QueueName":"q"}`, "QueueName=q"),
				callWithHost(t, e, host, "GetQueueUrl", `{"QueueName":"q"}`, "QueueName=q"),
				callWithHost(t, e, host, "ListQueues", `{}`, ""),
			} {
				if b := r.wantOK(t).Body; !strings.Contains(b, `"`+want+`"`) && !strings.Contains(b, ">"+want+"<") {
					t.Errorf("under %s: %s", host, b)
				}
			}
			e.send(t, want, host)
		}
		wantBodies(t, e.receive(t, e.createNamed(t, "q", nil)), "mq.internal:18080", "10.1.2.3:99", "queues:80")
	}, nil},
	{3, "UrlsOfNobodyElsesDomain", func(t *testing.T, e *env) {
		for _, region := range []string{"us-east-1", "eu-central-1", "cn-north-1"} {
			c := e.client(t, e.wire, e.account, region)
			u := c.create(t, nil)
			c.withDeadLetters(t, u, 1)
			name := u[strings.LastIndex(u, "/")+1:]
			for _, r := range []*reply{
				c.call(t, "GetQueueUrl", args{"QueueName": name}), c.call(t, "ListQueues", args{}), c.call(t, "ListDeadLetterSourceQueues", args{"QueueUrl": u}),
			} {
				if b := r.wantOK(t).Body; strings.Contains(b, "amazonaws.com/1") || !strings.Contains(b, e.url+"/"+e.account+"/queue-") {
					t.Errorf("%s", b)
				}
			}
			if !strings.HasPrefix(u, e.url+"/") {
				t.Errorf("URL %s", u)
			}
		}
	}, nil},
	{3, "PostsToTheQueuesPath", func(t *testing.T, e *env) {
		u := e.createNamed(t, "q", nil)
		for _, form := range []string{"Action=ReceiveMessage&MaxNumberOfMessages=5&Version=2012-11-05", "Action=ReceiveMessage&QueueUrl="} {
			e.send(t, u, "b")
			if n := len(e.post(t, "/"+e.account+"/q", formHeader, form).messages(t)); n != 1 {
				t.Errorf("%s: received %d", form, n)
			}
		}
	}, nil},
	{3, "BareNameAsUrl", func(t *testing.T, e *env) {
		u := e.createNamed(t, "TestQueue", nil)
		e.send(t, "TestQueue", "b")
		e.wantCounts(t, "TestQueue", counts{Visible: "1", InFlight: "0", Delayed: "0"})
		wantBodies(t, e.receive(t, "TestQueue"), "b")
		e.wantCounts(t, u, counts{Visible: "0", InFlight: "1", Delayed: "0"})
		e.purge(t, "TestQueue")
		e.wantCounts(t, u, counts{Visible: "0", InFlight: "0", Delayed: "0"})
	}, nil},
	{3, "DotInTheNameOfAFIFOQueue", func(t *testing.T, e *env) {
		u := e.createNamed(t, "status.fifo", attrs{"FifoQueue": "true"})
		if want := e.url + "/" + e.account + "/status.fifo"; u != want {
			t.Errorf("URL %s, want %s", u, want)
		}
		if got, want := e.arn(t, u), "arn:aws:sqs:us-east-1:"+e.account+":status.fifo"; got != want {
			t.Errorf("ARN %s, want %s", got, want)
		}
		r := e.call(t, "GetQueueUrl", args{"QueueName": "status.fifo"}).wantOK(t)
		if !strings.Contains(r.Body, u+`"`) && !strings.Contains(r.Body, u+"<") {
			t.Errorf("%s", r.Body)
		}
		e.put(t, u, "g-1")
		wantBodies(t, e.receive(t, u), "g-1")
	}, nil},
	{3, "ParameterBeforePath", func(t *testing.T, e *env) {
		e.createNamed(t, "a", nil)
		b := e.createNamed(t, "b", nil)
		path := "/" + e.account + "/a"
		ask := "Action=GetQueueAttributes&AttributeName.1=QueueArn&QueueUrl=" + url.QueryEscape(b)
		for _, r := range []*reply{e.get(t, path+"?"+ask, nil), e.post(t, path, formHeader, ask)} {
			if got := r.attributes(t)["QueueArn"]; !strings.HasSuffix(got, ":b") {
				t.Errorf("answer of another queue: %s", got)
			}
		}
	}, nil},
	{3, "PathsWithoutAccount", func(t *testing.T, e *env) {
		u := e.createNamed(t, "demo-queue", nil)
		for _, path := range []string{"/demo-queue", "/queue/demo-queue"} {
			e.post(t, path, formHeader, "Action=SendMessage&MessageBody="+path).wantOK(t)
		}
		e.post(t, "/000000000000/does-not-exist", formHeader, "Action=SendMessage&MessageBody=b").wantStatus(t, 400).wantCode(t, noQueue)
		wantBodies(t, e.receive(t, u), "/demo-queue", "/queue/demo-queue")
	}, nil},
	{3, "UrlWithoutAQueue", func(t *testing.T, e *env) {
		r := e.post(t, "/", jsonHeader("PurgeQueue"), `{"QueueUrl":"http://x/"}`).wantStatus(t, 400).wantCode(t, noQueue).wantShape(t, sqsShape+"QueueDoesNotExist")
		r.wantErrorFormat(t, wireJSON)
		e.call(t, "PurgeQueue", args{"QueueUrl": "http://x/"}).wantStatus(t, 400).wantCode(t, noQueue)
	}, nil},
}

// An invalid Host is not repeated in any URL.
func TestInvalidHostIsNotEchoed(t *testing.T) {
	forServers(t, func(t *testing.T, s *testServer) {
		e := newEnv(t, s, wireJSON)
		e.createNamed(t, "q", nil)
		for _, host := range []string{"a<b>", "evil.com/x", "a b", `a"b`, "user@host", "h:1:2", "h:port"} {
			r := s.raw(t, "POST / HTTP/1.1\r\nHost: "+host+"\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.ListQueues\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}")
			if r.StatusCode == http.StatusOK {
				t.Errorf("host %q: %d, want a refusal", host, r.StatusCode)
			}
			if r.StatusCode >= 500 {
				t.Errorf("host %q: %d", host, r.StatusCode)
			}
		}
	})
}

// The account in a URL decides, whoever calls: without credentials everybody
// may use every queue.
func TestQueueURLOfAnotherAccount(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		issued := e.create(t, nil)
		stranger := newEnv(t, e.testServer, e.wire)
		stranger.send(t, issued, "b")
		wantBodies(t, e.receive(t, issued), "b")
		name := issued[strings.LastIndexByte(issued, '/')+1:]
		_, err := stranger.sqs.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &name, MessageBody: aws.String("b")})
		if !typed[*types.QueueDoesNotExist](err) {
			t.Errorf("a bare name reached another account's queue: %v", err)
		}
	})
}

// Known difference: a queue's URL does not name its region, so queues of one name
// in two regions have the same URL; the region of the request tells them apart.
func TestDiff13URLsDoNotNameTheRegion(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		name := freshName()
		here := e.createNamed(t, name, nil)
		abroad := e.client(t, e.wire, e.account, "eu-west-1")
		if there := abroad.createNamed(t, name, nil); there != here {
			t.Errorf("the URLs are %s and %s", here, there)
		}
		e.send(t, here, "b")
		abroad.wantNothing(t, here)
	})
}
