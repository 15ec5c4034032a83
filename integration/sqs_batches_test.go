package integration

import (
	"fmt"
	"strings"
	"testing"
)

// batches maps each batch action to a function that builds an entry from an ID and a receipt handle.
var batches = map[string]func(id any, handle string) args{
	"SendMessageBatch":   func(id any, _ string) args { return args{"Id": id, "MessageBody": "b"} },
	"DeleteMessageBatch": func(id any, handle string) args { return args{"Id": id, "ReceiptHandle": handle} },
	"ChangeMessageVisibilityBatch": func(id any, handle string) args {
		return args{"Id": id, "ReceiptHandle": handle, "VisibilityTimeout": 0}
	},
}

// These cases apply to all three batch actions. A batch-level error rejects the batch before any entry
// takes effect.
func TestConformanceBatches(t *testing.T) {
	const badID = "A batch entry id can only contain alphanumeric characters, hyphens and underscores. It can be at most 80 letters long."
	var cases []conformanceCase
	for action, entry := range batches {
		with := func(ids ...any) args {
			entries := list{}
			for _, id := range ids {
				entries = append(entries, entry(id, "%HANDLE"))
			}
			return args{"Entries": entries}
		}
		ids := func(n int) (l []any) {
			for i := range n {
				l = append(l, fmt.Sprint("id", i))
			}
			return l
		}
		withoutID := entry("", "%HANDLE")
		delete(withoutID, "Id")
		garbage := entry("bad!", "garbage")
		const one = "There should be at least one "
		empty := rejected(action, "NoEntries", args{"Entries": list{}}, batchPrefix+"EmptyBatchRequest", one+action+"RequestEntry in the request.")
		cases = append(
			cases, empty,
			rejected(action, "WithoutEntries", args{}, noParam, "The request must contain the parameter Entries.").only(onlyJSON),
			rejected(action, "WithoutEntriesInAForm", args{}, batchPrefix+"EmptyBatchRequest", one+action+"RequestEntry in the request.").only(onlyQuery),
			conformanceCase{action: action, name: "AnEmptyListOfEntriesInAForm", in: onlyQuery, timeless: true, run: func(t *testing.T, e *env) {
				e.withFixtures(t, action, args{})
				for _, form := range []string{"&Entries=", "&" + action + "RequestEntry="} {
					e.query(t, "Action="+action+"&QueueUrl=q"+form).wantRejection(t, e, batchPrefix+"EmptyBatchRequest", one+action+"RequestEntry in the request.")
				}
			}},
			accepted(action, "TenEntries", with(ids(10)...)),
			rejected(action, "ElevenEntries", with(ids(11)...), batchPrefix+"TooManyEntriesInBatchRequest", "Maximum number of entries per request are 10. You have sent 11.").reportedAs(9),
			rejected(action, "AnEntryWithoutAnId", args{"Entries": list{entry("a", "%HANDLE"), withoutID}}, noParam, "The request must contain the parameter "+action+"RequestEntry.2.Id."),
			rejected(action, "AnEmptyEntryId", with(""), batchPrefix+"InvalidBatchEntryId", badID),
			rejected(action, "AnEntryIdWithAnExclamationMark", with("good", "bad!"), batchPrefix+"InvalidBatchEntryId", badID),
			rejected(action, "AnEntryIdWithAnAccent", with("é"), batchPrefix+"InvalidBatchEntryId", badID),
			rejected(action, "AnEntryIdOf81", with(strings.Repeat("i", 81)), batchPrefix+"InvalidBatchEntryId", badID),
			rejected(action, "EntryIdsBeforeHandles", args{"Entries": list{garbage}}, batchPrefix+"InvalidBatchEntryId", badID),
			rejected(action, "ARepeatedEntryId", with("1", "2", "2", "1"), batchPrefix+"BatchEntryIdsNotDistinct", "Id 2 repeated.").reportedAs(9),
			rejected(action, "TheNumberBeforeTheIds", with("1", "1", "!", "", "5", "6", "7", "8", "9", "10", "11"), batchPrefix+"TooManyEntriesInBatchRequest", "Maximum number of entries per request are 10. You have sent 11."),
			rejected(action, "TheQueueBeforeTheEntries", args{"QueueUrl": "nowhere", "Entries": list{}}, noQueue, ""),
			conformanceCase{action: action, name: "EntryIdsComeBackVerbatim", timeless: true, run: func(t *testing.T, e *env) {
				want := []string{"msg-id-1", "_", "0", "00", strings.Repeat("Z", 80)}
				in := with("msg-id-1", "_", "0", "00", strings.Repeat("Z", 80))
				ok, failed := e.call(t, action, e.withFixtures(t, action, in)).batch(t, e, action)
				wantList(t, ok, strings.Join(want, " "))
				wantFailedEntries(t, failed)
			}}.reportedAs(9),
		)
	}
	runConformance(t, cases)
}

