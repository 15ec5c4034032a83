package sqs_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

func TestQueueURLForms(t *testing.T) {
	s := SQS(t, AnyAction)

	for _, tt := range []struct {
		name     string
		evidence Evidence
		bug      BugKind
		local    bool
		// The URL is start, the account and a slash unless noAccount is true, the queue's name, and end.
		start     string
		end       string
		noAccount bool
	}{
		{name: "AcceptsBareName", evidence: localStackTest("test_posting_to_queue_via_queue_name"), noAccount: true},
		{name: "AcceptsSlashAndName", evidence: Inferred, local: true, start: "/", noAccount: true},
		{name: "AcceptsAccountAndName", evidence: Inferred},
		{name: "AcceptsPath", evidence: Inferred, start: "/"},
		{name: "IgnoresTrailingSlash", evidence: Inferred, local: true, start: "http://127.0.0.1:9324/", end: "/"},
		{name: "IgnoresDoubleSlash", evidence: Inferred, local: true, start: "http://127.0.0.1:9324//"},
		{name: "IgnoresHostWithoutPort", evidence: Inferred, start: "http://localhost/"},
		{name: "IgnoresOtherHostAndPort", evidence: Inferred, start: "http://other:1/"},
		{name: "IgnoresScheme", evidence: Inferred, start: "https://127.0.0.1:9324/"},
		{name: "AcceptsAWSHost", evidence: Inferred, bug: BugQueueURLs, start: "https://sqs.us-east-1.amazonaws.com/"},
		{name: "IgnoresRegionInHost", evidence: Inferred, start: "https://sqs.eu-west-1.amazonaws.com/"},
		{name: "AcceptsLegacyHost", evidence: Inferred, start: "https://queue.amazonaws.com/"},
		{name: "AcceptsLegacyHostWithRegion", evidence: Inferred, start: "https://us-east-1.queue.amazonaws.com/"},
		{
			name:     "AcceptsLocalStackURL",
			evidence: Inferred,
			local:    true,
			start:    "http://sqs.us-east-1.localhost.localstack.cloud:4566/queue/us-east-1/",
		},
		{name: "AcceptsElasticMQURL", evidence: Inferred, local: true, start: "http://127.0.0.1:9324/queue/", noAccount: true},
		{name: "AcceptsURLWithoutAccount", evidence: Inferred, local: true, start: "http://127.0.0.1:9324/", noAccount: true},
	} {
		portableUnless(s.BugReport(tt.bug), tt.local)(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			alias := Queue{URL: tt.start + e.Account + "/" + queue.Name + tt.end}
			if tt.noAccount {
				alias.URL = tt.start + queue.Name + tt.end
			}

			_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &alias.URL, MessageBody: new("b")})

			e.WantSuccess(t, err)
			e.WantCounts(t, alias, Counts{Visible: 1})
			e.Delete(t, queue, e.ReceiveOne(t, alias))
		})
	}

	s.BugReport(BugQueueURLs).Portable("BareNameWorksForReceiveAndPurge", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateNamedQueue(t, e.Prefix+"TestQueue", Attributes{"VisibilityTimeout": "600"})
		bare := Queue{URL: queue.Name}

		e.Send(t, bare, "b")
		e.WantCounts(t, bare, Counts{Visible: 1})

		e.WantMessages(t, bare, "b")
		e.WantCounts(t, queue, Counts{InFlight: 1})

		purgeQueue(t, e, bare)
		e.WantCounts(t, queue, Counts{})
	})

	s.AlsoOnBinary().Local("BareNameStaysInCallersAccount", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		wantActionsToMiss(t, e.OtherAccount(t), Queue{URL: queue.Name}, "SendMessage")
	})

	s.AlsoOnBinary().Local("URLSelectsOtherAccount", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.OtherAccount(t).Send(t, queue, "b")

		e.WantMessages(t, queue, "b")
	})

	s.AlsoOnBinary().RequiredBy("boto 2, fog, KEDA, proxies").Local("LastSegmentNamesQueue", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateNamedQueue(t, "jobs", nil)
		path := queuePath(e, queue)

		for _, alias := range []string{"https://sqs.us-east-1.example" + path, "http://other:1" + path, "jobs", "/jobs", queue.URL + "/"} {
			e.Send(t, Queue{URL: alias}, "b")
		}
		for _, target := range []string{path, "/" + queue.URL} {
			e.WantSuccess(t, e.RawHTTP(t, http.MethodPost, target, FormHeader(), "Action=SendMessage&MessageBody=b").Err())
		}

		e.WantCounts(t, queue, Counts{Visible: 7})
	})
}

