package sns_test

import (
	"net/http"
	"net/url"
	"regexp"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

const (
	snsNamespace = ` xmlns="http://sns.amazonaws.com/doc/2010-03-31/"`
	sqsNamespace = ` xmlns="http://queue.amazonaws.com/doc/2012-11-05/"`
)

// formEncodings are the ways to send the parameters of a request.
var formEncodings = map[string]func(t *testing.T, e *Env, header http.Header, form string) *Response{
	"PostWithBody": func(t *testing.T, e *Env, header http.Header, form string) *Response {
		return e.RawHTTP(t, http.MethodPost, "/", header, form)
	},
	"PostWithQueryString": func(t *testing.T, e *Env, header http.Header, form string) *Response {
		return e.RawHTTP(t, http.MethodPost, "/?"+form, header, "")
	},
	"GetWithQueryString": func(t *testing.T, e *Env, header http.Header, form string) *Response {
		return e.RawHTTP(t, http.MethodGet, "/?"+form, header, "")
	},
}

func TestRequestFormat(t *testing.T) {
	s := SNS(t, AnyAction)

	for name, send := range formEncodings {
		s.Portable("Accepts"+name, Inferred, func(t *testing.T, e *Env) {
			topic := missingTopic(e)

			response := send(t, e, FormHeader(), "Action=CreateTopic&Version=2010-03-31&Name="+topic.Name)

			wantResultXML(t, response, "CreateTopic", "<CreateTopicResult><TopicArn>"+topic.ARN+"</TopicArn></CreateTopicResult>")
		})
	}

	s.Portable("AcceptsBareNameAsEmptyList", Inferred, func(t *testing.T, e *Env) {
		topic := missingTopic(e)

		e.WantSuccess(t, e.RawQuery(t, "CreateTopic", url.Values{"Name": {topic.Name}, "Tags": {""}, "Attributes": {""}}).Err())
		e.WantSuccess(t, e.RawQuery(t, "TagResource", url.Values{"ResourceArn": {topic.ARN}, "Tags": {""}}).Err())
		e.WantSuccess(t, e.RawQuery(t, "UntagResource", url.Values{"ResourceArn": {topic.ARN}, "TagKeys": {""}}).Err())
	})

	s.Local("RejectsUnknownAction", Inferred, func(t *testing.T, e *Env) {
		e.WantError(t, e.RawQuery(t, "Frobnicate", nil).Err(), Error{Code: InvalidAction, InferredText: "Could not find operation Frobnicate for version 2010-03-31"})
	})
}

func TestResponseFormat(t *testing.T) {
	s := SNS(t, AnyAction)

	s.Portable("SubscriptionARNEndsInUUID", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)

		WantMatch(t, "SubscriptionArn", e.Subscribe(t, topic, e.MissingQueue(), nil), e.ARN("sns", topic.Name)+":"+UUIDPattern)
	})

	s.Local("ARNHasPartitionOfRegion", Documented("https://docs.aws.amazon.com/IAM/latest/UserGuide/reference-arns.html"), func(t *testing.T, e *Env) {
		topic := e.As(t, e.Account, "cn-north-1").CreateTopic(t, nil)

		WantEqual(t, "TopicArn", topic.ARN, "arn:aws-cn:sns:cn-north-1:"+e.Account+":"+topic.Name)
	})

	s.Portable("ErrorHasNoDetailElement", Inferred, func(t *testing.T, e *Env) {
		wantNoTopic(t, e, missingTopic(e))

		response := e.LastResponse()
		wantXML(t, response, "<ErrorResponse"+snsNamespace+"><Error><Type>Sender</Type><Code>NotFound</Code><Message>Topic does not exist</Message></Error>"+
			requestIDElement(response)+"</ErrorResponse>")
	})

	s.WithServer(testBenchServer).Local("InternalErrorIsFaultOfReceiver", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		e.SubscribeNewQueue(t, topic, rawDelivery)
		callTestBench(t, e, "faults", `{"fault":"internal_error","account":"`+e.Account+`"}`)

		_, err := e.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new("hello")})

		e.WantError(t, err, Error{Code: "InternalError", Status: http.StatusInternalServerError})
		WantEqual(t, "Type", e.LastResponse().Value("Type"), "Receiver")
	})

	s.Portable("MapHasEntryElements", SNSReference("GetTopicAttributes"), func(t *testing.T, e *Env) {
		e.TopicAttributes(t, e.CreateTopic(t, nil))

		WantMatch(t, "the response", xmlLayout.ReplaceAllString(e.LastResponse().Body, ""),
			`.*<Attributes>(<entry>.*)?<entry><key>Owner</key><value>`+e.Account+`</value></entry>(.*</entry>)?</Attributes>.*`)
	})

	s.Local("ListHasMemberElements", SNSReference("ListTopics"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)

		_, err := e.SNS.ListTopics(t.Context(), &sns.ListTopicsInput{})
		e.WantSuccess(t, err)

		wantResultXML(t, e.LastResponse(), "ListTopics", "<ListTopicsResult><Topics><member><TopicArn>"+topic.ARN+"</TopicArn></member></Topics></ListTopicsResult>")
	})

	s.Action("ListSubscriptions").Local("ListedSubscriptionHasFiveElements", Inferred, func(t *testing.T, e *Env) {
		topic, queue := e.CreateTopic(t, nil), e.MissingQueue()
		subscription := e.Subscribe(t, topic, queue, nil)

		_, err := e.SNS.ListSubscriptions(t.Context(), &sns.ListSubscriptionsInput{})
		e.WantSuccess(t, err)

		wantResultXML(t, e.LastResponse(), "ListSubscriptions", "<ListSubscriptionsResult><Subscriptions><member>"+
			"<SubscriptionArn>"+subscription+"</SubscriptionArn><Owner>"+e.Account+"</Owner><Protocol>sqs</Protocol>"+
			"<Endpoint>"+queue.ARN+"</Endpoint><TopicArn>"+topic.ARN+"</TopicArn></member></Subscriptions></ListSubscriptionsResult>")
	})
}

