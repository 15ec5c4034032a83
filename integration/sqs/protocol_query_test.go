package sqs_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

func TestQueryRouting(t *testing.T) {
	s := SQS(t, AnyAction).Only(Query)

	s.Portable("AcceptsGetAtRoot", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		response := e.RawHTTP(t, http.MethodGet, "/?"+queueForm("SendMessage", queue, "MessageBody=b+c", "Version=2012-11-05"), nil, "")

		e.WantSuccess(t, response.Err())
		e.WantMessages(t, queue, "b c")
	})

	s.Portable("AcceptsGetOnQueuePathWithoutVersion", localStackTest("test_get_send_and_receive_messages"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		response := e.RawHTTP(t, http.MethodGet, queuePath(e, queue)+"?Action=SendMessage&MessageBody=b", nil, "")

		e.WantSuccess(t, response.Err())
		e.WantMessages(t, queue, "b")
	})

	s.Portable("AcceptsActionInQueryStringOfPost", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		response := e.RawHTTP(t, http.MethodPost, "/?Action=SendMessage", FormHeader(), "MessageBody=b&QueueUrl="+queue.Name)

		e.WantSuccess(t, response.Err())
		e.WantMessages(t, queue, "b")
	})

	withoutAction := localStackTest("test_get_without_query_returns_unknown_operation").And(localStackTest("test_get_without_query_json_format_returns_returns_xml"))
	for _, tt := range []struct {
		name        string
		evidence    Evidence
		onQueuePath bool
		method      string
		query       string
		body        string
	}{
		{name: "GetOnQueuePathNeedsAction", evidence: withoutAction, method: http.MethodGet, onQueuePath: true},
		{
			name:        "GetWithVersionNeedsAction",
			evidence:    Inferred,
			method:      http.MethodGet,
			onQueuePath: true,
			query:       "?Version=2012-11-05",
		},
		{name: "GetAtRootNeedsAction", evidence: Inferred, method: http.MethodGet},
		{name: "PostNeedsAction", evidence: Inferred, method: http.MethodPost, body: "QueueUrl=q"},
	} {
		s.Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateNamedQueue(t, "q", nil)
			path := "/"
			if tt.onQueuePath {
				path = queuePath(e, queue)
			}

			for _, accept := range []string{"", "application/json"} {
				header := FormHeader()
				header.Set("Accept", accept)

				wantInBody(t, e.RawHTTP(t, tt.method, path+tt.query, header, tt.body), http.StatusNotFound, "<UnknownOperationException/>")
			}
		})
	}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		action   string
	}{
		{name: "RejectsUnknownAction", evidence: queryErrors, action: "FooBar"},
		{name: "ActionIsCaseSensitive", evidence: Inferred, action: "sendMessage"},
	} {
		s.Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			response := e.RawSQS(t, tt.action, request.Args{"QueueUrl": queue.URL})

			e.WantError(t, response.Err(), unknownAction(tt.action))
			e.WantUnchanged(t, before)
		})
	}

	wantRejectedOnQueuePath := func(t *testing.T, e *Env, action, parameters string) {
		t.Helper()
		response := e.RawHTTP(t, http.MethodGet, queuePath(e, e.CreateQueue(t, nil))+"?Action="+action+parameters, nil, "")
		e.WantError(t, response.Err(), unknownAction(action))
	}
	s.Action("CreateQueue").Portable("RejectsCreateQueueOnQueuePath", localStackTest("test_get_create_queue_fails"), func(t *testing.T, e *Env) {
		wantRejectedOnQueuePath(t, e, "CreateQueue", "&QueueName="+e.NewName())
	})
	s.Action("ListQueues").Portable("RejectsListQueuesOnQueuePath", localStackTest("test_get_list_queues_fails"), func(t *testing.T, e *Env) {
		wantRejectedOnQueuePath(t, e, "ListQueues", "")
	})
	s.BugReport(BugErrors).Local("RejectsUnknownActionOnQueuePath", localStackTest("test_invalid_action_raises_exception"), func(t *testing.T, e *Env) {
		wantRejectedOnQueuePath(t, e, "FooBar", "")
	})

	for _, method := range []string{http.MethodPut, http.MethodDelete, http.MethodPatch, http.MethodOptions} {
		s.Local("RejectsMethod"+method, Inferred, func(t *testing.T, e *Env) {
			response := e.RawHTTP(t, method, "/", http.Header{"Authorization": nil}, "")

			WantMatch(t, "the status", strconv.Itoa(response.Status), "404|405")
		})
	}

	s.BugReport(BugDecoding).Portable("AcceptsCharsetGetAndMissingVersion", Inferred, func(t *testing.T, e *Env) {
		queue := Queue{Name: e.NewName()}
		withCharset := http.Header{"Content-Type": {"application/x-www-form-urlencoded; charset=utf-8"}}
		created := e.RawHTTP(t, http.MethodPost, "/", withCharset, "Action=CreateQueue&Version=2012-11-05&QueueName="+queue.Name)
		e.WantSuccess(t, created.Err())
		wantProtocol(t, created, Query)
		queue.URL = created.Value("QueueUrl")
		wantQueueFound(t, e, queue)

		for _, response := range []*Response{
			e.RawHTTP(t, http.MethodPost, queuePath(e, queue), FormHeader(), "Action=SendMessage&Version=2012-11-05&MessageBody=hi+there"),
			e.RawHTTP(t, http.MethodPost, queuePath(e, queue), FormHeader(), "Action=SendMessage&MessageBody=hi+there"),
			e.RawHTTP(t, http.MethodGet, queuePath(e, queue)+"?Action=SendMessage&Version=2012-11-05&MessageBody=hi+there", nil, ""),
		} {
			e.WantSuccess(t, response.Err())
			wantProtocol(t, response, Query)
		}

		e.WantMessages(t, queue, "hi there", "hi there", "hi there")
	})

	const clients = "aws-lite, kombu, old versions of JavaScript v3, boto 2, sqs of npm"
	s.AlsoOnBinary().RequiredBy(clients).Local("IgnoresVersionAndParameterOrder", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, form := range []string{"Action=SendMessage&MessageBody=b&QueueUrl=" + queue.URL, "Version=2009-02-01&MessageBody=b&QueueUrl=" + queue.URL + "&Action=SendMessage"} {
			e.WantSuccess(t, postForm(t, e, form).Err())
			e.WantSuccess(t, e.RawHTTP(t, http.MethodGet, "/?"+form, nil, "").Err())
		}

		e.WantCounts(t, queue, Counts{Visible: 4})
	})
}

