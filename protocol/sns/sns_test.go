package sns_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/protocol"
	"queues/protocol/sns"
)

const xmlns = ` xmlns="http://sns.amazonaws.com/doc/2010-03-31/"`

var codec = protocol.Codec{Service: sns.Service, Format: protocol.Query}

func post(form string) *protocol.Request {
	return &protocol.Request{Method: "POST", Path: "/", Body: []byte(form)}
}

// actions has a request and a response of each action. result is the XML before the metadata.
var actions = []struct {
	op     protocol.Operation
	form   string
	input  any
	output any
	result string
}{
	{
		op: sns.CreateTopic,
		form: "Name=n&Attributes.entry.1.key=DisplayName&Attributes.entry.1.value=&DataProtectionPolicy=p" +
			"&Tags.member.1.Key=k&Tags.member.1.Value=&Tags.member.2.Key=k",
		input: &sns.CreateTopicInput{
			Name:                 new("n"),
			Attributes:           map[string]string{"DisplayName": ""},
			DataProtectionPolicy: new("p"),
			Tags:                 []sns.Tag{{Key: new("k"), Value: new("")}, {Key: new("k")}},
		},
		output: &sns.CreateTopicOutput{TopicARN: new("t")},
		result: "<CreateTopicResult><TopicArn>t</TopicArn></CreateTopicResult>",
	},
	{op: sns.DeleteTopic, form: "TopicArn=t", input: &sns.DeleteTopicInput{TopicARN: new("t")}},
	{
		op:     sns.ListTopics,
		form:   "NextToken=",
		input:  &sns.ListTopicsInput{NextToken: new("")},
		output: &sns.ListTopicsOutput{Topics: []sns.Topic{{TopicARN: new("t")}}, NextToken: new("YQ==")},
		result: "<ListTopicsResult><Topics><member><TopicArn>t</TopicArn></member></Topics><NextToken>YQ==</NextToken></ListTopicsResult>",
	},
	{
		op:     sns.ListTopics,
		input:  &sns.ListTopicsInput{},
		output: &sns.ListTopicsOutput{Topics: []sns.Topic{}},
		result: "<ListTopicsResult><Topics/></ListTopicsResult>",
	},
	{
		op:    sns.GetTopicAttributes,
		form:  "TopicArn=t",
		input: &sns.GetTopicAttributesInput{TopicARN: new("t")},
		output: &sns.GetTopicAttributesOutput{Attributes: []sns.Attribute{
			{Key: new("Policy"), Value: new(`{"a":1}`)},
			{Key: new("DisplayName"), Value: new("")},
		}},
		result: "<GetTopicAttributesResult><Attributes><entry><key>Policy</key><value>{&quot;a&quot;:1}</value></entry>" +
			"<entry><key>DisplayName</key><value></value></entry></Attributes></GetTopicAttributesResult>",
	},
	{
		op:    sns.SetTopicAttributes,
		form:  "TopicArn=t&AttributeName=n&AttributeValue=v",
		input: &sns.SetTopicAttributesInput{TopicARN: new("t"), AttributeName: new("n"), AttributeValue: new("v")},
	},
	{
		op:    sns.AddPermission,
		form:  "TopicArn=t&Label=l&AWSAccountId.member.1=1&AWSAccountId.member.2=2&ActionName.member.1=Publish",
		input: &sns.AddPermissionInput{TopicARN: new("t"), Label: new("l"), AWSAccountIDs: []string{"1", "2"}, ActionNames: []string{"Publish"}},
	},
	{op: sns.RemovePermission, form: "TopicArn=t&Label=l", input: &sns.RemovePermissionInput{TopicARN: new("t"), Label: new("l")}},
	{
		op:     sns.TagResource,
		form:   "ResourceArn=t&Tags=",
		input:  &sns.TagResourceInput{ResourceARN: new("t"), Tags: []sns.Tag{}},
		output: &sns.TagResourceOutput{},
		result: "<TagResourceResult/>",
	},
	{
		op:     sns.UntagResource,
		form:   "ResourceArn=t&TagKeys.member.1=k",
		input:  &sns.UntagResourceInput{ResourceARN: new("t"), TagKeys: []string{"k"}},
		output: &sns.UntagResourceOutput{},
		result: "<UntagResourceResult/>",
	},
	{
		op:     sns.ListTagsForResource,
		form:   "ResourceArn=t",
		input:  &sns.ListTagsForResourceInput{ResourceARN: new("t")},
		output: &sns.ListTagsForResourceOutput{Tags: []sns.Tag{{Key: new("k"), Value: new("v")}}},
		result: "<ListTagsForResourceResult><Tags><member><Key>k</Key><Value>v</Value></member></Tags></ListTagsForResourceResult>",
	},
	{
		op:   sns.Subscribe,
		form: "TopicArn=t&Protocol=sqs&Endpoint=q&ReturnSubscriptionArn=true&Attributes.entry.1.key=k&Attributes.entry.1.value=v",
		input: &sns.SubscribeInput{
			TopicARN:              new("t"),
			Protocol:              new("sqs"),
			Endpoint:              new("q"),
			ReturnSubscriptionARN: new(true),
			Attributes:            map[string]string{"k": "v"},
		},
		output: &sns.SubscribeOutput{SubscriptionARN: new("s")},
		result: "<SubscribeResult><SubscriptionArn>s</SubscriptionArn></SubscribeResult>",
	},
	{
		op:     sns.ConfirmSubscription,
		form:   "TopicArn=t&Token=ab&AuthenticateOnUnsubscribe=maybe",
		input:  &sns.ConfirmSubscriptionInput{TopicARN: new("t"), Token: new("ab"), AuthenticateOnUnsubscribe: new("maybe")},
		output: &sns.ConfirmSubscriptionOutput{SubscriptionARN: new("s")},
		result: "<ConfirmSubscriptionResult><SubscriptionArn>s</SubscriptionArn></ConfirmSubscriptionResult>",
	},
	{op: sns.Unsubscribe, form: "SubscriptionArn=s", input: &sns.UnsubscribeInput{SubscriptionARN: new("s")}},
	{
		op:    sns.ListSubscriptions,
		form:  "NextToken=a",
		input: &sns.ListSubscriptionsInput{NextToken: new("a")},
		output: &sns.ListSubscriptionsOutput{
			NextToken: new("b"),
			Subscriptions: []sns.Subscription{
				{SubscriptionARN: new("s"), Owner: new("o"), Protocol: new("sqs"), Endpoint: new("q"), TopicARN: new("t")},
			},
		},
		result: "<ListSubscriptionsResult><Subscriptions><member><SubscriptionArn>s</SubscriptionArn><Owner>o</Owner><Protocol>sqs</Protocol>" +
			"<Endpoint>q</Endpoint><TopicArn>t</TopicArn></member></Subscriptions><NextToken>b</NextToken></ListSubscriptionsResult>",
	},
	{
		op:     sns.ListSubscriptionsByTopic,
		form:   "TopicArn=t&NextToken=a",
		input:  &sns.ListSubscriptionsByTopicInput{TopicARN: new("t"), NextToken: new("a")},
		output: &sns.ListSubscriptionsByTopicOutput{Subscriptions: []sns.Subscription{}, NextToken: new("b")},
		result: "<ListSubscriptionsByTopicResult><Subscriptions/><NextToken>b</NextToken></ListSubscriptionsByTopicResult>",
	},
	{
		op:    sns.GetSubscriptionAttributes,
		form:  "SubscriptionArn=s",
		input: &sns.GetSubscriptionAttributesInput{SubscriptionARN: new("s")},
		output: &sns.GetSubscriptionAttributesOutput{Attributes: []sns.Attribute{
			{Key: new("Owner"), Value: new("o")},
			{Key: new("Endpoint"), Value: new("q")},
		}},
		result: "<GetSubscriptionAttributesResult><Attributes><entry><key>Owner</key><value>o</value></entry>" +
			"<entry><key>Endpoint</key><value>q</value></entry></Attributes></GetSubscriptionAttributesResult>",
	},
	{
		op:    sns.SetSubscriptionAttributes,
		form:  "SubscriptionArn=s&AttributeName=RedrivePolicy",
		input: &sns.SetSubscriptionAttributesInput{SubscriptionARN: new("s"), AttributeName: new("RedrivePolicy")},
	},
	{
		op:    sns.SetSubscriptionAttributes,
		form:  "AttributeValue=",
		input: &sns.SetSubscriptionAttributesInput{AttributeValue: new("")},
	},
	{
		op: sns.Publish,
		form: "TopicArn=t&TargetArn=a&PhoneNumber=%2B1&Message=m&Subject=s&MessageStructure=json&MessageDeduplicationId=d&MessageGroupId=g" +
			"&MessageAttributes.entry.1.Name=a&MessageAttributes.entry.1.Value.DataType=String&MessageAttributes.entry.1.Value.StringValue=v" +
			"&MessageAttributes.entry.2.Name=b&MessageAttributes.entry.2.Value.BinaryValue=AQ%3D%3D",
		input: &sns.PublishInput{
			TopicARN:               new("t"),
			TargetARN:              new("a"),
			PhoneNumber:            new("+1"),
			Message:                new("m"),
			Subject:                new("s"),
			MessageStructure:       new("json"),
			MessageDeduplicationID: new("d"),
			MessageGroupID:         new("g"),
			MessageAttributes: map[string]protocol.MessageAttributeValue{
				"a": {DataType: new("String"), StringValue: new("v")},
				"b": {BinaryValue: []byte{1}},
			},
		},
		output: &sns.PublishOutput{MessageID: new("i"), SequenceNumber: new("1")},
		result: "<PublishResult><MessageId>i</MessageId><SequenceNumber>1</SequenceNumber></PublishResult>",
	},
	{
		op:     sns.Publish,
		form:   "TopicArn=&Message=&Subject=",
		input:  &sns.PublishInput{TopicARN: new(""), Message: new(""), Subject: new("")},
		output: &sns.PublishOutput{MessageID: new("i")},
		result: "<PublishResult><MessageId>i</MessageId></PublishResult>",
	},
	{
		op: sns.PublishBatch,
		form: "TopicArn=t&PublishBatchRequestEntries.member.1.Id=a&PublishBatchRequestEntries.member.1.Message=m" +
			"&PublishBatchRequestEntries.member.1.Subject=s&PublishBatchRequestEntries.member.1.MessageStructure=json" +
			"&PublishBatchRequestEntries.member.1.MessageDeduplicationId=d&PublishBatchRequestEntries.member.1.MessageGroupId=g" +
			"&PublishBatchRequestEntries.member.2.MessageAttributes.entry.1.Name=n" +
			"&PublishBatchRequestEntries.member.2.MessageAttributes.entry.1.Value.DataType=Number",
		input: &sns.PublishBatchInput{
			TopicARN: new("t"),
			Entries: []sns.PublishBatchRequestEntry{
				{
					ID:                     new("a"),
					Message:                new("m"),
					Subject:                new("s"),
					MessageStructure:       new("json"),
					MessageDeduplicationID: new("d"),
					MessageGroupID:         new("g"),
				},
				{MessageAttributes: map[string]protocol.MessageAttributeValue{"n": {DataType: new("Number")}}},
			},
		},
		output: &sns.PublishBatchOutput{
			Successful: []sns.PublishBatchResultEntry{{ID: new("a"), MessageID: new("i"), SequenceNumber: new("1")}},
			Failed:     []sns.BatchResultErrorEntry{{ID: new("b"), Code: new("c"), Message: new("m"), SenderFault: new(true)}},
		},
		result: "<PublishBatchResult><Failed><member><Id>b</Id><Code>c</Code><Message>m</Message><SenderFault>true</SenderFault></member></Failed>" +
			"<Successful><member><Id>a</Id><MessageId>i</MessageId><SequenceNumber>1</SequenceNumber></member></Successful></PublishBatchResult>",
	},
	{
		op:     sns.PublishBatch,
		input:  &sns.PublishBatchInput{},
		output: &sns.PublishBatchOutput{Failed: []sns.BatchResultErrorEntry{}, Successful: []sns.PublishBatchResultEntry{{ID: new("a")}}},
		result: "<PublishBatchResult><Failed/><Successful><member><Id>a</Id></member></Successful></PublishBatchResult>",
	},
	{
		op:     sns.PublishBatch,
		form:   "PublishBatchRequestEntries=",
		input:  &sns.PublishBatchInput{Entries: []sns.PublishBatchRequestEntry{}},
		result: "<PublishBatchResult/>",
	},
}

