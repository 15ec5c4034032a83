package load

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

// claimLead is the most time between the server's claim of a batch and its delivery: see
// canStillDeliver in package consumer. A slow store can take that long to answer the claim.
const claimLead = 12 * time.Second

// handle simulates processing a pushed or invoked batch, and records it. It returns the IDs of the failed
// messages and whether to simulate a crash. The resulting deletes have unknown outcomes, because the
// server does not confirm them.
func (c *Competitors) handle(queue, way string, batch []wire.Message, deadline time.Time) (failed []string, broke bool) {
	arrived := c.History.Now()
	call := c.History.NewCall()
	sent := arrived + min(0, time.Until(deadline)-BatchTimeout)

	time.Sleep(rand.N(3 * c.Interval))
	good := len(batch)
	if broke = rand.IntN(100) == 0; broke {
		good = 0
	} else if rand.IntN(6) == 0 {
		good = rand.IntN(good + 1) // all that follow fail too, as FIFO demands
	}

	answered := c.History.Now()
	for i, m := range batch {
		key, altered := Key(m.Body)
		settled := history.Event{Op: history.Delete, Queue: queue, Key: key, Handle: c.History.NewHandle(), Start: answered, End: answered}
		if i >= good {
			settled.Op = history.Change
			failed = append(failed, m.MessageId)
		}
		c.History.Add(settled, history.Event{
			Op:       history.Deliver,
			Queue:    queue,
			Key:      key,
			ID:       m.MessageId,
			Start:    sent,
			End:      arrived,
			Outcome:  history.Done,
			Call:     call,
			Position: i,
			Handle:   settled.Handle,
			Hidden:   BatchTimeout,
			Lead:     claimLead,
			Altered:  altered,
		})
	}

	c.live[queue].Add(int64(-good))
	c.count(queue, way, len(batch))
	return failed, broke
}

// ServeHTTP takes a push for the queue that the path names.
func (c *Competitors) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var push struct {
		SentAt   time.Time
		Messages []wire.Message
	}
	queue := strings.TrimPrefix(req.URL.Path, "/")
	if c.live[queue] == nil || json.NewDecoder(req.Body).Decode(&push) != nil { // a kill may cut it off
		w.WriteHeader(http.StatusBadRequest)
		return
	}

	failed, broke := c.handle(queue, byPush, push.Messages, push.SentAt.Add(BatchTimeout))
	if broke {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}

	results := []wire.Args{}
	for _, id := range failed {
		results = append(results, wire.Args{"messageId": id, "outcome": "retry"})
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(wire.Args{"results": results}) // the server may be dead
}

// function returns a client that acts as a Lambda worker for a queue. After an error it reconnects, like a
// restarted process.
func (c *Competitors) function(queue string, number int) func(*worker) {
	return func(w *worker) {
		connection := &http.Transport{MaxConnsPerHost: 1}
		defer connection.CloseIdleConnections()
		for w.sleep(w.Interval) && w.gate.enter() {
			if c.invoke(w, connection, queue, number) != nil {
				connection.CloseIdleConnections()
			}
			w.gate.leave()
		}
	}
}

// invoke waits for one event of the Lambda Runtime API, and answers it.
func (c *Competitors) invoke(w *worker, connection *http.Transport, queue string, number int) error {
	ports, _ := c.ports.Load(queue)
	addresses := ports.([]string)
	address := addresses[number%len(addresses)]
	exchange := func(method, path string, body []byte) (http.Header, []byte, error) {
		req, err := http.NewRequestWithContext(w.ctx, method, fmt.Sprint("http://", address, "/2018-06-01/runtime/invocation/", path), bytes.NewReader(body))
		if err != nil {
			return nil, nil, err
		}
		res, err := connection.RoundTrip(req)
		if err != nil {
			return nil, nil, err
		}
		body, err = io.ReadAll(res.Body)
		return res.Header, body, errors.Join(err, res.Body.Close())
	}

	header, body, err := exchange(http.MethodGet, "next", nil)
	if err != nil {
		return err
	}

	deadline, err := strconv.ParseInt(header.Get("Lambda-Runtime-Deadline-Ms"), 10, 64)
	if err != nil {
		return err
	}

	var event struct{ Records []wire.Message }
	if err := json.Unmarshal(body, &event); err != nil {
		return err
	}

	failed, broke := c.handle(queue, byFunction, event.Records, time.UnixMilli(deadline))
	if broke {
		return errors.New("the worker crashes")
	}

	var failures []wire.Args
	for _, id := range failed {
		failures = append(failures, wire.Args{"itemIdentifier": id})
	}
	if body, err = json.Marshal(wire.Args{"batchItemFailures": failures}); err != nil {
		return err
	}
	_, _, err = exchange(http.MethodPost, header.Get("Lambda-Runtime-Aws-Request-Id")+"/response", body)
	return err
}
