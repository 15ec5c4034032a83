package eventsource

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"queues/compat/eventsource/filter"
	"queues/engine"
	"queues/engine/base/jsontree"
)

// criteria are the filters of one function.
type criteria struct {
	queue engine.Queue
	// forText are the patterns that do not look into the body. Only they can match a body
	// that is not JSON.
	all, forText []*filter.Pattern
	// needsBody is true if a pattern names the body.
	needsBody bool
	// needsRecord is true if a pattern names more than the body.
	needsRecord bool
	// largeBody lets the function filter one large body at a time, whatever its concurrency,
	// because the consumers' memory budget does not count parsed bodies.
	largeBody sync.Mutex
}

func newCriteria(queue engine.QueueName, patterns []string) (*criteria, error) {
	c := &criteria{queue: engine.Queue{Name: queue}}
	if strings.HasSuffix(queue.Name, ".fifo") {
		c.queue.Kind = engine.FIFO
	}
	for _, text := range patterns {
		p, err := filter.Parse(text)
		if err != nil {
			return nil, err
		}
		needsJSON := false
		for _, path := range p.Paths() {
			switch key, _, nested := strings.Cut(path, "."); key {
			case "body":
				needsJSON = needsJSON || nested
				c.needsBody = true
			case "messageId", "attributes", "messageAttributes", "eventSource", "eventSourceARN", "awsRegion":
				c.needsRecord = true
			default: // it would match nothing, and so empty the queue
				return nil, fmt.Errorf(`cannot filter by %q: fields of the body belong under "body"`, key)
			}
		}
		c.all = append(c.all, p)
		if !needsJSON {
			c.forText = append(c.forText, p)
		}
	}
	return c, nil
}

func (c *criteria) match(d *engine.Delivery) bool {
	if d.Pointer != nil && c.needsBody {
		return true // the body is not here to match, and a mismatch would delete the message
	}
	record := map[string]any{}
	if c.needsRecord {
		rest := *d
		rest.Body = ""
		event := filter.Decode(string(Append(nil, &c.queue, []engine.Delivery{rest})))
		record = event.(map[string]any)["Records"].([]any)[0].(map[string]any)
	}
	if c.needsBody {
		if len(d.Body) > jsontree.LargeBytes {
			c.largeBody.Lock()
			defer c.largeBody.Unlock()
		}
		record["body"] = filter.DecodeBody(d.Body)
	}
	patterns := c.all
	if _, isText := record["body"].(string); isText {
		patterns = c.forText
		// AWS Lambda was recorded matching ["plain"] with the JSON string "plain". An array matches
		// if any element does, so this tries the body with and without its quotes.
		var unquoted *string
		if json.Unmarshal([]byte(d.Body), &unquoted) == nil && unquoted != nil {
			record["body"] = []any{d.Body, *unquoted}
		}
	}
	return slices.ContainsFunc(patterns, func(p *filter.Pattern) bool { return p.Match(record) })
}