// sendEntry is an entry of a SendMessageBatch.
func sendEntry(id, body string) args { return args{"Id": id, "MessageBody": body} }

var reportsOfBatches = []bugReport{
	{9, "OneBadHandle", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		e.send(t, u, "b")
		want := outcome{OK: []string{"a"}, Failed: []string{"b ReceiptHandleIsInvalid"}}
		for _, action := range []string{"ChangeMessageVisibilityBatch", "DeleteMessageBatch"} {
			// The first of the two makes it visible again at once.
			h := *e.receiveOne(t, u).ReceiptHandle
			e.call(t, action, args{"QueueUrl": u, "Entries": list{batches[action]("a", h), batches[action]("b", "garbage")}}).wantOutcome(t, want)
		}
		e.wantCounts(t, u, counts{Visible: "0", InFlight: "0", Delayed: "0"})
	}, nil},
	{9, "SizeOfBatches", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		half := strings.Repeat("x", 1<<19)
		both := outcome{OK: []string{"a", "b"}}
		e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{sendEntry("a", half), sendEntry("b", half+"x")}}).wantStatus(t, 400).
			wantCode(t, "AWS.SimpleQueueService.BatchRequestTooLong").wantShape(t, sqsShape+"BatchRequestTooLong").
			wantMessage(t, "Batch requests cannot be longer than 1048576 bytes. You have sent 1048577 bytes.")
		e.wantCounts(t, u, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{sendEntry("a", half), sendEntry("b", half)}}).wantOutcome(t, both)
		small := e.create(t, attrs{"MaximumMessageSize": "2048"})
		e.call(t, "SendMessageBatch", args{"QueueUrl": small, "Entries": list{sendEntry("a", half[:2048]), sendEntry("b", "x")}}).wantOutcome(t, both)
		e.wantCounts(t, small, counts{Visible: "2", InFlight: "0", Delayed: "0"})
	}, nil},
	{9, "NumbersOutOfOrder", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		e.sendBatch(t, u, "0", "1", "2", "3", "4", "5", "6", "7", "8", "9")
		form := "Action=DeleteMessageBatch&QueueUrl=" + u
		var want outcome
		for i, m := range e.receive(t, u) {
			want.OK = append(want.OK, fmt.Sprint("id", i+1))
			n := (i*7+1)%10 + 1
			form += fmt.Sprintf("&DeleteMessageBatchRequestEntry.%d.ReceiptHandle=%s&DeleteMessageBatchRequestEntry.%d.Id=id%d", n, *m.ReceiptHandle, n, n)
		}
		e.query(t, form).wantOutcome(t, want)
		e.wantCounts(t, u, counts{Visible: "0", InFlight: "0", Delayed: "0"})
	}, nil},
	{9, "EntriesOneByOne", func(t *testing.T, e *env) {
		u := e.create(t, attrs{"MaximumMessageSize": "1024"})
		e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{
			sendEntry("good1", "1"),
			args{"Id": "empty", "MessageBody": "b", "MessageAttributes": map[string]args{"k": {"DataType": "String", "StringValue": ""}}},
			args{"Id": "late", "MessageBody": "b", "DelaySeconds": 901},
			sendEntry("big", strings.Repeat("x", 1025)), sendEntry("good2", "2"),
		}}).wantOutcome(t, outcome{
			OK: []string{"good1", "good2"}, Failed: []string{"empty InvalidParameterValue", "late InvalidParameterValue", "big InvalidParameterValue"},
		})
		e.wantCounts(t, u, counts{Visible: "2", InFlight: "0", Delayed: "0"})
		wantBodies(t, e.receive(t, u), "1", "2")
	}, nil},
}