// TestQueuePaths covers requests that name their queue in the HTTP path.
func TestQueuePaths(t *testing.T) {
	s := SQS(t, AnyAction)

	for _, tt := range []struct {
		name string
		path func(*Env) string
	}{
		{name: "FindsQueueByAccountAndName", path: func(e *Env) string { return "/" + e.Account + "/q" }},
		{name: "IgnoresTrailingSlash", path: func(e *Env) string { return "/" + e.Account + "/q/" }},
		{name: "IgnoresDoubleSlash", path: func(e *Env) string { return "//" + e.Account + "/q" }},
		{name: "AcceptsWholeURL", path: func(e *Env) string { return "/" + e.URL + "/" + e.Account + "/q" }},
		{name: "AcceptsNameAlone", path: func(*Env) string { return "/q" }},
		{name: "AcceptsElasticMQPath", path: func(*Env) string { return "/queue/q" }},
	} {
		s.Local(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := e.CreateNamedQueue(t, "q", nil)

			response := postAction(t, e, tt.path(e), nil, "GetQueueAttributes", request.Args{"AttributeNames": request.List{"QueueArn"}})

			wantValueInBody(t, response, queue.ARN)
		})
	}

	for _, tt := range []struct {
		name string
		path string
	}{
		{name: "RejectsUnknownQueue", path: "/" + defaultAccount + "/nowhere"},
		{name: "RejectsUnknownName", path: "/nowhere"},
		{name: "RejectsUnknownNameInDeepPath", path: "/a/b/c/d/nowhere"},
		{name: "RejectsParentDirectory", path: "/.."},
		{name: "RejectsEncodedParentDirectory", path: "/%2e%2e/%2f"},
		{name: "RejectsVeryLongName", path: "/" + strings.Repeat("x", 3000)},
	} {
		s.Local(tt.name, Inferred, func(t *testing.T, e *Env) {
			response := postAction(t, e.As(t, defaultAccount, e.Region), tt.path, nil, "SendMessage", request.Args{"MessageBody": "b"})

			e.WantError(t, response.Err(), e.NoSuchQueue())
		})
	}

	s.BugReport(BugQueueURLs).Portable("QueueURLOverridesPath", localStackTest("test_overwrite_queue_url_in_params"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		otherPath := queuePath(e, e.CreateFIFOQueue(t, nil))

		get := e.RawHTTP(t, http.MethodGet, otherPath+"?"+queueForm("GetQueueAttributes", queue, "AttributeName.1=QueueArn"), nil, "")
		wantValueInBody(t, get, queue.ARN)

		post := postAction(t, e, otherPath, nil, "GetQueueAttributes", request.Args{"QueueUrl": queue.URL, "AttributeNames": request.List{"QueueArn"}})
		wantValueInBody(t, post, queue.ARN)
	})

	s.BugReport(BugQueueURLs).Local("PathReplacesMissingOrEmptyQueueURL", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})

		for _, form := range []string{"Action=ReceiveMessage&MaxNumberOfMessages=5&Version=2012-11-05", "Action=ReceiveMessage&QueueUrl="} {
			e.Send(t, queue, "b")

			response := e.RawHTTP(t, http.MethodPost, queuePath(e, queue), FormHeader(), form)

			e.WantSuccess(t, response.Err())
			WantEqual(t, "the bodies for "+form, response.Values("Body"), []string{"b"})
		}
	})

	s.BugReport(BugQueueURLs).Local("SendsToPathWithoutAccount", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateNamedQueue(t, "demo-queue", nil)

		for _, path := range []string{"/demo-queue", "/queue/demo-queue"} {
			e.WantSuccess(t, postAction(t, e, path, nil, "SendMessage", request.Args{"MessageBody": path}).Err())
		}
		missing := postAction(t, e, "/"+defaultAccount+"/does-not-exist", nil, "SendMessage", request.Args{"MessageBody": "b"})

		e.WantError(t, missing.Err(), e.NoSuchQueue())
		e.WantMessages(t, queue, "/demo-queue", "/queue/demo-queue")
	})
}