// AWS's service model says which actions have a result element, but not how an empty element is written.
func TestEmptyResponses(t *testing.T) {
	s := SNS(t, AnyAction)

	for _, row := range []struct {
		action string
		result string
		local  bool
		// call must make the action its last request.
		call func(*testing.T, *Env)
	}{
		{
			action: "AddPermission",
			local:  true,
			call: func(t *testing.T, e *Env) {
				addPermission(t, e, e.CreateTopic(t, nil), "partner", foreignAccount, "Publish")
			},
		},
		{
			action: "DeleteTopic",
			call: func(t *testing.T, e *Env) {
				e.WantSuccess(t, errorOf(e.SNS.DeleteTopic(t.Context(), &sns.DeleteTopicInput{TopicArn: new(e.CreateTopic(t, nil).ARN)})))
			},
		},
		{
			action: "RemovePermission",
			call: func(t *testing.T, e *Env) {
				removePermission(t, e, e.CreateTopic(t, nil), "partner")
			},
		},
		{
			action: "SetSubscriptionAttributes",
			call: func(t *testing.T, e *Env) {
				setSubscriptionAttribute(t, e, newSubscription(t, e, nil), "RawMessageDelivery", "true")
			},
		},
		{
			action: "SetTopicAttributes",
			call: func(t *testing.T, e *Env) {
				setTopicAttribute(t, e, e.CreateTopic(t, nil), "DisplayName", "Orders")
			},
		},
		{
			action: "Unsubscribe",
			call: func(t *testing.T, e *Env) {
				unsubscribe(t, e, newSubscription(t, e, nil))
			},
		},
		{
			action: "TagResource",
			result: "<TagResourceResult/>",
			call: func(t *testing.T, e *Env) {
				tagTopic(t, e, e.CreateTopic(t, nil), tag("k", "v"))
			},
		},
		{
			action: "UntagResource",
			result: "<UntagResourceResult/>",
			call: func(t *testing.T, e *Env) {
				e.WantSuccess(t, errorOf(e.SNS.UntagResource(t.Context(), &sns.UntagResourceInput{ResourceArn: new(e.CreateTopic(t, nil).ARN), TagKeys: []string{"k"}})))
			},
		},
		{
			action: "ListTagsForResource",
			result: "<ListTagsForResourceResult><Tags/></ListTagsForResourceResult>",
			call: func(t *testing.T, e *Env) {
				wantTags(t, e, e.CreateTopic(t, nil))
			},
		},
		{
			action: "ListTopics",
			result: "<ListTopicsResult><Topics/></ListTopicsResult>",
			local:  true,
			call: func(t *testing.T, e *Env) {
				wantTopics(t, e)
			},
		},
		{
			action: "ListSubscriptions",
			result: "<ListSubscriptionsResult><Subscriptions/></ListSubscriptionsResult>",
			local:  true,
			call: func(t *testing.T, e *Env) {
				ownSubscriptions(t, e)
			},
		},
		{
			action: "ListSubscriptionsByTopic",
			result: "<ListSubscriptionsByTopicResult><Subscriptions/></ListSubscriptionsByTopicResult>",
			call: func(t *testing.T, e *Env) {
				wantSubscriptions(t, e, e.CreateTopic(t, nil))
			},
		},
	} {
		name := row.action + "HasEmptyResultElement"
		if row.result == "" {
			name = row.action + "HasNoResultElement"
		}

		localIf(s.Action(row.action), row.local)(name, Inferred, func(t *testing.T, e *Env) {
			row.call(t, e)

			wantResultXML(t, e.LastResponse(), row.action, row.result)
		})
	}
}

