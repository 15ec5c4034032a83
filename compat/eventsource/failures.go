package eventsource

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"

	"queues/engine"
)

// Failures returns the messages listed in batchItemFailures, without duplicates. An error
// means that the list is invalid and the whole batch failed. It never quotes the response,
// which must come from [NormalizeResponse].
func Failures(response []byte, batch []engine.Delivery) ([]engine.MessageID, error) {
	// Keys match in any case, so a struct without JSON tags loses no failure.
	var top struct{ BatchItemFailures List }
	if err := json.Unmarshal(response, &top); err != nil {
		// Typical causes are Python's NaN and a response that was JSON-encoded twice.
		if bytes.Contains(bytes.ToLower(response), []byte("batchitemfailures")) {
			return nil, errors.New("the response mentions batchItemFailures but is not a JSON object")
		}
		if isTruncatedObject(response) {
			return nil, errors.New("the response is a truncated JSON object, so its list of failures may be missing")
		}
	}

	if top.BatchItemFailures == nil && namesFailedItem(response, batch) {
		return nil, errors.New(`the response names a failed message but has no batchItemFailures at its top level: ` +
			`return {"batchItemFailures":[{"itemIdentifier":"MESSAGE ID"}]}`)
	}
	if top.BatchItemFailures == nil || string(top.BatchItemFailures) == "[]" {
		return nil, nil
	}

	ids := IDs(batch)
	seen := make(map[engine.MessageID]bool)
	var failed []engine.MessageID
	for i, item := range Items[struct{ ItemIdentifier string }](top.BatchItemFailures) {
		if item == nil {
			return nil, errors.New(`batchItemFailures must be a single list like [{"itemIdentifier":"MESSAGE ID"}]`)
		}

		id, known := ids[item.ItemIdentifier]
		switch {
		case item.ItemIdentifier == "":
			return nil, fmt.Errorf("batchItemFailures[%d] has no itemIdentifier: it is empty or misspelled", i)
		case !known:
			return nil, fmt.Errorf("batchItemFailures[%d].itemIdentifier does not match any messageId of this batch", i)
		case !seen[id]:
			seen[id] = true
			failed = append(failed, id)
		}
	}
	return failed, nil
}

// NormalizeResponse removes a byte order mark and the surrounding white space from a response. It also removes
// zero bytes, which JSON forbids, so that keys and message IDs can be read in UTF-16 and UTF-32.
func NormalizeResponse(response []byte) []byte {
	if bytes.IndexByte(response, 0) >= 0 {
		response = bytes.ReplaceAll(response, []byte{0}, nil)
	}
	for _, mark := range []string{"\uFEFF", "\xFF\xFE", "\xFE\xFF"} {
		response = bytes.TrimPrefix(response, []byte(mark))
	}
	return bytes.TrimSpace(response)
}

// isTruncatedObject reports whether a response ends inside a JSON object, which may be in a list or a string.
func isTruncatedObject(response []byte) bool {
	beginsObject := bytes.HasPrefix(bytes.TrimLeft(response, `["`), []byte("{"))
	if !beginsObject {
		return false
	}

	err := json.NewDecoder(bytes.NewReader(response)).Decode(&struct{}{})
	return errors.Is(err, io.ErrUnexpectedEOF)
}

// failedItem matches a key such as itemIdentifier in lower case, and captures the ID after it.
var failedItem = regexp.MustCompile(`item_?(?:identifier|failures?)\W+([0-9a-f-]{36})`)

// namesFailedItem reports whether a response tries to list a message of the batch as failed, however
// the list is nested or encoded.
func namesFailedItem(response []byte, batch []engine.Delivery) bool {
	match := failedItem.FindSubmatch(bytes.ToLower(response))
	if match == nil {
		return false
	}
	_, known := IDs(batch)[string(match[1])]
	return known
}

// List is the JSON text of a list in a response, or nil if its key is missing.
type List []byte

// UnmarshalJSON makes the list invalid for [Items] if its key is repeated with another value. Otherwise the last
// value would win, and an empty list could hide failures.
func (l *List) UnmarshalJSON(text []byte) error {
	if *l != nil && !bytes.Equal(*l, text) {
		*l = List{}
		return nil
	}
	*l = bytes.Clone(text)
	return nil
}

// Items yields the elements of a JSON list, and ends with nil if it is not a list of T.
// Null is an empty list. It decodes one element at a time, because a decoded list of "{}"
// is many times larger than its JSON.
func Items[T any](list List) iter.Seq2[int, *T] {
	return func(yield func(int, *T) bool) {
		d := json.NewDecoder(bytes.NewReader(list))
		first, err := d.Token()
		if err != nil {
			yield(0, nil)
			return
		}
		if first != nil && first != json.Delim('[') {
			yield(0, nil)
			return
		}

		for i := 0; d.More(); i++ {
			item := new(T)
			if d.Decode(item) != nil {
				item = nil
			}
			if !yield(i, item) || item == nil {
				return
			}
		}
	}
}

// IDs returns the message IDs of a batch, keyed by their string form.
func IDs(batch []engine.Delivery) map[string]engine.MessageID {
	ids := make(map[string]engine.MessageID, len(batch))
	for i := range batch {
		ids[batch[i].ID.String()] = batch[i].ID
	}
	return ids
}
