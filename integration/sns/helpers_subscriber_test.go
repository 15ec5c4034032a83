package sns_test

import (
	"encoding/json"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/testserver"
)

// rawDelivery are the attributes of a subscription that gets messages without an envelope.
var rawDelivery = Attributes{"RawMessageDelivery": "true"}

// envelope is the JSON document around a notification or a confirmation.
type envelope struct {
	Type             string
	MessageID        string
	SequenceNumber   string
	TopicARN         string
	Subject          string
	Message          string
	Timestamp        string
	SignatureVersion string
	Signature        string
	SigningCertURL   string
	Token            string
	SubscribeURL     string
	UnsubscribeURL   string

	MessageAttributes attributeTexts
}

// attributeTexts are message attributes as an envelope shows them, with binary values in base64.
type attributeTexts map[string]attributeText

type attributeText struct {
	Type  string
	Value string
}

func decodeEnvelope(t *testing.T, body string) (decoded envelope) {
	t.Helper()
	if err := json.Unmarshal([]byte(body), &decoded); err != nil {
		t.Fatalf("the body %.200q is not an envelope: %v", body, err)
	}
	return decoded
}

// receiveEnvelope receives and decodes the only available message.
func receiveEnvelope(t *testing.T, e *Env, queue Queue) envelope {
	t.Helper()
	return decodeEnvelope(t, aws.ToString(e.ReceiveOne(t, queue).Body))
}

// subscriber is an HTTP endpoint that only in-process servers can reach, so it is for local cases.
type subscriber struct {
	host string
	url  string
	// failing makes the endpoint respond with status 500.
	failing atomic.Bool
	posts   chan post
}

// post is a request that a subscriber received.
type post struct {
	header http.Header
	body   string
}

func startSubscriber(t *testing.T, e *Env) *subscriber {
	host := e.NewName() + ".test"
	s := &subscriber{host: host, url: "http://" + host + "/notifications", posts: make(chan post, 100)}

	server := &http.Server{Handler: s}
	go server.Serve(testserver.ListenAsTestHost(t, host+":80"))
	t.Cleanup(func() { server.Close() })
	return s
}

func (s *subscriber) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // the case notices a truncated body
	if s.failing.Load() {
		w.WriteHeader(http.StatusInternalServerError)
	}
	s.posts <- post{header: r.Header, body: string(body)}
}

// next waits for the next request.
func (s *subscriber) next(t *testing.T) post {
	t.Helper()
	select {
	case p := <-s.posts:
		return p
	case <-time.After(3 * time.Minute):
		t.Fatal("the subscriber received no request")
		return post{}
	}
}

// nextEnvelope waits for the next request, and decodes its body.
func (s *subscriber) nextEnvelope(t *testing.T) envelope {
	t.Helper()
	return decodeEnvelope(t, s.next(t).body)
}

// subscribe returns the ARN of a pending subscription, and the token that confirms it.
func (s *subscriber) subscribe(t *testing.T, e *Env, topic Topic) (subscription, token string) {
	t.Helper()
	subscription = subscribeEndpoint(t, e, topic, "http", s.url)
	return subscription, s.nextEnvelope(t).Token
}

// subscribeAndConfirm returns the ARN of a confirmed subscription.
func (s *subscriber) subscribeAndConfirm(t *testing.T, e *Env, topic Topic) string {
	t.Helper()
	subscription, token := s.subscribe(t, e, topic)

	_, err := e.SNS.ConfirmSubscription(t.Context(), &sns.ConfirmSubscriptionInput{TopicArn: &topic.ARN, Token: &token})
	e.WantSuccess(t, err)
	return subscription
}
