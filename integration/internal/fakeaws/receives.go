package fakeaws

import (
	"bytes"
	"encoding/json"
	"net/http"
	"path"
	"slices"
	"time"
)

// Receive is one delivery of a message to the server under test.
type Receive struct {
	// Began and Ended are the start and the end of the poll.
	Began time.Time
	Ended time.Time
	// HasFailed is true if the response was lost, or a later call with the receipt handle has failed.
	HasFailed bool

	queue  string
	body   string
	handle string
	count  string
}

// Receives returns the deliveries that have counted toward the maxReceiveCount of a message, oldest first.
func (a *AWS) Receives(queue, body string) []Receive {
	a.mu.Lock()
	defer a.mu.Unlock()
	found := slices.DeleteFunc(slices.Clone(a.receives), func(r Receive) bool { return r.queue != queue || r.body != body })
	return slices.CompactFunc(found, func(a, b Receive) bool { return a.count == b.count }) // a replay does not count
}

func (a *AWS) recordReceives(c *call, began time.Time, result response) {
	if c.key != serverKey || !c.isJSON {
		return
	}

	var in struct{ QueueURL string }
	var out struct {
		Failed   []struct{}
		Messages []struct {
			Body          string
			ReceiptHandle string
			Attributes    struct{ ApproximateReceiveCount string }
		}
	}
	_ = json.Unmarshal(c.Body, &in)      // a malformed call receives nothing
	_ = json.Unmarshal(c.Response, &out) // a call that had no effect has no response
	hasFailed := result.status != http.StatusOK || len(out.Failed) > 0

	a.mu.Lock()
	defer a.mu.Unlock()
	if hasFailed {
		for i, r := range a.receives {
			a.receives[i].HasFailed = r.HasFailed || bytes.Contains(c.Body, []byte(r.handle))
		}
	}
	for _, m := range out.Messages {
		a.receives = append(a.receives, Receive{
			Began:     began,
			Ended:     time.Now(),
			HasFailed: hasFailed,
			queue:     path.Base(in.QueueURL),
			body:      m.Body,
			handle:    m.ReceiptHandle,
			count:     m.Attributes.ApproximateReceiveCount,
		})
	}
}
