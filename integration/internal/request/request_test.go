package request

import (
	"net/url"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestEncode(t *testing.T) {
	t.Parallel()
	in := Args{
		"QueueUrl":       "u",
		"Nothing":        nil,
		"AttributeNames": List{"All", 1},
		"TagKeys":        []string{"x"},
		"Tags":           map[string]string{"k": "v"},
		"Attributes":     map[string]string{"a": "1", "b": "2"},
		"Entries":        []Args{{"Id": "0", "MessageAttributes": map[string]Args{"n": {"DataType": "String", "StringValue": "s"}}}},
	}
	want := url.Values{
		"Action":                            {"SendMessageBatch"},
		"Version":                           {"2012-11-05"},
		"QueueUrl":                          {"u"},
		"AttributeName.1":                   {"All"},
		"AttributeName.2":                   {"1"},
		"TagKey.1":                          {"x"},
		"Tag.1.Key":                         {"k"},
		"Tag.1.Value":                       {"v"},
		"Attribute.1.Name":                  {"a"},
		"Attribute.1.Value":                 {"1"},
		"Attribute.2.Name":                  {"b"},
		"Attribute.2.Value":                 {"2"},
		"SendMessageBatchRequestEntry.1.Id": {"0"},
		"SendMessageBatchRequestEntry.1.MessageAttribute.1.Name":              {"n"},
		"SendMessageBatchRequestEntry.1.MessageAttribute.1.Value.DataType":    {"String"},
		"SendMessageBatchRequestEntry.1.MessageAttribute.1.Value.StringValue": {"s"},
	}

	body, header, err := Encode("SendMessageBatch", in, true)
	if err != nil || header.Get("Content-Type") != "application/x-www-form-urlencoded" {
		t.Fatalf("Encode(SendMessageBatch) as Query returned headers %v, %v; want the Content-Type of a form", header, err)
	}
	got, err := url.ParseQuery(string(body))
	d := cmp.Diff(want, got)
	if err != nil || d != "" {
		t.Errorf("Query: %v (-want +got):\n%s", err, d)
	}

	body, header, err = Encode("TagQueue", Args{"Tags": map[string]string{"k": "v"}}, false)
	if err != nil || string(body) != `{"Tags":{"k":"v"}}` || header.Get("X-Amz-Target") != "AmazonSQS.TagQueue" {
		t.Errorf("Encode(TagQueue) as JSON = %s, %v, %v; want only the tag k=v and the target AmazonSQS.TagQueue", body, header, err)
	}
}
