package search

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"

	"queues/engine"
)

// inEnvelope wraps a message as SNS does for a subscription without raw delivery.
func inEnvelope(message string) string {
	quoted, _ := json.Marshal(message) // a string always encodes
	return `{"Type":"Notification","TopicArn":"arn:aws:sns:us-east-1:000000000000:orders","Subject":"placed","Message":` + string(quoted) +
		`,"MessageAttributes":{"tenant":{"Type":"String","Value":"acme"},"blob":{"Type":"Binary","Value":"YWNtZQ=="}}}`
}

func TestWhereMatchesAnEnvelopeOrItsPayload(t *testing.T) {
	t.Parallel()
	const order = `{"customer":"c7","Subject":"shoes","items":[{"sku":"a"}]}`
	for _, test := range []struct {
		name  string
		body  string
		where string
		want  bool
	}{
		{name: "RawCopy", body: order, where: "customer=c7", want: true},
		{name: "Payload", body: inEnvelope(order), where: "customer=c7 items.0.sku=a", want: true},
		{name: "OtherValue", body: inEnvelope(order), where: "customer=c70"},
		{name: "PathThroughMessage", body: inEnvelope(order), where: "Message.customer=c7", want: true},
		{name: "PathThroughMessageOfRawCopy", body: order, where: "Message.customer=c7"},
		{name: "SharedPathWithValueOfEnvelope", body: inEnvelope(order), where: "Subject=placed", want: true},
		{name: "SharedPathWithValueOfPayload", body: inEnvelope(order), where: "Subject=shoes", want: true},
		{name: "OnePathInEach", body: inEnvelope(order), where: "Type=Notification customer=c7", want: true},
		{name: "EncodedPayload", body: inEnvelope(base64.StdEncoding.EncodeToString([]byte(order))), where: "customer=c7", want: true},
		{name: "RepublishedEnvelope", body: inEnvelope(inEnvelope(order)), where: "customer=c7", want: true},
		{name: "TextPayload", body: inEnvelope("c7"), where: "customer=c7"},
		{name: "MessageFieldWithoutTopic", body: `{"Message":` + order + `}`, where: "customer=c7"},
		{name: "NestedTopicArn", body: `{"meta":{"TopicArn":"t"},"Message":` + order + `}`, where: "customer=c7"},
		{name: "EnvelopeAttribute", body: inEnvelope(order), where: "attribute:tenant=acme customer=c7", want: true},
		{name: "OtherAttributeValue", body: inEnvelope(order), where: "attribute:tenant=other"},
		{name: "MissingAttribute", body: inEnvelope(order), where: "attribute:region="},
		{name: "BinaryAttribute", body: inEnvelope(order), where: "attribute:blob=YWNtZQ=="},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			f := Filter{Where: map[string][]string{}}
			for condition := range strings.FieldsSeq(test.where) {
				path, value, _ := strings.Cut(condition, "=")
				f.AddCondition(path, value)
			}

			if got := f.Matcher()(&engine.Peeked{Message: engine.Message{Body: test.body}}); got != test.want {
				t.Errorf("the matcher of %s on %s = %t, want %t", test.where, test.body, got, test.want)
			}
		})
	}
}
