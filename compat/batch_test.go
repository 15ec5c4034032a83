package compat_test

import (
	"fmt"
	"strings"
	"testing"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// batchForm builds requests with id-only entries for one of the three batch actions, to
// test their common rules.
type batchForm struct {
	op    protocol.Operation
	entry string
	input func(url *string, ids []*string) any
}

var batchForms = []batchForm{
	{sqs.SendMessageBatch, "SendMessageBatchRequestEntry", func(url *string, ids []*string) any {
		return &sqs.SendMessageBatchInput{
			QueueURL: url,
			Entries: entries(ids, func(id *string) sqs.SendMessageBatchRequestEntry {
				return sqs.SendMessageBatchRequestEntry{ID: id, MessageBody: new("b")}
			}),
		}
	}},
	{sqs.DeleteMessageBatch, "DeleteMessageBatchRequestEntry", func(url *string, ids []*string) any {
		return &sqs.DeleteMessageBatchInput{
			QueueURL: url,
			Entries: entries(ids, func(id *string) sqs.DeleteMessageBatchRequestEntry {
				return sqs.DeleteMessageBatchRequestEntry{ID: id, ReceiptHandle: new("garbage")}
			}),
		}
	}},
	{sqs.ChangeMessageVisibilityBatch, "ChangeMessageVisibilityBatchRequestEntry", func(url *string, ids []*string) any {
		return &sqs.ChangeMessageVisibilityBatchInput{
			QueueURL: url,
			Entries: entries(ids, func(id *string) sqs.ChangeMessageVisibilityBatchRequestEntry {
				return sqs.ChangeMessageVisibilityBatchRequestEntry{ID: id, ReceiptHandle: new("garbage"), VisibilityTimeout: new(int32(0))}
			}),
		}
	}},
}

// entries builds one batch entry for each ID. It returns nil if the IDs are nil.
func entries[E any](ids []*string, of func(*string) E) []E {
	if ids == nil {
		return nil
	}
	list := make([]E, len(ids))
	for i, id := range ids {
		list[i] = of(id)
	}
	return list
}

// ids converts entry IDs to pointers. "-" stands for an absent ID.
func ids(list ...string) []*string {
	pointers := make([]*string, len(list))
	for i, id := range list {
		if id != "-" {
			pointers[i] = &id
		}
	}
	return pointers
}

func TestBatchRequests(t *testing.T) {
	t.Parallel()
	const (
		prefix = "AWS.SimpleQueueService."
		badID  = "A batch entry id can only contain alphanumeric characters, hyphens and underscores. It can be at most 80 letters long."
	)
	eleven := strings.Fields("0 1 2 3 4 5 6 7 8 9 10")
	tests := map[string]struct {
		ids  []*string
		code string // %s in the text stands for the name of the entry
		text string // %s in the text stands for the name of the entry
	}{
		"NoEntries":              {nil, missingMember, "The request must contain the parameter Entries."},
		"Empty":                  {[]*string{}, prefix + "EmptyBatchRequest", "There should be at least one %s in the request."},
		"Eleven":                 {ids(eleven...), prefix + "TooManyEntriesInBatchRequest", "Maximum number of entries per request are 10. You have sent 11."},
		"TooManyBeforeDuplicate": {ids(strings.Fields(strings.Repeat("a ", 11))...), prefix + "TooManyEntriesInBatchRequest", "Maximum number of entries per request are 10. You have sent 11."},
		"NoID":                   {ids("a", "-", "!"), missingMember, "The request must contain the parameter %s.2.Id."},
		"EmptyID":                {ids("a", ""), prefix + "InvalidBatchEntryId", badID},
		"BadID":                  {ids("a", "bad!id"), prefix + "InvalidBatchEntryId", badID},
		"BlankID":                {ids("a b"), prefix + "InvalidBatchEntryId", badID},
		"DotID":                  {ids("a.b"), prefix + "InvalidBatchEntryId", badID},
		"UmlautID":               {ids("ä"), prefix + "InvalidBatchEntryId", badID},
		"LongID":                 {ids(strings.Repeat("a", 81)), prefix + "InvalidBatchEntryId", badID},
		"InvalidBeforeDuplicate": {ids("a", "a", "!"), prefix + "InvalidBatchEntryId", badID},
		"DuplicateID":            {ids("a", "b", "a"), prefix + "BatchEntryIdsNotDistinct", "Id a repeated."},
		"NamesFirstDuplicate":    {ids("1", "2", "2", "1"), prefix + "BatchEntryIdsNotDistinct", "Id 2 repeated."},
	}

	for _, form := range batchForms {
		for name, test := range tests {
			t.Run(string(form.op)+name, func(t *testing.T) {
				t.Parallel()
				e := newEnv(t, engine.Options{})
				url := e.create("q")
				e.wantError(form.op, form.input(url, test.ids), test.code, strings.ReplaceAll(test.text, "%s", form.entry))
				e.wantCounts(url, counts{})
			})
		}
	}
}

// outcome is the result of a batch entry as a test compares it.
type outcome struct {
	ID   string
	Code string
	Text string
}

func outcomes(failed []sqs.BatchResultErrorEntry) []outcome {
	var list []outcome
	for _, f := range failed {
		o := outcome{ID: *f.ID, Code: *f.Code, Text: *f.Message}
		if !*f.SenderFault {
			o.Code += " (ours)"
		}
		list = append(list, o)
	}
	return list
}

// The longest ID and every character of the alphabet come back verbatim, in the
// order of the entries.
func TestBatchIDs(t *testing.T) {
	t.Parallel()
	list := []string{"msg-id-1", "_", "0", "-Az", strings.Repeat("x", 80), "A", "a"}
	e := newEnv(t, engine.Options{})
	url := e.create("q")

	for _, form := range batchForms {
		var got []string
		switch out := e.run(form.op, form.input(url, ids(list...))).Output.(type) {
		case *sqs.SendMessageBatchOutput:
			for _, r := range out.Successful {
				got = append(got, *r.ID)
			}
		case *sqs.DeleteMessageBatchOutput:
			for _, r := range out.Failed {
				got = append(got, *r.ID)
			}
		case *sqs.ChangeMessageVisibilityBatchOutput:
			for _, r := range out.Failed {
				got = append(got, *r.ID)
			}
		}

		if fmt.Sprint(got) != fmt.Sprint(list) {
			t.Errorf("%s: ids %v, want %v", form.op, got, list)
		}
	}
}
