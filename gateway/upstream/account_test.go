package upstream

import (
	"encoding/json"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/compat/attached"
	"queues/engine/upstream"
	"queues/gateway"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

func newAccount(t *testing.T) (*remote, *accountClient) {
	r := newOrders(t)
	t.Setenv("AWS_ENDPOINT_URL_SQS", "http://127.0.0.1:1")
	t.Setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:1")
	c, err := connectAccount(upstream.AccountAddress{Region: "eu-west-1"}, func(string) (http.RoundTripper, error) { return r, nil }, &Profiles{})
	r.must(err)
	return r, c
}

// fill sets every member of an input or an output.
func fill(v reflect.Value, text string) {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		fill(v.Elem(), text)
	case reflect.Struct:
		for field, value := range v.Fields() {
			fill(value, field.Name+" <é&>")
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), text)
	case reflect.Map:
		value := reflect.New(v.Type().Elem()).Elem()
		fill(value, text)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.ValueOf("key"), value)
	case reflect.String:
		v.SetString(text)
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(200).Convert(v.Type()))
	}
}

func TestForwardingPreservesEveryMember(t *testing.T) {
	r, c := newAccount(t)
	notInSNS := cmp.Options{
		cmpopts.IgnoreFields(sns.UnsubscribeInput{}, "Token"),
		cmpopts.IgnoreFields(protocol.MessageAttributeValue{}, "StringListValues", "BinaryListValues"),
	}

	for service, format := range map[*protocol.Service]protocol.Format{sqs.Service: protocol.JSON, sns.Service: protocol.Query} {
		codec := protocol.Codec{Service: service, Format: format}
		for op := range c.operations[service] {
			call := protocol.Call{Operation: op, Input: service.NewInput(op)}
			if op == sns.GetDataProtectionPolicy {
				continue // only the server calls it, so there is no client's request to preserve
			}
			fill(reflect.ValueOf(call.Input), "")
			respondWith := func(output any) any {
				r.respondWith(http.StatusOK, string(codec.EncodeOutput(op, output, "id").Body))
				got, err := c.Do(t.Context(), service, call, "Root=1")
				r.must(err)
				return got
			}

			if want := respondWith(nil); want != nil {
				fill(reflect.ValueOf(want), "")
				if diff := cmp.Diff(want, respondWith(want)); diff != "" {
					t.Errorf("%s: the output differs (-want +got):\n%s", op, diff)
				}
			}

			sent := r.requests[len(r.requests)-1]
			got, err := codec.Decode(&protocol.Request{Method: sent.Method, Target: sent.Header.Get("X-Amz-Target"), Body: []byte(sent.body)})
			if diff := cmp.Diff(call, got, notInSNS); diff != "" || err != nil {
				t.Errorf("%s: the input differs (-want +got): %v\n%s", op, err, diff)
			}
			route := sent.URL.Host + " " + sent.Header.Get("X-Amzn-Trace-Id") + " " + sent.Header.Get(gateway.DownstreamHeader)
			if want := service.Name + ".eu-west-1.amazonaws.com Root=1 true"; route != want {
				t.Errorf("%s: got the host and headers %q, want %q", op, route, want)
			}
		}
	}
}

// An empty value removes a policy, so it must not be dropped.
func TestForwardingPreservesEmptyValues(t *testing.T) {
	r, c := newAccount(t)
	ofQueue := &sqs.SetQueueAttributesInput{QueueURL: new("q"), Attributes: map[string]string{"Policy": ""}}
	ofTopic := &sns.SetTopicAttributesInput{TopicARN: new("t"), AttributeName: new("DisplayName"), AttributeValue: new("")}
	c.Do(t.Context(), sqs.Service, protocol.Call{Operation: sqs.SetQueueAttributes, Input: ofQueue}, "")
	c.Do(t.Context(), sns.Service, protocol.Call{Operation: sns.SetTopicAttributes, Input: ofTopic}, "")

	var got sqs.SetQueueAttributesInput
	r.must(json.Unmarshal([]byte(r.requests[0].body), &got))
	form, _ := url.ParseQuery(r.requests[1].body)
	if len(got.Attributes) != 1 || !form.Has("AttributeValue") {
		t.Errorf("got %s and %s, want the empty values", r.requests[0].body, r.requests[1].body)
	}
}

func TestAccountErrors(t *testing.T) {
	r, c := newAccount(t)
	const denial = "User: secret-role is not authorized to perform: sqs:tagqueue on resource: q"
	for _, test := range []struct {
		service     *protocol.Service
		response    *protocol.Error
		want        string
		isPermanent bool
	}{
		{sqs.Service, sqs.QueueDoesNotExist.New("Gone."), "QueueDoesNotExist: Gone.", true},
		{sqs.Service, sqs.RequestThrottled.New("Slow down."), "RequestThrottled: Slow down.", false},
		{sqs.Service, protocol.InternalFailure.New("Oops."), "InternalFailure: Oops.", false},
		{sqs.Service, protocol.AccessDenied.New(denial), "AWS denied sqs:tagqueue", true},
		{sqs.Service, protocol.ExpiredToken.New("secret-role"), "rejected the server's credentials with ExpiredToken", false},
		{sns.Service, sns.TopicNotFound.New("Gone."), "NotFound: Gone.", true},
		{sns.Service, sns.AuthorizationError.New(denial), "AWS denied", true},
		{sns.Service, (&protocol.Kind{QueryCode: "Throttled", Status: 429}).New("Slow down."), "Throttled: Slow down.", false},
	} {
		codec := protocol.Codec{Service: test.service, Format: protocol.Query}
		call := protocol.Call{Operation: sns.DeleteTopic, Input: &sns.DeleteTopicInput{TopicARN: new("t")}}
		if test.service == sqs.Service {
			codec.Format = protocol.JSON
			call = protocol.Call{Operation: sqs.DeleteQueue, Input: &sqs.DeleteQueueInput{QueueURL: new("q")}}
		}
		response := codec.EncodeError(test.response, "id")
		r.respondWith(response.Status, string(response.Body), "x-amzn-query-error", response.QueryError)
		r.requests = nil

		_, err := c.Do(t.Context(), test.service, call, "")
		if !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "secret") || attached.IsPermanent(err) != test.isPermanent {
			t.Errorf("Do(%s) = %v (permanent: %t), want %q (permanent: %t) without the role", call.Operation, err, attached.IsPermanent(err), test.want, test.isPermanent)
		}
		if len(r.requests) != 1 {
			t.Errorf("%s: got %d requests, want 1", test.want, len(r.requests))
		}
	}
}
