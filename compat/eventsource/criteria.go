package eventsource

import (
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"strings"
	"sync"

	"queues/compat"
	"queues/compat/eventsource/filter"
	"queues/engine"
	"queues/engine/base/jsontree"
)

// The steps that filtering one message may take; see [filter.MatchAny]. They allow a few milliseconds for a
// small message, and a few hundred for a megabyte.
const (
	stepsPerMessage = 1 << 19
	stepsPerByte    = 32
)

// criteria are the filters of one function.
type criteria struct {
	queue engine.Queue
	// all holds every pattern. forText holds the patterns that do not refer to fields inside the body,
	// which are the only patterns that can match a body that is not JSON.
	all     []*filter.Pattern
	forText []*filter.Pattern
	// needsBody is true if a pattern names the body.
	needsBody bool
	// needsRecord is true if a pattern names more than the body.
	needsRecord bool
	// largeBody lets the function filter one large body at a time, whatever its concurrency,
	// because the consumers' memory budget does not count parsed bodies.
	largeBody sync.Mutex
}

// newCriteria parses a function's filter patterns. It rejects patterns with an unsupported top-level
// field.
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
			default: // the pattern would match nothing, so every message would be deleted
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

// match reports whether a message matches at least one of the patterns. If it cannot tell, it returns
// [filter.ErrTooExpensive] or the context's error.
func (c *criteria) match(ctx context.Context, d *engine.Delivery) (bool, error) {
	if d.Pointer != nil && c.needsBody {
		return true, nil // a large body is not loaded, and a false mismatch would delete the message
	}

	record := map[string]any{}
	if c.needsRecord {
		rest := *d
		rest.Body = ""
		event := filter.Decode(string(Append(nil, &c.queue, []engine.Delivery{rest})))
		record = event.(map[string]any)["Records"].([]any)[0].(map[string]any)
		addNormalizedNumbers(record, d.Attributes)
	}

	if c.needsBody {
		if len(d.Body) > jsontree.LargeBytes {
			c.largeBody.Lock()
			defer c.largeBody.Unlock()
			if err := ctx.Err(); err != nil {
				return false, err
			}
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

	return filter.MatchAny(ctx, patterns, record, stepsPerMessage+stepsPerByte*d.Size())
}

// addNormalizedNumbers lets each Number attribute of a decoded record match both as it was sent and as AWS would
// deliver it. Otherwise a filter for "19.9" that works on AWS would delete a message with 19.90.
func addNormalizedNumbers(record map[string]any, attributes []engine.Attribute) {
	decoded, _ := record["messageAttributes"].(map[string]any)
	for _, a := range attributes {
		attribute, found := decoded[a.Name].(map[string]any)
		if found && strings.HasPrefix(a.Type, "Number") {
			attribute["stringValue"] = []any{string(a.Value), normalizeNumber(string(a.Value))}
		}
	}
}

// normalizeNumber writes a number without an exponent, a plus sign or needless zeros. It returns text unchanged if
// that is no number, or would need hundreds of digits.
func normalizeNumber(text string) string {
	const maxPower = 128
	n, ok := compat.ParseDecimal(text)
	if !ok || n.TooPrecise() || n.Power < -maxPower || n.Power > maxPower {
		return text
	}

	value, _ := new(big.Rat).SetString(fmt.Sprintf("0.%se%d", n.Digits, n.Power+1)) // always well-formed
	if n.Negative {
		value.Neg(value)
	}
	decimals, _ := value.FloatPrec()
	return value.FloatString(decimals)
}
