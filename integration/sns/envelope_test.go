package sns_test

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

const timestampPattern = `\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z`

// wantNotification compares an envelope with want, apart from its type, time, signature and links. The type must
// be Notification, and the link must remove the subscription.
func wantNotification(t *testing.T, e *Env, got envelope, subscription string, want envelope) {
	t.Helper()
	if !e.Remote() { // a wrong link should fail only the cases about the layout
		WantMatch(t, "UnsubscribeURL", got.UnsubscribeURL, `.+/\?Action=Unsubscribe&SubscriptionArn=`+regexp.QuoteMeta(subscription))
	}

	want.Type, want.Timestamp, want.UnsubscribeURL = "Notification", got.Timestamp, got.UnsubscribeURL
	want.SignatureVersion, want.Signature, want.SigningCertURL = got.SignatureVersion, got.Signature, got.SigningCertURL
	WantEqual(t, "the envelope", got, want)
}

// envelopeLayout joins an envelope's members as AWS does.
func envelopeLayout(members ...string) string {
	return "{\n  " + strings.Join(members, ",\n  ") + "\n}"
}

// signedMembers checks the form of the members from Timestamp to UnsubscribeURL, whose values a case cannot
// predict, and returns them in the layout that body must have.
func signedMembers(t *testing.T, e *Env, body, subscription string) string {
	t.Helper()
	got := decodeEnvelope(t, body)
	WantMatch(t, "Timestamp", got.Timestamp, timestampPattern)

	origin, _, _ := strings.Cut(got.UnsubscribeURL, "/?")
	if !e.Remote() { // another server may have another key size and public address
		WantEqual(t, "the origin of UnsubscribeURL", origin, e.URL)
		WantMatch(t, "Signature", got.Signature, `[A-Za-z0-9+/]{342}==`)
		WantMatch(t, "SigningCertURL", got.SigningCertURL, regexp.QuoteMeta(e.URL)+`/SimpleNotificationService-[0-9a-f]{32}\.pem`)
	}

	return strings.Join([]string{
		`"Timestamp" : "` + got.Timestamp + `"`,
		`"SignatureVersion" : "1"`,
		`"Signature" : "` + got.Signature + `"`,
		`"SigningCertURL" : "` + got.SigningCertURL + `"`,
		`"UnsubscribeURL" : "` + origin + `/?Action=Unsubscribe&SubscriptionArn=` + subscription + `"`,
	}, ",\n  ")
}

// wantBareLayout checks the exact bytes of an envelope without a subject or attributes.
func wantBareLayout(t *testing.T, e *Env, body string, topic Topic, subscription string, published *sns.PublishOutput, quotedMessage string) {
	t.Helper()
	WantEqual(t, "the body", body, envelopeLayout(
		`"Type" : "Notification"`,
		`"MessageId" : "`+aws.ToString(published.MessageId)+`"`,
		`"TopicArn" : "`+topic.ARN+`"`,
		`"Message" : `+quotedMessage,
		signedMembers(t, e, body, subscription),
	))
}