func TestReturnedQueueURLs(t *testing.T) {
	s := SQS(t, "CreateQueue")
	actions := []string{"CreateQueue", "GetQueueUrl", "ListQueues"}

	// wantHost calls an action for the queue "q" with a Host header, and checks the host in the returned URL.
	wantHost := func(t *testing.T, e *Env, action, sent, want string) {
		t.Helper()
		response := postAction(t, e, "/", http.Header{"Host": {sent}, "Authorization": {fakeAuthorization(e.Account, e.Region, "sqs")}}, action, request.Args{"QueueName": "q"})
		wantValueInBody(t, response, "http://"+want+"/"+e.Account+"/q")
	}

	for _, action := range actions {
		s.Action(action).Local(action+"UsesCallersHost", Inferred, func(t *testing.T, e *Env) {
			e.CreateNamedQueue(t, "q", nil)
			_, port, _ := strings.Cut(e.Host(), ":")

			for _, host := range []string{"mq.internal:18080", "127.0.0.1:52478", "[::1]:9324"} {
				wantHost(t, e, action, host, host)
			}
			for _, host := range []string{"mq.internal", "127.0.0.1", "[::1]", "queues"} {
				wantHost(t, e, action, host, host+":"+port)
			}
		})
	}

	s.BugReport(BugQueueURLs).Local("URLsOfAllHostsReachOneQueue", Inferred, func(t *testing.T, e *Env) {
		hosts := []string{"mq.internal:18080", "10.1.2.3:99", "queues:80"}

		for _, host := range hosts {
			for _, action := range actions {
				wantHost(t, e, action, host, host)
			}
			e.Send(t, Queue{URL: "http://" + host + "/" + e.Account + "/q"}, host)
		}

		e.WantMessages(t, e.CreateNamedQueue(t, "q", nil), hosts...)
	})

	s.AlsoOnBinary().RequiredBy("JavaScript v2, Perl, Ruby, PHP, Java v1, Terraform").Local("NewQueueIsOnCallersHost", Inferred, func(t *testing.T, e *Env) {
		wantHost(t, e, "CreateQueue", "queues.example:4566", "queues.example:4566")
	})

	s.AlsoOnBinary().RequiredBy("Perl, fog, Ruby v1").Local("HostWithoutPortGetsListenersPort", Inferred, func(t *testing.T, e *Env) {
		host, _, _ := strings.Cut(e.Host(), ":")

		wantHost(t, e, "CreateQueue", host, e.Host())
	})

	s.BugReport(BugQueueURLs).Local("RegionDoesNotChangeHost", Inferred, func(t *testing.T, e *Env) {
		for _, region := range []string{"us-east-1", "eu-central-1", "cn-north-1"} {
			e := e.As(t, e.Account, region)
			target := e.CreateNamedQueue(t, "a", nil)
			target.ARN = e.QueueAttributes(t, target)["QueueArn"] // China has its own partition
			source := e.CreateNamedQueue(t, "b", Attributes{"RedrivePolicy": RedrivePolicy(target, 1)})

			WantEqual(t, "the URL in "+region, source.URL, e.URL+queuePath(e, source))
			wantQueueFound(t, e, source)
			wantListed(t, e, "", target, source)

			out, err := e.SQS.ListDeadLetterSourceQueues(t.Context(), &sqs.ListDeadLetterSourceQueuesInput{QueueUrl: &target.URL})
			e.WantSuccess(t, err)
			WantEqual(t, "the source queues in "+region, out.QueueUrls, []string{source.URL})
		}
	})

	fifoURL := pailRecording("sqs-boolean-attributes").And(localStackTest("test_get_queue_attributes_of_fifo_queue"))
	s.BugReport(BugQueueURLs).Portable("URLAndARNKeepFIFOSuffix", fifoURL, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)

		WantEqual(t, "QueueUrl", queue.URL, e.URL+queuePath(e, queue))
		e.WantQueueAttributes(t, queue, Attributes{"QueueArn": e.ARN("sqs", queue.Name)})
		wantQueueFound(t, e, queue)

		e.SendToGroup(t, queue, "g", "b")
		e.WantMessages(t, queue, "b")
	})

	// This case is local, because an emulator may return a URL that leads to AWS.
	s.Local("HostOfURLServesQueue", AWSTest("sqs/client_on_the_queue_url_host_sends_and_receives_on_that_queue"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		origin := strings.TrimSuffix(queue.URL, queuePath(e, queue))
		WantEqual(t, "the scheme and host of the URL", origin, e.URL)

		input := sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("b")}
		sent, err := e.SQS.SendMessage(t.Context(), &input, func(o *sqs.Options) { o.BaseEndpoint = &origin })

		e.WantSuccess(t, err)
		wantDeliveredIntact(t, e.ReceiveOne(t, queue), sent, input)
	})

	s.Only(JSON).AlsoOnBinary().Run("InvalidHostIsRejected", func(t *testing.T, e *Env) {
		for _, host := range []string{"a<b>", "evil.com/x", "a b", `a"b`, "user@host", "h:1:2", "h:port"} {
			head := []string{"POST / HTTP/1.1", "Host: " + host, jsonContentType, "X-Amz-Target: AmazonSQS.ListQueues", "Connection: close"}

			response := writtenRequest{head: head, body: "{}"}.send(t, e.Dial(t))

			if response.Status/100 != 4 {
				t.Errorf("ListQueues with the host %q returned the status %d; want 4xx", host, response.Status)
			}
		}
	})
}