// wantNameElements checks that a response is successful, and that its Name elements are want, in any order.
func wantNameElements(t *testing.T, e *Env, response *Response, want ...string) {
	t.Helper()
	e.WantSuccess(t, response.Err())
	WantEqual(t, "the returned attributes", slices.Sorted(slices.Values(response.Values("Name"))), slices.Sorted(slices.Values(want)))
}

func TestQueryLists(t *testing.T) {
	s := SQS(t, "ReceiveMessage").Only(Query)

	for _, tt := range []struct {
		name     string
		evidence Evidence
		form     string
		want     []string
	}{
		{
			name:     "AcceptsIndex",
			evidence: localStackTest("test_get_queue_attributes_with_query_args"),
			form:     "AttributeName.1=QueueArn",
			want:     []string{"QueueArn"},
		},
		{name: "AcceptsItemWithoutIndex", evidence: Inferred, form: "AttributeName=QueueArn", want: []string{"QueueArn"}},
		{name: "IndexCanStartAtTwo", evidence: Inferred, form: "AttributeName.2=QueueArn", want: []string{"QueueArn"}},
		{
			name:     "IndexesCanHaveGap",
			evidence: Inferred,
			form:     "AttributeName.1=QueueArn&AttributeName.3=DelaySeconds",
			want:     []string{"QueueArn", "DelaySeconds"},
		},
		{
			name:     "IndexesCanDescend",
			evidence: Inferred,
			form:     "AttributeName.10=QueueArn&AttributeName.9=DelaySeconds",
			want:     []string{"QueueArn", "DelaySeconds"},
		},
		{name: "AcceptsEmptyListOfBotocore", evidence: Inferred, form: "AttributeNames="},
		{
			name:     "IgnoresUnknownParameters",
			evidence: Inferred,
			form:     "AttributeName.1=DelaySeconds&Unknown.1=x&Foo=",
			want:     []string{"DelaySeconds"},
		},
	} {
		s.Action("GetQueueAttributes").Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			response := postForm(t, e, queueForm("GetQueueAttributes", e.CreateQueue(t, nil), tt.form))

			wantNameElements(t, e, response, tt.want...)
		})
	}

	s.Action("SetQueueAttributes").Portable("MapEntryCanHaveAnyIndexOrNone", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.WantSuccess(t, postForm(t, e, queueForm("SetQueueAttributes", queue, "Attribute.Name=DelaySeconds", "Attribute.Value=1")).Err())
		e.WantSuccess(t, postForm(t, e, queueForm("SetQueueAttributes", queue, "Attribute.3.Name=VisibilityTimeout", "Attribute.3.Value=7")).Err())

		e.WantQueueAttributes(t, queue, Attributes{"DelaySeconds": "1", "VisibilityTimeout": "7"})
	})

	s.Portable("ReceiveAcceptsEmptyListsOfBotocore", Inferred, func(t *testing.T, e *Env) {
		form := queueForm("ReceiveMessage", e.CreateQueue(t, nil), "AttributeNames=", "MessageAttributeNames=", "MessageSystemAttributeNames=")

		e.WantSuccess(t, postForm(t, e, form).Err())
	})

	s.Local("AcceptsBothNamesOfSystemAttributeList", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.Send(t, queue, "b")
		all := standardSystemAttributes

		for form, want := range map[string][]string{
			"AttributeName.1=SenderId":                               {"SenderId"},
			"MessageSystemAttributeName.1=SenderId":                  {"SenderId"},
			"AttributeName=All":                                      all,
			"MessageSystemAttributeName.1=All":                       all,
			"AttributeName.1=SentTimestamp&AttributeName.2=SenderId": {"SenderId", "SentTimestamp"},
		} {
			t.Log("receiving with", form)
			wantNameElements(t, e, postForm(t, e, queueForm("ReceiveMessage", queue, "VisibilityTimeout=0", form)), want...)
		}
	})

	s.BugReport(BugDecoding).Local("MessageAttributeNameCanHaveAnyIndexOrNone", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "0"})
		attributes := messageAttributes{"x": textAttribute("String", "v"), "y": textAttribute("String", "w")}
		e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: attributes})

		for _, form := range []string{"MessageAttributeName=x", "MessageAttributeName.1=x", "MessageAttributeName.2=x"} {
			t.Log("receiving with", form)
			wantNameElements(t, e, postForm(t, e, queueForm("ReceiveMessage", queue, form)), "x")
		}
	})

	s.Action("SendMessageBatch").Local("OrdersEntriesByIndex", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		var entries []string
		for _, index := range []int{2, 10, 1, 7} {
			entries = append(entries, fmt.Sprintf("SendMessageBatchRequestEntry.%[1]d.MessageBody=b%[1]d&SendMessageBatchRequestEntry.%[1]d.Id=i%[1]d", index))
		}

		response := postForm(t, e, queueForm("SendMessageBatch", queue, entries...))

		WantEqual(t, "the entries", response.Values("Id"), []string{"i1", "i2", "i7", "i10"})
		e.WantMessages(t, queue, "b1", "b2", "b7", "b10")
	})

	const clients = "Perl, boto 2, fog, old versions of JavaScript v3, ex_aws"
	s.Action(AnyAction).AlsoOnBinary().RequiredBy(clients).Local("AcceptsListsOfOldClients", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.WantSuccess(t, postForm(t, e, queueForm("SetQueueAttributes", queue, "Attribute.Name=DelaySeconds", "Attribute.Value=0")).Err())

		const attribute = "MessageAttribute.3.Name=n&MessageAttribute.3.Value.DataType=Number&MessageAttribute.3.Value.StringValue=1"
		e.WantSuccess(t, postForm(t, e, queueForm("SendMessage", queue, "MessageBody=b", attribute)).Err())

		received := postForm(t, e, queueForm("ReceiveMessage", queue, "AttributeName=All", "MessageAttributeNames=All"))
		wantInBody(t, received, http.StatusOK, "<Name>ApproximateReceiveCount</Name>", "<Name>n</Name>")

		emptyBatch := postForm(t, e, queueForm("SendMessageBatch", queue, "SendMessageBatchRequestEntry="))
		e.WantError(t, emptyBatch.Err(), Error{Code: EmptyBatchRequest})
	})
}

