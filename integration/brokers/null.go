package main

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The null server stores nothing, and answers with prepared responses. Its rate is therefore about the most
// that the AWS SDK can get from any server on the same CPUs.

// nullVariable holds an address, and makes this program the null server.
const nullVariable = "QUEUES_BENCH_NULL"

func configureNull(_ context.Context, s *server, _ settings) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}

	s.nodes = [][]string{{self}}
	s.env = append(s.env, nullVariable+"="+s.address())
	s.dial = new(nullQueue).dial
	return nil
}

// nullServer has a response for each action and number of messages. The responses describe the messages of
// 1 KiB with the first IDs, including their MD5 digests, which the SDK verifies.
type nullServer map[nullRequest][]byte

type nullRequest struct {
	action   string
	messages int
}

func newNullServer() nullServer {
	const messageID = `"MessageId":"00000000-0000-4000-8000-000000000000"`
	s := nullServer{
		{"CreateQueue", 0}:   []byte(`{"QueueUrl":"http://localhost/000000000000/null"}`),
		{"DeleteMessage", 1}: []byte(`{}`),
	}

	q := newQueue(1)
	var sent, received, deleted []string
	for id := range batchSize {
		digest := md5.Sum(q.bodies.append(nil, id))
		if id == 0 {
			s[nullRequest{"SendMessage", 1}] = fmt.Appendf(nil, `{%s,"MD5OfMessageBody":"%x"}`, messageID, digest)
		}

		sent = append(sent, fmt.Sprintf(`{"Id":"%d",%s,"MD5OfMessageBody":"%x"}`, id, messageID, digest))
		received = append(received, fmt.Sprintf(`{%s,"ReceiptHandle":"%064d","MD5OfBody":"%x","Body":"%s"}`,
			messageID, id, digest, q.escapedBodies.append(nil, id)))
		deleted = append(deleted, fmt.Sprintf(`{"Id":"%d"}`, id))

		s[nullRequest{"SendMessageBatch", id + 1}] = fmt.Appendf(nil, `{"Successful":[%s]}`, strings.Join(sent, ","))
		s[nullRequest{"ReceiveMessage", id + 1}] = fmt.Appendf(nil, `{"Messages":[%s]}`, strings.Join(received, ","))
		s[nullRequest{"DeleteMessageBatch", id + 1}] = fmt.Appendf(nil, `{"Successful":[%s]}`, strings.Join(deleted, ","))
	}

	return s
}

func (s nullServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request, err := readNullRequest(r)
	response, ok := s[request]
	if err != nil || !ok {
		http.Error(w, fmt.Sprintf("there is no prepared response for %v: %v", request, err), http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.0")
	w.Header().Set("Content-Length", strconv.Itoa(len(response)))
	_, _ = w.Write(response) // the client reports a failure
}

// readNullRequest counts the messages of a request without decoding them, which would take most of the server's time.
func readNullRequest(r *http.Request) (nullRequest, error) {
	request := nullRequest{action: strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "AmazonSQS.")}
	body := bytes.NewBuffer(make([]byte, 0, r.ContentLength+bytes.MinRead))
	if _, err := body.ReadFrom(r.Body); err != nil {
		return request, err
	}

	if request.action == "ReceiveMessage" {
		var input struct{ MaxNumberOfMessages int }
		err := json.Unmarshal(body.Bytes(), &input)
		request.messages = input.MaxNumberOfMessages
		return request, err
	}

	request.messages = bytes.Count(body.Bytes(), []byte(`MessageBody"`)) + bytes.Count(body.Bytes(), []byte(`ReceiptHandle"`))
	return request, nil
}

// nullQueue holds the IDs that were sent to a null server and not yet received. It is on the client's side, so
// that the null server gets the same calls from a scenario as any other server.
type nullQueue struct {
	mu  sync.Mutex
	ids []int
}

func (n *nullQueue) dial(ctx context.Context, address string, q queue) (client, error) {
	c, err := dialWithDummyKey(ctx, address, q)
	if err != nil {
		return nil, err
	}
	return nullClient{c, n}, nil
}

func (n *nullQueue) add(firstID, count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for i := range count {
		n.ids = append(n.ids, firstID+i)
	}
}

func (n *nullQueue) take(limit int) (ids []int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	count := min(limit, len(n.ids))
	ids, n.ids = n.ids[:count], n.ids[count:]
	return ids
}

// nullClient sends and receives the prepared messages through the SDK, in place of the scenario's messages.
type nullClient struct {
	client
	queue *nullQueue
}

func (c nullClient) send(ctx context.Context, firstID, count int) error {
	if err := c.client.send(ctx, 0, count); err != nil {
		return err
	}
	c.queue.add(firstID, count)
	return nil
}

func (c nullClient) receive(ctx context.Context, limit int) ([]int, error) {
	ids := c.queue.take(limit)
	if len(ids) == 0 {
		time.Sleep(pollWait)
		return nil, nil
	}

	prepared, err := c.client.receive(ctx, len(ids))
	if err != nil {
		return nil, err
	}
	if len(prepared) != len(ids) {
		return nil, fmt.Errorf("the null server returned %d messages instead of %d", len(prepared), len(ids))
	}
	return ids, nil
}
