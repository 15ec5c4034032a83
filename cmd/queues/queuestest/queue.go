package queuestest

import (
	"crypto/rand"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

// Queue is a queue in a [Namespace].
type Queue struct {
	Name string
	URL  string
	// Timeout is how long the Wait methods wait before they fail the test. The default is 20 seconds.
	Timeout time.Duration

	namespace *Namespace
}

// Counts are the numbers of messages in a queue.
type Counts struct {
	Visible  int
	InFlight int
	Delayed  int
}

// Message is a message that was sent. Binary attributes are in base64.
type Message struct {
	ID         string `json:"messageId"`
	Body       string
	GroupID    string `json:"groupId"`
	Attributes map[string]string
}

// Match selects messages. Empty fields match all.
type Match struct {
	// Body is a substring of the message body.
	Body       string
	Attributes map[string]string
}

// History holds a queue's message totals and recent events.
type History struct {
	Sent     int
	Received int
	Deleted  int
	// Events are the latest events, oldest first. Complete is false if earlier ones are missing.
	Events   []Event
	Complete bool
}

// Event is one step in the life of a message.
type Event struct {
	// Kind is a name such as "sent", "received" or "deleted".
	Kind string `json:"event"`
	At   time.Time
	Message
}

// Send sends a message through the SDK, so faults apply, and returns its ID. On a FIFO
// queue it uses one group and a new deduplication ID.
func (q *Queue) Send(t testing.TB, body string) string {
	t.Helper()
	in := &sqs.SendMessageInput{QueueUrl: &q.URL, MessageBody: &body}
	if strings.HasSuffix(q.Name, ".fifo") {
		in.MessageGroupId = new("queuestest")
		in.MessageDeduplicationId = new(rand.Text())
	}
	out, err := q.namespace.Client.SendMessage(contextOf(t), in)
	check(t, err)
	return *out.MessageId
}

// Wait waits until the queue has exactly these counts.
func (q *Queue) Wait(t testing.TB, want Counts) {
	t.Helper()
	q.get(t, "wait", url.Values{
		"visible":  {strconv.Itoa(want.Visible)},
		"inFlight": {strconv.Itoa(want.InFlight)},
		"delayed":  {strconv.Itoa(want.Delayed)},
		"timeout":  {q.Timeout.String()},
	}, nil)
}

// WaitEmpty waits until no message is visible, in flight or delayed.
func (q *Queue) WaitEmpty(t testing.TB) {
	t.Helper()
	q.Wait(t, Counts{})
}

// WaitForMessage waits for a matching message and returns it without receiving it. It also finds messages
// that a consumer has already deleted.
func (q *Queue) WaitForMessage(t testing.TB, m Match) Message {
	t.Helper()
	query := url.Values{"timeout": {q.Timeout.String()}}
	if m.Body != "" {
		query.Set("body", m.Body)
	}
	for name, value := range m.Attributes {
		query.Add("attribute", name+"="+value)
	}

	var found struct{ Messages [1]Message }
	q.get(t, "messages/wait", query, &found)
	return found.Messages[0]
}

// History returns what was sent, received and deleted so far.
func (q *Queue) History(t testing.TB) History {
	t.Helper()
	var h History
	q.get(t, "history", url.Values{}, &h)
	return h
}

// Reset removes the queue's messages, history and faults, but keeps the queue.
func (q *Queue) Reset(t testing.TB) {
	t.Helper()
	q.namespace.server.Call(t, "POST /test/reset", object{"account": q.namespace.Account, "queue": q.Name}, nil)
}

func (q *Queue) get(t testing.TB, route string, query url.Values, out any) {
	t.Helper()
	query.Set("account", q.namespace.Account)
	q.namespace.server.Call(t, "GET /test/queues/"+q.Name+"/"+route+"?"+query.Encode(), nil, out)
}
