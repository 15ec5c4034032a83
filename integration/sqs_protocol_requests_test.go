package integration

import (
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

var reportsOfDecoding = []bugReport{
	{1, "JSONErrorsAreJSON", func(t *testing.T, e *env) {
		for _, tt := range []struct{ action, body, code, shape string }{
			{"GetQueueUrl", `{"QueueName":"nope"}`, noQueue, sqsShape + "QueueDoesNotExist"},
			{"CreateQueue", `{"QueueName":`, "MalformedInput", coralShape + "SerializationException"},
			{"NoSuchAction", `{}`, "InvalidAction", coralShape + "UnknownOperationException"},
		} {
			r := e.post(t, "/", jsonHeader(tt.action), tt.body)
			r.wantErrorFormat(t, wireJSON)
			r.wantStatus(t, 400).wantCode(t, tt.code).wantShape(t, tt.shape)
			if r.Message == "" {
				t.Errorf("%s: no message in %s", tt.action, r.Body)
			}
		}
	}, nil},
	{1, "HeaderNamesInAnyCaseAndChunks", func(t *testing.T, e *env) {
		for i, target := range []string{"x-amz-target", "X-AMZ-TARGET", "X-Amz-Target"} {
			for j, length := range []string{"Connection: keep-alive", "Transfer-Encoding: chunked"} {
				name := strings.Repeat("long-name", 8) + string(rune('a'+2*i+j))
				res := e.raw(t, e.rawRequest(name, `{"QueueName":"%QUEUE"}`, "POST / HTTP/1.1", "Host: %HOST", "Content-Type: application/x-amz-json-1.0", length, target+": AmazonSQS.CreateQueue", scope))
				readReply(t, res).wantOK(t)
				e.call(t, "GetQueueUrl", args{"QueueName": name}).wantOK(t)
			}
		}
	}, nil},
	{1, "FormsWithCharsetAndGets", func(t *testing.T, e *env) {
		h := http.Header{"Content-Type": {"application/x-www-form-urlencoded; charset=utf-8"}}
		path := "/" + e.account + "/q"
		for _, r := range []*reply{
			e.post(t, "/", h, "Action=CreateQueue&Version=2012-11-05&QueueName=q"),
			e.post(t, path, formHeader, "Action=SendMessage&Version=2012-11-05&MessageBody=hi+there"),
			e.post(t, path, formHeader, "Action=SendMessage&MessageBody=hi+there"),
			e.get(t, path+"?Action=SendMessage&Version=2012-11-05&MessageBody=hi+there", nil),
		} {
			if ct := r.wantOK(t).Header.Get("Content-Type"); ct != "text/xml" {
				t.Errorf("content type %s", ct)
			}
		}
		wantBodies(t, e.receive(t, "q"), "hi there", "hi there", "hi there")
	}, nil},
	{1, "MessageAttributeNameWithoutNumber", func(t *testing.T, e *env) {
		u := e.create(t, attrs{"VisibilityTimeout": "0"})
		e.send(t, u, "b", func(in *sqs.SendMessageInput) {
			in.MessageAttributes = map[string]messageAttribute{"x": text("String", "v"), "y": text("String", "w")}
		})
		for _, ask := range []string{"MessageAttributeName=x", "MessageAttributeName.1=x", "MessageAttributeName.2=x"} {
			r := e.query(t, "Action=ReceiveMessage&QueueUrl="+u+"&"+ask).wantOK(t)
			if !strings.Contains(r.Body, "<Name>x</Name>") || strings.Contains(r.Body, "<Name>y</Name>") {
				t.Errorf("%s: %s", ask, r.Body)
			}
		}
	}, nil},
	{1, "NumbersAsTextAndTextAsNumbers", func(t *testing.T, e *env) {
		e.post(t, "/", jsonHeader("CreateQueue"), `{"QueueName":"n","Attributes":{"VisibilityTimeout":20,"FifoQueue":true}}`).wantStatus(t, 400).wantCode(t, "InvalidParameterValue")
		e.post(t, "/", jsonHeader("CreateQueue"), `{"QueueName":"n.fifo","Attributes":{"VisibilityTimeout":20,"FifoQueue":true}}`).wantOK(t)
		if got := e.attributes(t, "n.fifo", "VisibilityTimeout", "FifoQueue"); got["VisibilityTimeout"] != "20" || got["FifoQueue"] != "true" {
			t.Errorf("a number or a boolean was ignored: %v", got)
		}
		e.post(t, "/", jsonHeader("CreateQueue"), `{"QueueName":"n","Attributes":{"VisibilityTimeout":[20]}}`).wantStatus(t, 400).wantCode(t, "MalformedInput")
		u := e.create(t, nil)
		e.sendBatch(t, u, "1", "2", "3", "4", "5", "6")
		r := e.post(t, "/", jsonHeader("ReceiveMessage"), `{"QueueUrl":"`+u+`","MaxNumberOfMessages":"5","WaitTimeSeconds":"0","VisibilityTimeout":null,"MessageAttributeNames":null}`)
		if n := len(r.messages(t)); n != 5 {
			t.Errorf("received %d, want 5", n)
		}
		e.wantCounts(t, u, counts{Visible: "1", InFlight: "5", Delayed: "0"})
	}, nil},
}

// requestRequirements concern the requests that the server must accept.
var requestRequirements = []requirement{
	{"ContentTypeChoosesTheProtocol", "Amazon::SQS::Simple", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		for _, path := range []string{"/", e.path(u), "/any/other"} {
			h := formHeader.Clone()
			h.Set("X-Amz-Target", "AmazonSQSv20121105.SendMessage")
			r := e.post(t, path, h, "Action=SendMessage&MessageBody=b&QueueUrl="+u).wantOK(t)
			wantType(t, r, "text/xml")
			wantType(t, e.post(t, path, jsonHeader("SendMessage"), `{"MessageBody":"b","QueueUrl":"`+u+`"}`).wantOK(t), "application/x-amz-json-1.0")
		}
		e.wantCounts(t, u, counts{Visible: "6", InFlight: "0", Delayed: "0"})
	}},
	{"TheLastSegmentIsTheQueue", "boto 2, fog, KEDA, proxies", func(t *testing.T, e *env) {
		e.createNamed(t, "jobs", nil)
		own := e.account + "/jobs"
		for _, u := range []string{"https://sqs.us-east-1.example/" + own, "http://other:1/" + own, "jobs", "/jobs", "http://" + e.host + "/" + own + "/"} {
			e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": "b"}).wantOK(t)
		}
		e.post(t, "/"+own, formHeader, "Action=SendMessage&MessageBody=b").wantOK(t)
		e.post(t, "/http://"+e.host+"/"+own, formHeader, "Action=SendMessage&MessageBody=b").wantOK(t)
		e.wantCounts(t, e.url+"/"+own, counts{Visible: "7", InFlight: "0", Delayed: "0"})
	}},
	{"QueueURLsAreOnTheCallersHost", "JavaScript v2, Perl, Ruby, PHP, Java v1, Terraform", func(t *testing.T, e *env) {
		want := "http://queues.example:4566/" + e.account + "/jobs"
		if got := createUnderHost(t, e, "jobs", "queues.example:4566"); !strings.Contains(got.Body, want) {
			t.Errorf("the answer is %s, want %s in it", got.Body, want)
		}
	}},
	{"AHostWithoutPortGetsTheListeners", "Perl, fog, Ruby v1", func(t *testing.T, e *env) {
		host, _, _ := strings.Cut(e.host, ":")
		want := "http://" + e.host + "/" + e.account + "/jobs"
		if got := createUnderHost(t, e, "jobs", host); !strings.Contains(got.Body, want) {
			t.Errorf("the answer is %s, want %s in it", got.Body, want)
		}
	}},
	{"ListsOfFormsNeedNoNumbers", "Perl, boto 2, fog, JavaScript v3 of old, ex_aws", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		e.query(t, "Action=SetQueueAttributes&Attribute.Name=DelaySeconds&Attribute.Value=0&QueueUrl="+u).wantOK(t)
		e.query(t, "Action=SendMessage&MessageBody=b&MessageAttribute.3.Name=n&MessageAttribute.3.Value.DataType=Number&MessageAttribute.3.Value.StringValue=1&QueueUrl="+u).wantOK(t)
		r := e.query(t, "Action=ReceiveMessage&AttributeName=All&MessageAttributeNames=All&QueueUrl="+u).wantOK(t)
		for _, part := range []string{"<Name>ApproximateReceiveCount</Name>", "<Name>n</Name>"} {
			if !strings.Contains(r.Body, part) {
				t.Errorf("the answer has no %s: %s", part, r.Body)
			}
		}
		e.query(t, "Action=SendMessageBatch&SendMessageBatchRequestEntry=&QueueUrl="+u).wantCode(t, "AWS.SimpleQueueService.EmptyBatchRequest")
	}},
	{"VersionAndOrderAreFree", "aws-lite, kombu, JavaScript v3 of old, boto 2, sqs of npm", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		for _, form := range []string{"Action=SendMessage&MessageBody=b&QueueUrl=" + u, "Version=2009-02-01&MessageBody=b&QueueUrl=" + u + "&Action=SendMessage"} {
			e.post(t, "/", formHeader, form).wantOK(t)
			e.get(t, "/?"+form, nil).wantOK(t)
		}
		e.wantCounts(t, u, counts{Visible: "4", InFlight: "0", Delayed: "0"})
	}},
	{"SignaturesAreTakenAsTheyAre", "Go v2 without a region, Perl, boto 2, sqs of npm", func(t *testing.T, e *env) {
		const head = "AWS4-HMAC-SHA256 Credential=KEY/20260101/"
		for _, sent := range []string{
			"", head + "/sqs/aws4_request, SignedHeaders=host, Signature=00", head + "us-east-1/s3/aws4_request, SignedHeaders=host, Signature=00",
			head + "us-east-1/sqs/aws4_request,SignedHeaders=host,Signature=00",
		} {
			h := jsonHeader("ListQueues")
			h["Authorization"] = []string{sent}
			if sent == "" {
				h["Authorization"] = nil
			}
			e.post(t, "/", h, "{}").wantOK(t)
		}
		e.get(t, "/?Action=ListQueues&AWSAccessKeyId=KEY&SignatureVersion=2&SignatureMethod=HmacSHA256&Signature=AAAA", http.Header{"Authorization": nil}).wantOK(t)
	}},
	{"JSONIsReadLeniently", "sqs-consumer, AWS's newer SDKs", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		for _, kind := range []string{"application/x-amz-json-1.0", "application/x-amz-json-1.1", "application/x-amz-json-1.0; charset=utf-8"} {
			h := jsonHeader("ReceiveMessage")
			h.Set("Content-Type", kind)
			e.post(t, "/", h, `{"QueueUrl":"`+u+`","AttributeNames":[],"MessageAttributeNames":null,"NoSuchMember":{"a":[1]}}`).wantOK(t)
		}
		e.post(t, "/", jsonHeader("ListQueues"), "").wantOK(t)
	}},
}