func TestQueryValues(t *testing.T) {
	s := SQS(t, "SendMessage").Only(Query)

	for _, tt := range []struct {
		name     string
		form     string
		wantBody string
	}{
		{name: "PlusMeansSpace", form: "MessageBody=a+b", wantBody: "a b"},
		{name: "DecodesPercentEscapesOnceInEitherCase", form: "MessageBody=a%2Bb+c%2520d%26e%3df", wantBody: "a+b c%20d&e=f"},
		{name: "AcceptsExplicitZero", form: "MessageBody=b&DelaySeconds=0", wantBody: "b"},
		{name: "AcceptsVersionAsLastParameter", form: "MessageBody=b&Version=2012-11-05", wantBody: "b"},
	} {
		s.Portable(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)

			response := postForm(t, e, queueForm("SendMessage", queue, tt.form))

			e.WantSuccess(t, response.Err())
			e.WantMessages(t, queue, tt.wantBody)
		})
	}

	s.Local("RejectsInvalidPercentEscapes", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, body := range []string{"%zz", "%4", "%ff%fe"} {
			WantEqual(t, "the status for "+body, postForm(t, e, queueForm("SendMessage", queue, "MessageBody="+body)).Status, http.StatusBadRequest)
		}

		e.WantCounts(t, queue, Counts{})
	})

	s.Portable("BinaryValueIsEscapedBase64", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		const attribute = "MessageAttribute.1.Name=x&MessageAttribute.1.Value.DataType=Binary&MessageAttribute.1.Value.BinaryValue=%2B%2F%2B%2FAA%3D%3D"

		response := postForm(t, e, queueForm("SendMessage", queue, "MessageBody=b", attribute))

		e.WantSuccess(t, response.Err())
		WantEqual(t, "BinaryValue", e.ReceiveOne(t, queue).MessageAttributes["x"].BinaryValue, []byte{0xfb, 0xff, 0xbf, 0})
	})

	s.Action("SendMessageBatch").Portable("DecodesEveryMemberOfEntry", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		var parameters []string
		for _, member := range []string{
			"Id=a", "MessageBody=b", "DelaySeconds=0", "MessageGroupId=g",
			"MessageAttribute.1.Name=x", "MessageAttribute.1.Value.DataType=String", "MessageAttribute.1.Value.StringValue=v",
			"MessageSystemAttribute.1.Name=AWSTraceHeader", "MessageSystemAttribute.1.Value.DataType=String",
			"MessageSystemAttribute.1.Value.StringValue=" + url.QueryEscape(validTraceHeader),
		} {
			parameters = append(parameters, "SendMessageBatchRequestEntry.1."+member)
		}

		e.WantSuccess(t, postForm(t, e, queueForm("SendMessageBatch", queue, parameters...)).Err())

		message := e.ReceiveOne(t, queue)
		WantEqual(t, "AWSTraceHeader", message.Attributes["AWSTraceHeader"], validTraceHeader)
		WantEqual(t, "MessageGroupId", message.Attributes["MessageGroupId"], "g")
		WantEqual(t, "MessageAttributes", message.MessageAttributes, messageAttributes{"x": textAttribute("String", "v")})
	})

	s.Action("TagQueue").Portable("KeepsEmptyTagValue", localStackTest("test_tag_untag_queue"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.WantSuccess(t, postForm(t, e, queueForm("TagQueue", queue, "Tag.1.Key=k", "Tag.1.Value=")).Err())

		wantTags(t, e, queue, queueTags{"k": ""})
	})

	s.Action("SetQueueAttributes").Portable("EmptyValueRemovesAttribute", localStackTest("test_set_queue_attributes_default_values"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{kmsKey: "k"})

		e.WantSuccess(t, postForm(t, e, queueForm("SetQueueAttributes", queue, "Attribute.1.Name=KmsMasterKeyId", "Attribute.1.Value=")).Err())

		e.WantQueueAttributes(t, queue, Attributes{kmsKey: Absent})
	})
}

