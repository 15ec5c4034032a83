package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/google/go-cmp/cmp"

	"queues/integration/internal/tempname"
)

const (
	runID        = "01234567"
	queueURLs    = "https://sqs.eu-west-1.amazonaws.com/" + testAccount + "/"
	topicARNs    = "arn:aws:sns:eu-west-1:" + testAccount + ":"
	ownQueue     = queueURLs + "queues-test-0123456789abcd-1-billing"
	ownTopic     = topicARNs + "conformance-01234567000000-2-3"
	earlierQueue = queueURLs + "queues-test-fedcba98765432-1"
	foreignQueue = queueURLs + "queues-test-orders"
	foreignTopic = topicARNs + "conformance-production-1"

	deleteQueue = "aws sqs delete-queue --region eu-west-1 --queue-url "
	deleteTopic = "aws sns delete-topic --region eu-west-1 --topic-arn "
)

// stubAWS lists and deletes queues and topics, without a network.
type stubAWS struct {
	// deniesDeletes answers each delete as if the resource did not exist.
	deniesDeletes bool
	hasExpired    bool
	// listsFrom is when the list of queues stops being empty.
	listsFrom time.Time

	mu     sync.Mutex
	queues []string
	topics []string
}

func newStub() (*stubAWS, *account) {
	stub := &stubAWS{queues: []string{ownQueue, earlierQueue, foreignQueue}, topics: []string{ownTopic, foreignTopic}}
	settings := aws.Config{Region: "eu-west-1", HTTPClient: stub}
	return stub, &account{sqs: sqs.NewFromConfig(settings), sns: sns.NewFromConfig(settings), region: settings.Region, id: testAccount}
}

func (s *stubAWS) Do(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := httptest.NewRecorder()

	action := strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "AmazonSQS.") + r.FormValue("Action")
	switch {
	case s.hasExpired:
		http.Error(w, `{"__type":"ExpiredToken"}`, http.StatusForbidden)
	case action == "ListQueues" && time.Now().Before(s.listsFrom):
		fmt.Fprint(w, "{}")
	case action == "ListQueues":
		json.NewEncoder(w).Encode(map[string]any{"QueueUrls": s.queues})
	case action == "ListTopics":
		fmt.Fprint(w, "<ListTopicsResponse><ListTopicsResult><Topics>")
		for _, topic := range s.topics {
			fmt.Fprintf(w, "<member><TopicArn>%s</TopicArn></member>", topic)
		}
		fmt.Fprint(w, "</Topics></ListTopicsResult></ListTopicsResponse>")
	case s.deniesDeletes:
		http.Error(w, `{"__type":"com.amazonaws.sqs#QueueDoesNotExist"}`, http.StatusBadRequest)
	case action == "DeleteQueue":
		var in sqs.DeleteQueueInput
		json.NewDecoder(r.Body).Decode(&in)
		s.queues = slices.DeleteFunc(s.queues, func(queue string) bool { return queue == *in.QueueUrl })
	case action == "DeleteTopic":
		s.topics = slices.DeleteFunc(s.topics, func(topic string) bool { return topic == r.FormValue("TopicArn") })
	}
	return w.Result(), nil
}

func wantCommands(t *testing.T, output string, want ...string) {
	t.Helper()
	var got []string
	for line := range strings.Lines(output) {
		if strings.HasPrefix(line, "  ") {
			got = append(got, strings.TrimSpace(line))
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the printed commands (-want +got):\n%s\nin the output:\n%s", diff, output)
	}
}

func TestCleanUpDeletesOnlyItsRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stub, a := newStub()

		if err := a.cleanUp(t.Context(), io.Discard, runID, []string{earlierQueue}); err != nil {
			t.Errorf("cleanUp() = %v, want nil", err)
		}

		if diff := cmp.Diff([]string{earlierQueue, foreignQueue, foreignTopic}, slices.Concat(stub.queues, stub.topics)); diff != "" {
			t.Errorf("the remaining resources (-want +got):\n%s", diff)
		}
	})
}