func TestRegions(t *testing.T) {
	s := SQS(t, AnyAction)

	s.Local("QueueIsUnknownInOtherRegion", AWSTest("sqs/queue_url_from_another_region_not_served_rejected"), func(t *testing.T, e *Env) {
		ireland := e.As(t, e.Account, "eu-west-1")
		queue := e.CreateQueue(t, nil)

		wantActionsToMiss(t, ireland, queue, "SendMessage", "ReceiveMessage", "GetQueueAttributes")
		wantNoQueueNamed(t, ireland, queue.Name)

		e.Send(t, queue, "own region")
		e.WantMessages(t, queue, "own region")
	})

	separate := AWSTest("sqs/same_name_queues_in_two_regions_hold_separate_messages", "sqs/queue_arn_carries_the_creation_region")
	s.Local("SameNameMeansSeparateQueues", separate, func(t *testing.T, e *Env) {
		ireland := e.As(t, e.Account, "eu-west-1")
		queue := e.CreateQueue(t, nil)
		irishQueue := ireland.CreateNamedQueue(t, queue.Name, Attributes{"VisibilityTimeout": "600"})

		for caller, own := range map[*Env]Queue{e: queue, ireland: irishQueue} {
			caller.WantQueueAttributes(t, own, Attributes{"QueueArn": "arn:aws:sqs:" + caller.Region + ":" + e.Account + ":" + own.Name})
			wantQueueFound(t, caller, own)
			wantListed(t, caller, own.Name, own)

			caller.Send(t, own, caller.Region)
			caller.WantCounts(t, own, Counts{Visible: 1})
		}

		ireland.WantMessages(t, irishQueue, "eu-west-1")
		ireland.DeleteQueue(t, irishQueue)
		wantListed(t, ireland, queue.Name)

		e.WantMessages(t, queue, e.Region)
	})
}