func TestQueryResponses(t *testing.T) {
	s := SQS(t, "ReceiveMessage").Only(Query)

	// receiveXML returns the response that delivers a message with this body and this value of the attribute "x".
	receiveXML := func(t *testing.T, e *Env, body, value string) *Response {
		t.Helper()
		queue := e.CreateQueue(t, nil)
		e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: &body, MessageAttributes: messageAttributes{"x": textAttribute("String", value)}})

		e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{MessageAttributeNames: []string{"All"}, MessageSystemAttributeNames: []types.MessageSystemAttributeName{"SenderId"}})
		return e.LastResponse()
	}

	s.Local("ElementsOfMessageHaveFixedOrder", Inferred, func(t *testing.T, e *Env) {
		WantMatch(t, "the response", receiveXML(t, e, "b", "v").Body, `.*<Message><MessageId>.+</MessageId><ReceiptHandle>.+</ReceiptHandle><MD5OfBody>.+</MD5OfBody>`+
			`<Body>b</Body><Attribute><Name>SenderId</Name><Value>.+</Value></Attribute><MD5OfMessageAttributes>.+</MD5OfMessageAttributes>`+
			`<MessageAttribute><Name>x</Name><Value><StringValue>v</StringValue><DataType>String</DataType></Value></MessageAttribute></Message>.*`)
	})

	const clients = "old versions of JavaScript v3, sqs of npm, every XML parser"
	s.AlsoOnBinary().RequiredBy(clients).Portable("EscapeOnlyMarkupAndCarriageReturn", Inferred, func(t *testing.T, e *Env) {
		response := receiveXML(t, e, "a\r\n\tb<&>\"\rc", "c\r\n\td")

		wantInBody(t, response, http.StatusOK, "<Body>a&#xD;\n\tb&lt;&amp;&gt;&quot;&#xD;c</Body>", "<StringValue>c&#xD;\n\td</StringValue>")
	})

	s.Action(AnyAction).Portable("HaveNoWhiteSpaceBetweenElements", Inferred, func(t *testing.T, e *Env) {
		e.QueueAttributes(t, e.CreateQueue(t, nil))

		wantResponseWithout(t, e, "> <", ">\n<")
		const start = `<?xml version="1.0"?><GetQueueAttributesResponse xmlns="http://queue.amazonaws.com/doc/2012-11-05/">`
		WantMatch(t, "the response", e.LastResponse().Body, regexp.QuoteMeta(start)+".*")
	})
}