// On AWS, each service has its own host. Queues serves both on one port, so the request must tell them apart.
func TestRouting(t *testing.T) {
	s := SNS(t, AnyAction)
	const snsVersion, sqsVersion = "&Version=2010-03-31", "&Version=2012-11-05"

	// signedFor is the service in the signature's scope, or empty for an unsigned request.
	for _, row := range []struct {
		name      string
		signedFor string
		form      string
		want      string
	}{
		{name: "SignatureSelectsSNS", signedFor: "sns", form: "Action=AddPermission", want: snsNamespace},
		{name: "SignatureSelectsSQS", signedFor: "sqs", form: "Action=AddPermission", want: sqsNamespace},
		{name: "SNSSignatureOverridesVersion", signedFor: "sns", form: "Action=RemovePermission" + sqsVersion, want: snsNamespace},
		{name: "SQSSignatureOverridesVersion", signedFor: "sqs", form: "Action=RemovePermission" + snsVersion, want: sqsNamespace},
		{name: "SNSSignatureOverridesAction", signedFor: "sns", form: "Action=ListQueues", want: snsNamespace},
		{name: "SQSSignatureOverridesAction", signedFor: "sqs", form: "Action=ListTopics", want: sqsNamespace},
		{name: "VersionSelectsSNS", form: "Action=AddPermission" + snsVersion, want: snsNamespace},
		{name: "VersionSelectsSQS", form: "Action=AddPermission" + sqsVersion, want: sqsNamespace},
		{name: "VersionSelectsSNSForUnknownAction", form: "Action=Frobnicate" + snsVersion, want: snsNamespace},
		{name: "ActionSelectsSNS", form: "Action=ListTopics", want: snsNamespace},
		{name: "UnsupportedActionSelectsSNS", form: "Action=GetSMSAttributes", want: snsNamespace},
		{name: "ActionSelectsSQS", form: "Action=ListQueues", want: sqsNamespace},
		{name: "SharedActionDefaultsToSQS", form: "Action=RemovePermission", want: sqsNamespace},
	} {
		s.Run(row.name, func(t *testing.T, e *Env) {
			header := FormHeader()
			header["Authorization"] = nil
			if row.signedFor != "" {
				header = headerWithScope(e, row.signedFor)
			}

			for encoding, send := range formEncodings {
				WantMatch(t, "the response to "+encoding, send(t, e, header, row.form).Body, "(?s).*"+regexp.QuoteMeta(row.want)+".*")
			}
		})
	}

	s.Run("AddPermissionReachesTopicAndQueueOfSameName", func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue := e.CreateNamedQueue(t, topic.Name, nil)

		// This suite's SQS client speaks JSON, which is never ambiguous.
		statement := addPermission(t, e, topic, "partner", foreignAccount, "Publish")
		form := url.Values{"Action": {"AddPermission"}, "QueueUrl": {queue.URL}, "Label": {"partner"}, "AWSAccountId.1": {foreignAccount}, "ActionName.1": {"SendMessage"}}
		e.WantSuccess(t, e.RawHTTP(t, http.MethodPost, "/", headerWithScope(e, "sqs"), form.Encode()).Err())

		wantTopicJSON(t, e, topic, "Policy", defaultPolicyWith(e, topic, statement))
		WantMatch(t, "the queue's policy", e.QueueAttributes(t, queue)["Policy"], `.*"Action":"SQS:SendMessage","Resource":"`+queue.ARN+`"}]}`)
	})
}

// headerWithScope returns the header of a form whose signature names a service. A server without keys does not
// verify the signature.
func headerWithScope(e *Env, service string) http.Header {
	header := FormHeader()
	header.Set("X-Amz-Date", "20260101T000000Z")
	header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+e.Account+"/20260101/"+e.Region+"/"+service+"/aws4_request, SignedHeaders=host, Signature=00")
	return header
}

// xmlLayout matches the XML declaration, line breaks and indentation.
var xmlLayout = regexp.MustCompile(`<\?xml[^>]*>|\n *`)

// wantXML checks a response's headers, and its body apart from the layout.
func wantXML(t *testing.T, response *Response, want string) {
	t.Helper()
	WantMatch(t, "x-amzn-RequestId", response.Header.Get("x-amzn-RequestId"), UUIDPattern)
	WantEqual(t, "Content-Type", response.Header.Get("Content-Type"), "text/xml")
	WantEqual(t, "the response", xmlLayout.ReplaceAllString(response.Body, ""), want)
}

// wantResultXML checks a successful response, given its result element.
func wantResultXML(t *testing.T, response *Response, action, result string) {
	t.Helper()
	metadata := "<ResponseMetadata>" + requestIDElement(response) + "</ResponseMetadata>"
	wantXML(t, response, "<"+action+"Response"+snsNamespace+">"+result+metadata+"</"+action+"Response>")
}

func requestIDElement(response *Response) string {
	return "<RequestId>" + response.Header.Get("x-amzn-RequestId") + "</RequestId>"
}
