package protocol_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/protocol"
	"queues/protocol/sqs"
)

func TestDetect(t *testing.T) {
	t.Parallel()
	const (
		form    = "application/x-www-form-urlencoded"
		amzJSON = "application/x-amz-json-1.0"
	)
	for name, tc := range map[string]struct {
		request protocol.Request
		want    protocol.Codec
	}{
		"JSON":                   {protocol.Request{Method: "POST", ContentType: amzJSON, Target: "AmazonSQS.SendMessage"}, jsonCodec},
		"JSON11":                 {protocol.Request{Method: "POST", ContentType: "application/x-amz-json-1.1", Target: "AmazonSQS.SendMessage"}, jsonCodec},
		"JSONWithCharset":        {protocol.Request{Method: "POST", ContentType: "Application/X-Amz-Json-1.0 ; charset=utf-8", Target: "AmazonSQS.SendMessage"}, jsonCodec},
		"JSONOnQueuePath":        {protocol.Request{Method: "POST", Path: "/1/q", ContentType: amzJSON, Target: "AmazonSQS.SendMessage"}, jsonCodec},
		"JSONWithoutTarget":      {protocol.Request{Method: "POST", ContentType: amzJSON}, jsonCodec},
		"PlainJSON":              {protocol.Request{Method: "POST", ContentType: "application/json", Target: "AmazonSQS.SendMessage"}, queryCodec},
		"JSONAcceptsJSON":        {protocol.Request{Method: "POST", ContentType: amzJSON, Target: "AmazonSQS.SendMessage", Accept: "application/json"}, jsonCodec},
		"Form":                   {protocol.Request{Method: "POST", ContentType: form}, queryCodec},
		"FormWithCharset":        {protocol.Request{Method: "POST", ContentType: form + "; charset=utf-8"}, queryCodec},
		"FormWithTarget":         {protocol.Request{Method: "POST", ContentType: form, Target: "AmazonSQSv20121105.SendMessage"}, queryCodec},
		"FormWithJSONTarget":     {protocol.Request{Method: "POST", ContentType: form, Target: "AmazonSQS.SendMessage"}, queryCodec},
		"Get":                    {protocol.Request{Method: "GET", RawQuery: "Action=ListQueues"}, queryCodec},
		"GetSayingJSON":          {protocol.Request{Method: "GET", ContentType: amzJSON, RawQuery: "Action=ListQueues"}, queryCodec},
		"NoContentTypeTarget":    {protocol.Request{Method: "POST", Target: "AmazonSQS.SendMessage"}, jsonCodec},
		"NoContentType":          {protocol.Request{Method: "POST"}, queryCodec},
		"OtherContentType":       {protocol.Request{Method: "POST", ContentType: "text/plain"}, queryCodec},
		"FormAcceptsJSON":        {protocol.Request{Method: "POST", ContentType: form, Accept: "application/json"}, queryJSONCodec},
		"GetAcceptsJSON":         {protocol.Request{Method: "GET", Accept: "Application/JSON; charset=utf-8, */*"}, queryJSONCodec},
		"AcceptsAnything":        {protocol.Request{Method: "GET", Accept: "*/*"}, queryCodec},
		"AcceptsXMLBeforeJSON":   {protocol.Request{Method: "GET", Accept: "text/xml, application/json"}, queryCodec},
		"AcceptsSomethingLikeIt": {protocol.Request{Method: "GET", Accept: "application/json-seq"}, queryCodec},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := sqs.Service.Detect(&tc.request); got != tc.want {
				t.Errorf("Detect() = format %d, want %d", got.Format, tc.want.Format)
			}
		})
	}
}