// A Query request with "Accept: application/json" gets its XML response as JSON. API Gateway's integrations use this.
func TestQueryResponsesAsJSON(t *testing.T) {
	s := SQS(t, AnyAction).Only(Query)
	acceptJSON := http.Header{"Accept": {"application/json"}}

	wantResult := func(t *testing.T, response *Response, action, result string) {
		t.Helper()
		want := fmt.Sprintf(`{"%[1]sResponse":{"%[1]sResult":%s,"ResponseMetadata":{"RequestId":%q}}}`, action, result, response.Header.Get("X-Amzn-Requestid"))
		if response.Status != http.StatusOK || !equivalentJSON(response.Body, want) {
			t.Errorf("%s returned %d %s; want 200 %s", action, response.Status, response.Body, want)
		}
	}

	s.Action("GetQueueAttributes").Portable("AttributesAreList", localStackTest("test_get_queue_attributes_json_format"), func(t *testing.T, e *Env) {
		args := request.Args{"QueueUrl": e.CreateQueue(t, nil).URL, "AttributeNames": request.List{"DelaySeconds"}}

		response := postAction(t, e, "/", acceptJSON, "GetQueueAttributes", args)

		wantResult(t, response, "GetQueueAttributes", `{"Attributes":[{"Name":"DelaySeconds","Value":"0"}]}`)
	})

	s.Action("SendMessage").Portable("AbsentMembersAreNull", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		response := postAction(t, e, "/", acceptJSON, "SendMessage", request.Args{"QueueUrl": queue.URL, "MessageBody": "b"})

		wantResult(t, response, "SendMessage", `{"MD5OfMessageAttributes":null,"MD5OfMessageBody":"92eb5ffee6ae2fec3ad71c777531578f",`+
			`"MD5OfMessageSystemAttributes":null,"MessageId":"`+aws.ToString(e.ReceiveOne(t, queue).MessageId)+`","SequenceNumber":null}`)
	})

	s.Action("ReceiveMessage").Portable("MessagesMemberIsLowerCase", localStackTest("test_marker_serialization_json_protocol"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.Send(t, queue, "b")

		response := postAction(t, e, "/", acceptJSON, "ReceiveMessage", request.Args{"QueueUrl": queue.URL, "WaitTimeSeconds": 20})

		type message struct{ Body string }
		var got struct {
			ReceiveMessageResponse struct{ ReceiveMessageResult map[string][]message }
		}
		e.WantSuccess(t, json.Unmarshal([]byte(response.Body), &got))
		WantEqual(t, "the result", got.ReceiveMessageResponse.ReceiveMessageResult, map[string][]message{"messages": {{Body: "b"}}})
	})

	s.Local("ErrorHasCodeAndMessage", localStackTest("test_get_list_queues_fails_json_format").And(queryErrors), func(t *testing.T, e *Env) {
		response := postAction(t, e, "/", acceptJSON, "FooBar", nil)

		wantInBody(t, response, http.StatusBadRequest, `"Error":{"Code":"InvalidAction","Message":"The action FooBar is not valid for this endpoint."`)
	})
}