// path is the path of a queue's URL.
func (e *env) path(url string) string { return strings.TrimPrefix(url, e.url) }

// createUnderHost makes a queue by a request that names a host of its own.
func createUnderHost(t *testing.T, e *env, name, host string) *reply {
	t.Helper()
	header := jsonHeader("CreateQueue")
	body := `{"QueueName":"` + name + `"}`
	if e.wire.query {
		header = formHeader.Clone()
		body = "Action=CreateQueue&QueueName=" + name
	}
	header.Set("Host", host)
	return e.post(t, "/", header, body).wantOK(t)
}

// What one protocol sends, the other receives unchanged.
func TestMessagesCrossTheProtocols(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		other := e.withProtocol(t, e.other())
		url := e.create(t, nil)
		for name, tt := range texts {
			given := map[string]messageAttribute{
				"text":   text("String.x", tt.body),
				"number": text("Number", "230.000000000000000001"),
				"bytes":  blob("Binary", 0, 1, 2, 0xff, '\r', '\n'),
			}
			sent := e.send(t, url, tt.body, func(in *sqs.SendMessageInput) { in.MessageAttributes = given })
			got := other.receiveOne(t, url)
			if *got.Body != tt.body || *got.MessageId != *sent.MessageId || *got.MD5OfBody != *sent.MD5OfMessageBody {
				t.Errorf("%s: sent %q as %s, received %q as %s", name, tt.body, *sent.MessageId, *got.Body, *got.MessageId)
			}
			if diff := cmp.Diff(given, got.MessageAttributes, cmpopts.IgnoreUnexported(messageAttribute{})); diff != "" {
				t.Errorf("%s: attributes (-want +got):\n%s", name, diff)
			}
			if aws.ToString(sent.MD5OfMessageAttributes) != aws.ToString(got.MD5OfMessageAttributes) {
				t.Errorf("%s: digests of the attributes differ", name)
			}
			e.delete(t, url, got)
		}
		e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
	})
}

// Handles, attributes and tags are one thing for both.
func TestStateCrossesTheProtocols(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		other := e.withProtocol(t, e.other())
		policy := `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"sqs:*","Resource":"<&>"}]}`
		url := e.create(t, attrs{"VisibilityTimeout": "600", "Policy": policy})
		e.call(t, "TagQueue", args{"QueueUrl": url, "Tags": attrs{"k": "a+b=c @:/."}}).wantOK(t)
		other.wantTags(t, url, attrs{"k": "a+b=c @:/."})
		if diff := cmp.Diff(e.attributes(t, url, "All"), other.attributes(t, url, "All")); diff != "" {
			t.Errorf("attributes differ:\n%s", diff)
		}
		e.send(t, url, "b")
		m := other.receiveOne(t, url)
		e.changeVisibility(t, url, m, 0)
		m = e.receiveOne(t, url)
		other.delete(t, url, m)
		e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		if diff := cmp.Diff(e.listed(t, &sqs.ListQueuesInput{}), other.listed(t, &sqs.ListQueuesInput{})); diff != "" {
			t.Errorf("lists differ:\n%s", diff)
		}
	})
}
