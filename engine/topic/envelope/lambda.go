package envelope

import "strings"

// LambdaEvent returns the event that a function gets. Only standard topics have functions.
//
// As on AWS, the event names signature version 1 even if the signature is of version 2.
func (e *Envelope) LambdaEvent(to Subscription) string {
	n := e.notification
	subject := "null"
	if n.Subject != "" {
		subject = `"` + escape(n.Subject) + `"`
	}
	attributes := make([]string, len(n.Attributes))
	for i, a := range inHashOrder(n.Attributes) {
		// A function knows no numbers and no arrays.
		if !isBinary(a) {
			a.Type = "String"
		}
		attributes[i] = `"` + escape(a.Name) + `":` + attributeObject(a)
	}
	return `{"Records":[{"EventSource":"aws:sns","EventVersion":"1.0"` +
		`,"EventSubscriptionArn":"` + escape(to.ARN) +
		`","Sns":{"Type":"Notification","MessageId":"` + n.ID.String() +
		`","TopicArn":"` + escape(n.TopicARN) +
		`","Message":"` + escape(n.Message) +
		`","Timestamp":"` + timestamp(n.Time) +
		`","SignatureVersion":"1","Signature":"` + e.signature +
		`","SigningCertUrl":"` + escape(to.certificateURL(e.certificatePath)) +
		`","Subject":` + subject +
		`,"UnsubscribeUrl":"` + escape(to.unsubscribeURL()) +
		`","MessageAttributes":{` + strings.Join(attributes, ",") + `}}}]}`
}
