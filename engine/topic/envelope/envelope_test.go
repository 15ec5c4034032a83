package envelope_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/topic/envelope"
)

const topicARN = "arn:aws:sns:us-east-1:000000000000:orders"

var (
	subscription = envelope.Subscription{ARN: topicARN + ":s1", BaseURL: "https://q.example"}
	published    = time.Date(2026, time.December, 25, 23, 15, 57, 50_999_999, time.FixedZone("", 3600))
	plain        = envelope.Notification{ID: engine.MessageID{1}, TopicARN: topicARN, Message: "hi", Time: published}
	full         = envelope.Notification{
		ID:       engine.MessageID{1},
		TopicARN: topicARN,
		Subject:  "New order",
		Message:  `{"id":7}`,
		Time:     published,
		Attributes: []engine.Attribute{
			{Name: "kind", Type: "String", Value: []byte("book")},
			{Name: "price", Type: "Number", Value: []byte("3.0")},
		},
	}
	confirmation = envelope.Confirmation{ID: engine.MessageID{1}, TopicARN: topicARN, Token: "ab12", Time: published, To: subscription}
)

// expand fills in the long values of an expected text.
var expand = strings.NewReplacer(
	"$ID", "01000000-0000-0000-0000-000000000000",
	"$TOPIC", topicARN,
	"$TIME", "2026-12-25T22:15:57.050Z",
	"$SIGNATURE", strings.Repeat("A", 342)+"==",
	"$PEM", "SimpleNotificationService-00000000000000000000000000000000.pem",
).Replace

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func unsigned(n envelope.Notification) *envelope.Envelope {
	return must(envelope.Unsigned.Sign(n, envelope.Version1))
}

func TestLayout(t *testing.T) {
	t.Parallel()
	other := envelope.Subscription{ARN: topicARN + ":s2", BaseURL: "http://other:1", CertificateBaseURL: "https://sns.example"}
	for name, tc := range map[string]struct {
		got  string
		want string
	}{
		"Full": {unsigned(full).Body(subscription), `{
  "Type" : "Notification",
  "MessageId" : "$ID",
  "TopicArn" : "$TOPIC",
  "Subject" : "New order",
  "Message" : "{\"id\":7}",
  "Timestamp" : "$TIME",
  "SignatureVersion" : "1",
  "Signature" : "$SIGNATURE",
  "SigningCertURL" : "https://q.example/$PEM",
  "UnsubscribeURL" : "https://q.example/?Action=Unsubscribe&SubscriptionArn=$TOPIC:s1",
  "MessageAttributes" : {
    "kind" : {"Type":"String","Value":"book"},
    "price" : {"Type":"Number","Value":"3.0"}
  }
}`},
		"Plain": {must(envelope.Unsigned.Sign(plain, envelope.Version2)).Body(other), `{
  "Type" : "Notification",
  "MessageId" : "$ID",
  "TopicArn" : "$TOPIC",
  "Message" : "hi",
  "Timestamp" : "$TIME",
  "SignatureVersion" : "2",
  "Signature" : "$SIGNATURE",
  "SigningCertURL" : "https://sns.example/$PEM",
  "UnsubscribeURL" : "http://other:1/?Action=Unsubscribe&SubscriptionArn=$TOPIC:s2"
}`},
		"FIFO": {envelope.FIFO(full, "10000000000000003000").Body(subscription), `{
  "Type" : "Notification",
  "MessageId" : "$ID",
  "SequenceNumber" : "10000000000000003000",
  "TopicArn" : "$TOPIC",
  "Subject" : "New order",
  "Message" : "{\"id\":7}",
  "Timestamp" : "$TIME",
  "UnsubscribeURL" : "https://q.example/?Action=Unsubscribe&SubscriptionArn=$TOPIC:s1",
  "MessageAttributes" : {
    "kind" : {"Type":"String","Value":"book"},
    "price" : {"Type":"Number","Value":"3.0"}
  }
}`},
		"SubscriptionConfirmation": {must(envelope.Unsigned.SubscriptionConfirmation(confirmation, envelope.Version1)), `{
  "Type" : "SubscriptionConfirmation",
  "MessageId" : "$ID",
  "Token" : "ab12",
  "TopicArn" : "$TOPIC",
  "Message" : "You have chosen to subscribe to the topic $TOPIC.\nTo confirm the subscription, visit the SubscribeURL included in this message.",
  "SubscribeURL" : "https://q.example/?Action=ConfirmSubscription&TopicArn=$TOPIC&Token=ab12",
  "Timestamp" : "$TIME",
  "SignatureVersion" : "1",
  "Signature" : "$SIGNATURE",
  "SigningCertURL" : "https://q.example/$PEM"
}`},
		"UnsubscribeConfirmation": {must(envelope.Unsigned.UnsubscribeConfirmation(confirmation, envelope.Version1)), `{
  "Type" : "UnsubscribeConfirmation",
  "MessageId" : "$ID",
  "Token" : "ab12",
  "TopicArn" : "$TOPIC",
  "Message" : "You have chosen to deactivate subscription $TOPIC:s1.\nTo cancel this operation and restore the subscription, visit the SubscribeURL included in this message.",
  "SubscribeURL" : "https://q.example/?Action=ConfirmSubscription&TopicArn=$TOPIC&Token=ab12",
  "Timestamp" : "$TIME",
  "SignatureVersion" : "1",
  "Signature" : "$SIGNATURE",
  "SigningCertURL" : "https://q.example/$PEM"
}`},
		"LambdaEvent": {
			lambdaEvent(unsigned(plain), subscription),
			`{"Records":[{"EventSource":"aws:sns","EventVersion":"1.0","EventSubscriptionArn":"$TOPIC:s1",` +
				`"Sns":{"Type":"Notification","MessageId":"$ID","TopicArn":"$TOPIC","Message":"hi","Timestamp":"$TIME",` +
				`"SignatureVersion":"1","Signature":"$SIGNATURE","SigningCertUrl":"https://q.example/$PEM","Subject":null,` +
				`"UnsubscribeUrl":"https://q.example/?Action=Unsubscribe&SubscriptionArn=$TOPIC:s1","MessageAttributes":{}}}]}`,
		},
	} {
		if diff := cmp.Diff(expand(tc.want), tc.got); diff != "" {
			t.Errorf("the body of %s (-want +got):\n%s", name, diff)
		}
	}
}