func TestActions(t *testing.T) {
	t.Parallel()
	var tested []protocol.Operation
	for _, tc := range actions {
		tested = append(tested, tc.op)
		name := string(tc.op)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			form := "Action=" + name + "&Version=2010-03-31&" + tc.form
			for _, r := range []*protocol.Request{post(form), {Method: "GET", RawQuery: form}, {Method: "POST", RawQuery: form}} {
				call, err := sns.Service.Detect(r).Decode(r)
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(protocol.Call{Operation: tc.op, Input: tc.input}, call); diff != "" {
					t.Errorf("Decode of %s (-want +got):\n%s", r.Method, diff)
				}
			}

			want := "<" + name + "Response" + xmlns + ">" + tc.result +
				"<ResponseMetadata><RequestId>r</RequestId></ResponseMetadata></" + name + "Response>"
			wantResponse(t, codec.EncodeOutput(tc.op, tc.output, "r"), 200, want)
		})
	}

	slices.Sort(tested)
	if diff := cmp.Diff(sns.Service.OperationNames(), slices.Compact(tested)); diff != "" {
		t.Errorf("actions (-defined +tested):\n%s", diff)
	}
}

func TestErrors(t *testing.T) {
	t.Parallel()
	_, unknownAction := codec.Decode(post("Action=SendMessage"))
	for _, tc := range []struct {
		err     *protocol.Error
		status  int
		code    string
		message string
	}{
		{unknownAction, 400, "InvalidAction", "Could not find operation SendMessage for version 2010-03-31"},
		{sns.Invalid("TopicArn"), 400, "InvalidParameter", "Invalid parameter: TopicArn"},
		{
			sns.Missing("message"), 400, "ValidationError",
			"1 validation error detected: Value null at 'message' failed to satisfy constraint: Member must not be null",
		},
		{sns.TopicNotFound.New(""), 404, "NotFound", "Topic does not exist"},
		{sns.SubscriptionNotFound.New(""), 404, "NotFound", "Subscription does not exist"},
		{sns.ResourceNotFound.New(""), 404, "ResourceNotFound", "Resource does not exist"},
		{sns.FilterPolicyLimitExceeded.New(""), 403, "FilterPolicyLimitExceeded", "Could not complete request: filter policy quota exceeded"},
		{sns.TagLimitExceeded.New(""), 400, "TagLimitExceeded", "Could not complete request: tag quota of per resource exceeded"},
		{sns.TooManyEntriesInBatchRequest.New(""), 400, "TooManyEntriesInBatchRequest", "The batch request contains more entries than permissible."},
		{sns.BatchEntryIDsNotDistinct.New(""), 400, "BatchEntryIdsNotDistinct", "Two or more batch entries in the request have the same Id."},
		{sns.BatchRequestTooLong.New(""), 400, "BatchRequestTooLong", "The length of all the messages put together is more than the limit."},
		{sns.EmptyBatchRequest.New("x"), 400, "EmptyBatchRequest", "x"},
		{sns.InvalidBatchEntryID.New("x"), 400, "InvalidBatchEntryId", "x"},
		{sns.ParameterValueInvalid.New("x"), 400, "ParameterValueInvalid", "x"},
		{sns.TopicLimitExceeded.New("x"), 403, "TopicLimitExceeded", "x"},
		{sns.SubscriptionLimitExceeded.New("x"), 403, "SubscriptionLimitExceeded", "x"},
		{sns.InternalError.New("x"), 500, "InternalError", "x"},
		{protocol.MissingAuthenticationToken.New("x"), 403, "MissingAuthenticationToken", "x"},
		{protocol.UnrecognizedClient.New("x"), 403, "InvalidClientTokenId", "x"},
		{protocol.InvalidSignature.New("x"), 403, "SignatureDoesNotMatch", "x"},
	} {
		fault := "Sender"
		if tc.status == 500 {
			fault = "Receiver"
		}
		want := "<ErrorResponse" + xmlns + "><Error><Type>" + fault + "</Type><Code>" + tc.code + "</Code><Message>" + tc.message +
			"</Message></Error><RequestId>r</RequestId></ErrorResponse>"
		wantResponse(t, codec.EncodeError(tc.err, "r"), tc.status, want)
		if !slices.Contains(sns.Service.Kinds(), tc.err.Kind) {
			t.Errorf("the service does not list %s", tc.code)
		}
	}
}

func wantResponse(t *testing.T, got protocol.Response, status int, body string) {
	t.Helper()
	if got.Status != status || got.ContentType != "text/xml" || string(got.Body) != body {
		t.Errorf("response:\n got %d %s %s\nwant %d text/xml %s", got.Status, got.ContentType, got.Body, status, body)
	}
}

func FuzzDecode(f *testing.F) {
	for _, tc := range actions {
		f.Add("Action=" + string(tc.op) + "&" + tc.form)
	}

	f.Fuzz(func(t *testing.T, form string) {
		call, err := codec.Decode(post(form))
		if (err == nil) == (call.Input == nil) {
			t.Fatalf("Decode() = %v, %v; want either an input or an error", call.Input, err)
		}
		if err != nil && err.Kind.Fault != protocol.Sender {
			t.Errorf("Decode() = %v, want the sender's fault", err)
		}
	})
}