func TestEnvelope(t *testing.T) {
	s := SNS(t, "Publish")

	s.Portable("CarriesMessageSubjectAndAttributes", AWSTest(
		"sns__sqs/sns_to_sqs_envelope_carries_the_subject_and_typed_message_attributes",
		"sns/publish_delivers_json_envelope_to_sqs",
		"sns/sqs_subscription_delivers_the_published_message_unconditionally",
		"sns/publish_non_bmp_message_attribute_value_rejected",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, nil)
		WantMatch(t, "SubscriptionArn", subscription, regexp.QuoteMeta(topic.ARN)+":.+")
		const message, subject = `{"text": "Größe 東京 😀"}`, "Invoice #7 (fällig)"
		attributes := messageAttributes{"s": stringValue("two words"), "n": numberValue("2.75"), "b": binaryValue("\x00\x80\xff")}

		out, err := e.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new(message), Subject: new(subject), MessageAttributes: attributes})
		e.WantSuccess(t, err)

		received := consume(t, e, queue, 1)[0]
		wantQueueMessageAttributes(t, received, nil)

		got := decodeEnvelope(t, aws.ToString(received.Body))
		wantNotification(t, e, got, subscription, envelope{
			MessageID:         aws.ToString(out.MessageId),
			TopicARN:          topic.ARN,
			Message:           message,
			Subject:           subject,
			MessageAttributes: asTexts(attributes),
		})
		WantMatch(t, "Timestamp", got.Timestamp, timestampPattern)
		WantEqual(t, "SignatureVersion", got.SignatureVersion, "1")
		WantMatch(t, "Signature", got.Signature, ".+")
		WantMatch(t, "SigningCertURL", got.SigningCertURL, ".+")
	})

	s.Portable("HasOneLinePerMemberInFixedOrder", AWSTest(
		"sns__sqs/sqs_envelope_raw_bytes_are_pretty_printed_in_canonical_key_order",
	).And(recorded("test_message_attributes_not_missing")), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, nil)

		out := e.PublishWith(t, topic, sns.PublishInput{
			Message:           new(`{"id":7}`),
			Subject:           new("New order"),
			MessageAttributes: messageAttributes{"kind": stringValue("book"), "price": numberValue("3.0")},
		})

		received := e.ReceiveOne(t, queue)
		wantQueueMessageAttributes(t, received, nil)
		if aws.ToString(received.MessageId) == aws.ToString(out.MessageId) {
			t.Error("the SQS message has the MessageId that Publish returned; want its own")
		}

		body := aws.ToString(received.Body)
		first, second := `"kind" : {"Type":"String","Value":"book"}`, `"price" : {"Type":"Number","Value":"3.0"}`
		if e.Remote() && strings.Index(body, second) < strings.Index(body, first) { // the order of attributes is only inferred
			first, second = second, first
		}
		WantEqual(t, "the body", body, envelopeLayout(
			`"Type" : "Notification"`,
			`"MessageId" : "`+aws.ToString(out.MessageId)+`"`,
			`"TopicArn" : "`+topic.ARN+`"`,
			`"Subject" : "New order"`,
			`"Message" : "{\"id\":7}"`,
			signedMembers(t, e, body, subscription),
			"\"MessageAttributes\" : {\n    "+first+",\n    "+second+"\n  }",
		))
	})

	s.Portable("OmitsAbsentSubjectAndAttributes", AWSTest(
		"sns__sqs/sqs_envelope_raw_bytes_are_pretty_printed_in_canonical_key_order",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, nil)

		out := e.Publish(t, topic, "m")

		wantBareLayout(t, e, aws.ToString(e.ReceiveOne(t, queue).Body), topic, subscription, out, `"m"`)
	})

	s.Portable("EscapesOnlyWhatJSONRequires", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, nil)
		const unescaped = "<a>&/ä😀\u2028"

		out := e.PublishWith(t, topic, sns.PublishInput{Message: new(unescaped + "\"\\\n\x01"), MessageGroupId: new("g")})

		wantBareLayout(t, e, aws.ToString(e.ReceiveOne(t, queue).Body), topic, subscription, out, `"`+unescaped+`\"\\\n\u0001"`)
	})

	// The recording has the members and their order, but not the white space.
	s.Portable("HasSequenceNumberAndNoSignatureOnFIFOTopic", recorded("test_message_to_fifo_sqs").And(Inferred), func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, nil)

		out := e.PublishWith(t, topic, fifoMessage("m", "g", "d"))

		body := aws.ToString(e.ReceiveOne(t, queue).Body)
		WantEqual(t, "the body", body, envelopeLayout(
			`"Type" : "Notification"`,
			`"MessageId" : "`+aws.ToString(out.MessageId)+`"`,
			`"SequenceNumber" : "`+aws.ToString(out.SequenceNumber)+`"`,
			`"TopicArn" : "`+topic.ARN+`"`,
			`"Message" : "m"`,
			`"Timestamp" : "`+decodeEnvelope(t, body).Timestamp+`"`,
			`"UnsubscribeURL" : "`+e.URL+`/?Action=Unsubscribe&SubscriptionArn=`+subscription+`"`,
		))
	})

	// The hash buckets of a, o and p are 1, 15 and 0.
	s.Portable("OrdersAttributesLikeJavaHashMap", Inferred, func(t *testing.T, e *Env) {
		topic, queue := topicWithQueue(t, e, nil)

		e.PublishWith(t, topic, sns.PublishInput{
			Message:           new("m"),
			MessageAttributes: messageAttributes{"a": binaryValue("\x00\xff"), "o": numberValue("01.50"), "p": arrayValue(`["x"]`)},
		})

		_, got, _ := strings.Cut(aws.ToString(e.ReceiveOne(t, queue).Body), `"MessageAttributes" : `)
		WantEqual(t, "the end of the body", got, `{
    "p" : {"Type":"String.Array","Value":"[\"x\"]"},
    "a" : {"Type":"Binary","Value":"AP8="},
    "o" : {"Type":"Number","Value":"01.50"}
  }
}`)
	})
}

