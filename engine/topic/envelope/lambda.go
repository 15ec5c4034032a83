package envelope

import (
	"bytes"
	"encoding/json"
	"strings"

	"queues/engine"
)

// LambdaEvent converts an envelope from [Envelope.Body] to the JSON event for a Lambda function. Only
// standard topics can have Lambda subscriptions.
//
// As on AWS, the event names signature version 1 even if the signature is of version 2.
func LambdaEvent(body, subscriptionARN string) string {
	var n struct {
		MessageID         string
		TopicARN          string
		Subject           string
		Message           string
		Timestamp         string
		Signature         string
		SigningCertURL    string
		UnsubscribeURL    string
		MessageAttributes json.RawMessage
	}
	_ = json.Unmarshal([]byte(body), &n) // Envelope.Body always produces valid JSON

	subject := "null"
	if n.Subject != "" {
		subject = `"` + escape(n.Subject) + `"`
	}

	return `{"Records":[{"EventSource":"aws:sns","EventVersion":"1.0"` +
		`,"EventSubscriptionArn":"` + escape(subscriptionARN) +
		`","Sns":{"Type":"Notification","MessageId":"` + n.MessageID +
		`","TopicArn":"` + escape(n.TopicARN) +
		`","Message":"` + escape(n.Message) +
		`","Timestamp":"` + n.Timestamp +
		`","SignatureVersion":"1","Signature":"` + n.Signature +
		`","SigningCertUrl":"` + escape(n.SigningCertURL) +
		`","Subject":` + subject +
		`,"UnsubscribeUrl":"` + escape(n.UnsubscribeURL) +
		`","MessageAttributes":{` + lambdaAttributes(n.MessageAttributes) + `}}}]}`
}

// lambdaAttributes converts an envelope's MessageAttributes object to the comma-separated members for a
// Lambda event, preserving their order.
func lambdaAttributes(object json.RawMessage) string {
	d := json.NewDecoder(bytes.NewReader(object))
	_, _ = d.Token() // the brace, if there are attributes

	var members []string
	for d.More() {
		// Token cannot fail, because the object is part of an envelope that has already been parsed.
		token, _ := d.Token()
		name, _ := token.(string)
		var a struct {
			Type  string
			Value string
		}
		if d.Decode(&a) != nil {
			break
		}

		// Lambda events report Number and String.Array attributes as String.
		if !isBinary(engine.Attribute{Type: a.Type}) {
			a.Type = "String"
		}
		members = append(members, `"`+escape(name)+`":`+typedValue(a.Type, a.Value))
	}
	return strings.Join(members, ",")
}