func TestDispatchErrors(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		request *protocol.Request
		want    *protocol.Error
		op      protocol.Operation
	}{
		"JSONUnknownAction":     {jsonRequest("FooBar", "{}"), protocol.UnknownOperation.New("The action FooBar is not valid for this endpoint."), ""},
		"JSONActionInOtherCase": {jsonRequest("sendMessage", "{}"), protocol.UnknownOperation.New("The action sendMessage is not valid for this endpoint."), ""},
		"JSONEmptyAction":       {jsonRequest("", "{}"), protocol.UnknownOperation.New("The action  is not valid for this endpoint."), ""},
		"JSONOtherService": {
			&protocol.Request{Method: "POST", ContentType: "application/x-amz-json-1.0", Target: "DynamoDB_20120810.ListTables"},
			protocol.UnknownOperation.New("The action DynamoDB_20120810.ListTables is not valid for this endpoint."), "",
		},
		"JSONNoTarget": {
			&protocol.Request{Method: "POST", ContentType: "application/x-amz-json-1.0", Body: []byte("{}")},
			protocol.MissingTarget.New(""), "",
		},
		"PlainJSONIsNotAForm": {
			&protocol.Request{Method: "POST", ContentType: "application/json", Body: []byte(`{"MessageBody":"&Action=ListQueues&"}`)},
			protocol.MissingAction.New(""), "",
		},
		"JSONByPut": {
			&protocol.Request{Method: "PUT", ContentType: "application/x-amz-json-1.0", Target: "AmazonSQS.ListQueues"},
			protocol.UnknownOperation.New("The action ListQueues must be sent by POST."), sqs.ListQueues,
		},
		"QueryUnknownAction":     {formRequest("Action=FooBar"), protocol.UnknownOperation.New("The action FooBar is not valid for this endpoint."), ""},
		"QueryLongAction":        {formRequest("Action=" + strings.Repeat("é", 500)), protocol.UnknownOperation.New("The action " + strings.Repeat("é", 128) + "... is not valid for this endpoint."), ""},
		"QueryNoAction":          {&protocol.Request{Method: "GET", Path: "/1/q"}, protocol.MissingAction.New(""), ""},
		"QueryEmptyAction":       {&protocol.Request{Method: "GET", Path: "/1/q", RawQuery: "Action="}, protocol.MissingAction.New(""), ""},
		"QueryFormWithoutAction": {formRequest("MessageBody=x"), protocol.MissingAction.New(""), ""},
		"QueryByDelete":          {&protocol.Request{Method: "DELETE", Path: "/1/q", RawQuery: "Action=DeleteQueue"}, protocol.MissingAction.New(""), ""},
		"CreateOnQueuePath": {
			&protocol.Request{Method: "GET", Path: "/1/q", RawQuery: "Action=CreateQueue&QueueName=x"},
			protocol.UnknownOperation.New("The action CreateQueue is not valid for this endpoint."), sqs.CreateQueue,
		},
		"ListOnQueuePath": {
			&protocol.Request{Method: "GET", Path: "/1/q", RawQuery: "Action=ListQueues"},
			protocol.UnknownOperation.New("The action ListQueues is not valid for this endpoint."), sqs.ListQueues,
		},
		"ListOnRoot":        {&protocol.Request{Method: "GET", Path: "/", RawQuery: "Action=ListQueues"}, nil, sqs.ListQueues},
		"ListOnEmptyPath":   {&protocol.Request{Method: "GET", RawQuery: "Action=ListQueues"}, nil, sqs.ListQueues},
		"ListOnSlashes":     {&protocol.Request{Method: "GET", Path: "//", RawQuery: "Action=ListQueues"}, nil, sqs.ListQueues},
		"GetUrlOnQueuePath": {&protocol.Request{Method: "GET", Path: "/1/q", RawQuery: "Action=GetQueueUrl&QueueName=x"}, nil, sqs.GetQueueURL},
		"JSONListOnPath":    {&protocol.Request{Method: "POST", Path: "/1/q", ContentType: "application/x-amz-json-1.0", Target: "AmazonSQS.ListQueues"}, nil, sqs.ListQueues},
		"QueryErrorKnowsOp": {formRequest("Action=SendMessage&DelaySeconds=x"), protocol.InvalidParameterValue.New("Value x for parameter DelaySeconds is invalid. Reason: Must be an integer of 32 bits."), sqs.SendMessage},
		"PerlTargetWithForm": {&protocol.Request{
			Method:      "POST",
			Path:        "/1/q",
			ContentType: "application/x-www-form-urlencoded",
			Target:      "AmazonSQSv20121105.SendMessage",
			Body:        []byte("Action=SendMessage&MessageBody=x"),
		}, nil, sqs.SendMessage},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			call, err := sqs.Decode(sqs.Service.Detect(tc.request), tc.request, false)
			if diff := cmp.Diff(tc.want, err); diff != "" {
				t.Errorf("the error of Decode (-want +got):\n%s", diff)
			}
			if call.Operation != tc.op {
				t.Errorf("operation %q, want %q", call.Operation, tc.op)
			}
			if (call.Input == nil) != (err != nil) {
				t.Errorf("Decode() = %v, %v; want either an input or an error", call.Input, err)
			}
		})
	}
}