func TestEscaping(t *testing.T) {
	t.Parallel()
	n := plain
	n.Message = "\"\\\b\f\n\r\t\x00\x1f<>&/é\u2028😀\x7f"
	want := `"Message" : "\"\\\b\f\n\r\t\u0000\u001F` + "<>&/é\u2028😀\x7f\",\n"
	if got := unsigned(n).Body(subscription); !strings.Contains(got, want) {
		t.Errorf("Body = %s, want it to contain %s", got, want)
	}
}

func TestAttributes(t *testing.T) {
	t.Parallel()
	n := plain
	// The buckets are 6, 15, 0 and 6.
	n.Attributes = []engine.Attribute{
		{Name: "price", Type: "Number.java.lang.Long", Value: []byte("007")},
		{Name: "o", Type: "Binary.gif", Value: []byte{0xff, 0}},
		{Name: "p", Type: "String.Array", Value: []byte(`["x"]`)},
		{Name: "kind", Type: "Number", Value: []byte("1e2")},
	}

	e := unsigned(n)
	for got, want := range map[string]string{
		e.Body(subscription): `{
    "p" : {"Type":"String.Array","Value":"[\"x\"]"},
    "price" : {"Type":"Number.java.lang.Long","Value":"007"},
    "kind" : {"Type":"Number","Value":"1e2"},
    "o" : {"Type":"Binary.gif","Value":"/wA="}
  }
}`,
		lambdaEvent(e, subscription): `{"p":{"Type":"String","Value":"[\"x\"]"},"price":{"Type":"String","Value":"007"},` +
			`"kind":{"Type":"String","Value":"1e2"},"o":{"Type":"Binary.gif","Value":"/wA="}}}}]}`,
	} {
		if !strings.HasSuffix(got, want) {
			t.Errorf("the body or event = %s, want it to end in %s", got, want)
		}
	}

	if first := n.Attributes[0]; first.Name != "price" || first.Type != "Number.java.lang.Long" {
		t.Errorf("the caller's attributes are %v, want them unchanged with price first", n.Attributes)
	}
}

// FuzzTexts checks that any text comes out of a JSON parser as it went in.
func FuzzTexts(f *testing.F) {
	f.Add("\",\n  \"Type\" : \"\\\x01é")
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) {
			return
		}
		e := unsigned(envelope.Notification{
			TopicARN:   text,
			Subject:    text,
			Message:    text,
			Attributes: []engine.Attribute{{Name: text, Type: "String." + text, Value: []byte(text)}},
		})
		to := envelope.Subscription{ARN: text, BaseURL: text}

		for _, body := range []string{e.Body(to), record(t, lambdaEvent(e, to))} {
			var got struct {
				TopicARN          string
				Subject           string
				Message           string
				MessageAttributes map[string]struct{ Value string }
			}
			if err := json.Unmarshal([]byte(body), &got); err != nil {
				t.Fatal(err)
			}
			for _, value := range []string{got.TopicARN, got.Subject, got.Message, got.MessageAttributes[text].Value} {
				if value != text {
					t.Errorf("a decoded field = %q, want %q in %s", value, text, body)
				}
			}
		}
	})
}

// record returns the notification inside a function's event.
func record(t *testing.T, event string) string {
	t.Helper()
	var parsed struct {
		Records []struct{ Sns json.RawMessage }
	}
	if err := json.Unmarshal([]byte(event), &parsed); err != nil {
		t.Fatal(err)
	}
	return string(parsed.Records[0].Sns)
}

func BenchmarkEnvelope(b *testing.B) {
	n := full
	n.Message = strings.Repeat(`{"item":"a book","number":12345}`, 32)
	signer := must(envelope.NewSigner(storedKey()))
	e := unsigned(n)
	for name, build := range map[string]func(){
		"Signed":   func() { must(signer.Sign(n, envelope.Version1)) },
		"Unsigned": func() { unsigned(n) },
		"FIFO":     func() { envelope.FIFO(n, "10000000000000003000") },
		"Body":     func() { e.Body(subscription) },
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				build()
			}
		})
	}
}

func lambdaEvent(e *envelope.Envelope, to envelope.Subscription) string {
	return envelope.LambdaEvent(e.Body(to), to.ARN)
}