func TestCleanUpDeletesAQueueThatIsListedLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stub, a := newStub()
		stub.listsFrom = time.Now().Add(45 * time.Second)
		stub.topics = nil

		if err := a.cleanUp(t.Context(), io.Discard, runID, nil); err != nil {
			t.Errorf("cleanUp() = %v, want nil", err)
		}

		if diff := cmp.Diff([]string{earlierQueue, foreignQueue}, stub.queues); diff != "" {
			t.Errorf("the remaining queues (-want +got):\n%s", diff)
		}
	})
}

func TestCleanUpPrintsCommandsForWhatRemains(t *testing.T) {
	const queueARN = "arn:aws:sqs:eu-west-1:" + testAccount + ":queues-test-0123456789abcd-1-billing"
	failure := fmt.Sprint("    account_test.go:1: ", tempname.LeftBehind(queueARN, io.EOF))
	reported := []string{tempname.FindLeftBehind(failure), ownTopic, foreignQueue}

	for name, tt := range map[string]struct {
		deniesDeletes bool
		hasExpired    bool
		interruptAt   time.Duration
	}{
		"DenialLooksLikeMissingQueue": {deniesDeletes: true, interruptAt: time.Hour},
		"CredentialsHaveExpired":      {hasExpired: true, interruptAt: time.Hour},
		"Interrupted":                 {interruptAt: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				stub, a := newStub()
				stub.deniesDeletes = tt.deniesDeletes
				stub.hasExpired = tt.hasExpired
				ctx, cancel := context.WithTimeout(t.Context(), tt.interruptAt)
				defer cancel()

				var out strings.Builder
				if err := a.cleanUp(ctx, &out, runID, reported); err == nil {
					t.Error("cleanUp() = nil, want an error")
				}

				wantCommands(t, out.String(), deleteQueue+ownQueue, deleteTopic+ownTopic)
			})
		})
	}
}

func TestAnnouncePrintsCommandsOnlyForEarlierTests(t *testing.T) {
	_, a := newStub()

	var out strings.Builder
	if err := a.announce(t.Context(), &out, []string{migration}); err != nil {
		t.Fatalf("announce() = %v, want nil", err)
	}

	wantCommands(t, out.String(), deleteQueue+ownQueue, deleteQueue+earlierQueue, deleteTopic+ownTopic)
	for _, want := range []string{testAccount, "eu-west-1", "120 minutes", "has the queue queues-test-orders"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("announce() printed %q, want %q in it", &out, want)
		}
	}
}

func TestCheckExpiration(t *testing.T) {
	in := func(d time.Duration) string { return time.Now().Add(d).Format(time.RFC3339) }
	exported := aws.Credentials{SessionToken: "token"}

	for name, tt := range map[string]struct {
		credentials aws.Credentials
		expiration  string
		wantWarning bool
		wantError   bool
	}{
		"AcceptsPermanentKeys":      {},
		"AcceptsRenewedKeys":        {credentials: aws.Credentials{SessionToken: "token", CanExpire: true}},
		"AcceptsKeysThatLast":       {credentials: exported, expiration: in(12 * time.Hour)},
		"RejectsKeysThatExpireSoon": {credentials: exported, expiration: in(time.Hour), wantError: true},
		"WarnsOfUnknownExpiration":  {credentials: exported, wantWarning: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("AWS_CREDENTIAL_EXPIRATION", tt.expiration)
			a := &account{credentials: tt.credentials}

			var out strings.Builder
			err := a.checkExpiration(&out, 2*time.Hour)

			if (err != nil) != tt.wantError || (out.Len() > 0) != tt.wantWarning {
				t.Errorf("checkExpiration() = %v, and printed %q; want an error: %t, and a warning: %t", err, &out, tt.wantError, tt.wantWarning)
			}
		})
	}
}