// TestQueueURLFromPath checks, in both protocols, where the queue of a request
// comes from.
func TestQueueURLFromPath(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		path  string
		given *string
		want  *string
	}{
		"FromPath":          {"/1/q", nil, new("/1/q")},
		"EmptyParameter":    {"/1/q", new(""), new("/1/q")},
		"ParameterWins":     {"/1/q", new("http://x/1/other"), new("http://x/1/other")},
		"BareName":          {"/", new("q"), new("q")},
		"NoneOnRoot":        {"/", nil, nil},
		"NoneOnEmptyPath":   {"", nil, nil},
		"NoneOnSlashes":     {"//", nil, nil},
		"EmptyOnRoot":       {"/", new(""), new("")},
		"URLAsPath":         {"/http://localhost/1/q", nil, new("/http://localhost/1/q")},
		"PathOfOneSegment":  {"/q", nil, new("/q")},
		"TrailingSlashKept": {"/1/q/", nil, new("/1/q/")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			jsonBody := `{}`
			form := "Action=DeleteQueue"
			if tc.given != nil {
				jsonBody = `{"QueueUrl":"` + *tc.given + `"}`
				form = form + "&QueueUrl=" + *tc.given
			}
			byJSON := jsonRequest("DeleteQueue", jsonBody)
			byForm := formRequest(form)
			byJSON.Path = tc.path
			byForm.Path = tc.path

			for _, r := range []*protocol.Request{byJSON, byForm} {
				codec := sqs.Service.Detect(r)
				call, err := sqs.Decode(codec, r, false)
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(&sqs.DeleteQueueInput{QueueURL: tc.want}, call.Input); diff != "" {
					t.Errorf("%s (-want +got):\n%s", codec.Name(), diff)
				}
			}
		})
	}
}

func TestOperations(t *testing.T) {
	t.Parallel()
	ops := sqs.Service.OperationNames()
	if len(ops) != 23 || !slices.IsSorted(ops) {
		t.Errorf("OperationNames() has %d names, sorted: %v; want 23, sorted", len(ops), slices.IsSorted(ops))
	}

	withoutOutput := []protocol.Operation{}
	for _, op := range ops {
		if sqs.Service.NewInput(op) == nil {
			t.Errorf("NewInput(%s) = nil, want an input", op)
		}
		if sqs.Service.OutputType(op) == nil {
			withoutOutput = append(withoutOutput, op)
		}
	}
	want := []protocol.Operation{
		sqs.AddPermission, sqs.ChangeMessageVisibility, sqs.DeleteMessage, sqs.DeleteQueue, sqs.PurgeQueue,
		sqs.RemovePermission, sqs.SetQueueAttributes, sqs.TagQueue, sqs.UntagQueue,
	}
	if diff := cmp.Diff(want, withoutOutput); diff != "" {
		t.Errorf("without output (-want +got):\n%s", diff)
	}

	for _, name := range []protocol.Operation{"", "sendmessage", "FooBar"} {
		if sqs.Service.NewInput(name) != nil {
			t.Errorf("NewInput(%q) returned an input, want nil", name)
		}
	}
}

// TestKindsIsComplete counts the declarations, since a kind that Kinds leaves
// out would miss every test that walks it.
func TestKindsIsComplete(t *testing.T) {
	t.Parallel()
	declared := 0
	for _, path := range []string{"common_errors.go", "sqs/errors.go"} {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		declared += strings.Count(string(source), "QueryCode:")
	}

	seen := map[*protocol.Kind]bool{}
	shapes := map[string]bool{}
	for _, k := range sqs.Service.Kinds() {
		seen[k] = true
		shapes[k.Shape] = true
		if k.Message == "" || k.QueryCode == "" || (k.Status >= 500) != (k.Fault == protocol.Receiver) {
			t.Errorf("the kind %s = %+v, want a message, a Query code and a fault that matches its status", k.Shape, *k)
		}
	}
	if len(seen) != declared || len(shapes) != declared {
		t.Errorf("Kinds() has %d kinds with %d shapes, want the %d declared", len(seen), len(shapes), declared)
	}
}

func TestNamesForLogs(t *testing.T) {
	t.Parallel()
	for want, codec := range map[string]protocol.Codec{"json": jsonCodec, "query": queryCodec} {
		if got := codec.Name(); got != want {
			t.Errorf("Name() = %q, want %q", got, want)
		}
	}
	if got := queryJSONCodec.Name(); got != "query" {
		t.Errorf("Name() of Query with JSON responses = %q, want \"query\"", got)
	}

	for want, err := range map[string]error{
		"OverLimit: too much": sqs.OverLimit.New("too much"),
		"QueueDoesNotExist: The specified queue does not exist.": sqs.QueueDoesNotExist.New(""),
	} {
		if got := err.Error(); got != want {
			t.Errorf("Error() = %q, want %q", got, want)
		}
	}
}