// verifySignature checks an envelope's signature with the certificate at its SigningCertURL. It is for local cases.
func verifySignature(t *testing.T, e *Env, signed envelope, algorithm x509.SignatureAlgorithm) error {
	t.Helper()
	response := e.RawHTTP(t, http.MethodGet, strings.TrimPrefix(signed.SigningCertURL, e.URL), http.Header{"Authorization": nil}, "")
	block, _ := pem.Decode([]byte(response.Body))
	if block == nil {
		t.Fatalf("GET %s = %q; want a certificate in PEM", signed.SigningCertURL, response.Body)
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	e.WantSuccess(t, err)

	members := map[string]string{
		"Message":      signed.Message,
		"MessageId":    signed.MessageID,
		"Subject":      signed.Subject,
		"SubscribeURL": signed.SubscribeURL,
		"Timestamp":    signed.Timestamp,
		"Token":        signed.Token,
		"TopicArn":     signed.TopicARN,
		"Type":         signed.Type,
	}
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if members[name] != "" {
			text = fmt.Appendf(text, "%s\n%s\n", name, members[name])
		}
	}

	signature, err := base64.StdEncoding.DecodeString(signed.Signature)
	e.WantSuccess(t, err)
	return certificate.CheckSignature(algorithm, text, signature)
}

func TestEnvelopeSignature(t *testing.T) {
	s := SNS(t, "Publish")

	s.Local("VerifiesWithSigningCertificate", AWSTest("sns/notification_signature_verifies_against_the_signing_certificate"), func(t *testing.T, e *Env) {
		topic, queue := topicWithQueue(t, e, nil)

		e.PublishWith(t, topic, sns.PublishInput{Message: new("m"), Subject: new("s")})

		got := receiveEnvelope(t, e, queue)
		WantEqual(t, "Subject", got.Subject, "s")
		e.WantSuccess(t, verifySignature(t, e, got, x509.SHA1WithRSA))

		got.Message = "forged"
		if verifySignature(t, e, got, x509.SHA1WithRSA) == nil {
			t.Error("the signature is valid for another message")
		}
	})

	s.Local("FollowsSignatureVersionOfTopic", AWSTest("sns/signature_version_two_switches_the_delivered_digest_to_sha256"), func(t *testing.T, e *Env) {
		topic, queue := topicWithQueue(t, e, nil)
		wantSignedWith := func(version string, algorithm x509.SignatureAlgorithm) {
			t.Helper()
			e.PublishWith(t, topic, sns.PublishInput{Message: new("m"), Subject: new("s")})
			got := consumeEnvelopes(t, e, queue, 1)[0]
			WantEqual(t, "SignatureVersion", got.SignatureVersion, version)
			e.WantSuccess(t, verifySignature(t, e, got, algorithm))
		}
		wantSignedWith("1", x509.SHA1WithRSA)

		setTopicAttribute(t, e, topic, "SignatureVersion", "2")
		e.WantTopicAttributes(t, topic, Attributes{"SignatureVersion": "2"})
		wantSignedWith("2", x509.SHA256WithRSA)

		setTopicAttribute(t, e, topic, "SignatureVersion", "1")
		wantSignedWith("1", x509.SHA1WithRSA)
	})

	s.Action("SetTopicAttributes").Portable("RejectsVersion3", AWSTest(
		"sns/signature_version_two_switches_the_delivered_digest_to_sha256",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		setTopicAttribute(t, e, topic, "SignatureVersion", "1")

		_, err := e.SNS.SetTopicAttributes(t.Context(), &sns.SetTopicAttributesInput{TopicArn: &topic.ARN, AttributeName: new("SignatureVersion"), AttributeValue: new("3")})

		e.WantError(t, err, invalidParameter("SignatureVersion: Invalid value '[3]'. Must be 1 or 2."))
		e.WantTopicAttributes(t, topic, Attributes{"SignatureVersion": "1"})
	})
}
