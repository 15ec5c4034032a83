package rules_test

import (
	"fmt"
	"math"
	"reflect"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

func peekedIDs(res engine.PeekResult) string {
	var ids []uint64
	for _, m := range res.Messages {
		ids = append(ids, m.Sequence)
	}
	return runs(ids)
}

// page is what a test compares of a peek.
type page struct {
	ids     string
	next    uint64
	scanned int
}

func pageOf(q *queue, p engine.PeekParams) page {
	q.store.Helper()
	res := q.peek(p)
	return page{ids: peekedIDs(res), next: res.Next, scanned: res.Scanned}
}

func TestPeekPagination(t *testing.T) {
	type params = engine.PeekParams
	const (
		visible  = engine.StateVisible
		inFlight = engine.StateInFlight
		delayed  = engine.StateDelayed
	)
	q := newFakeStore(t).standard(
		row{age: retention}, row{inFlight: time.Hour}, row{}, row{delayed: time.Minute}, row{inFlight: -ms}, row{inFlight: time.Second}, row{},
	)

	for name, c := range map[string]struct {
		p       params
		ids     string
		next    uint64
		scanned int
	}{
		"all":                        {params{Limit: 10}, "2-7", 0, 7},
		"an expired one fills it":    {params{Limit: 1}, "", 1, 1},
		"a page":                     {params{Limit: 2, After: 2}, "3-4", 4, 2},
		"all but the last":           {params{Limit: 2, After: 4}, "5-6", 6, 2},
		"exactly the rest":           {params{Limit: 2, After: 5}, "6-7", 0, 2},
		"no limit means one":         {params{After: 2}, "3", 3, 1},
		"after the last":             {params{Limit: 2, After: 7}, "", 0, 0},
		"after the highest number":   {params{Limit: 2, After: math.MaxUint64}, "", 0, 0},
		"the newest":                 {params{Limit: 2, Newest: true}, "7 6", 6, 2},
		"older ones":                 {params{Limit: 3, Newest: true, After: 4}, "3 2", 0, 3},
		"older than the first":       {params{Limit: 3, Newest: true, After: 1}, "", 0, 0},
		"older than the highest":     {params{Limit: 1, Newest: true, After: math.MaxUint64}, "7", 7, 1},
		"visible ones":               {params{Limit: 2, State: visible}, "3 5", 5, 5},
		"those in flight":            {params{Limit: 10, State: inFlight}, "2 6", 0, 4},
		"the first in flight":        {params{Limit: 1, State: inFlight}, "2", 2, 1},
		"the next in flight":         {params{Limit: 1, State: inFlight, After: 2}, "6", 0, 3},
		"in flight, newest first":    {params{Limit: 10, State: inFlight, Newest: true, After: 7}, "6 2", 0, 4},
		"in flight and older":        {params{Limit: 10, State: inFlight, Newest: true, After: 6}, "2", 0, 3},
		"delayed ones":               {params{Limit: 10, State: delayed}, "4", 0, 4},
		"chosen ones":                {params{Limit: 10, Sequences: []uint64{7, 1, 3, 7, 0, 8, math.MaxUint64}}, "3 7", 0, 3},
		"chosen ones, newest first":  {params{Limit: 1, Sequences: []uint64{3, 7}, Newest: true}, "7", 7, 1},
		"a chosen one after another": {params{Limit: 1, Sequences: []uint64{1, 3}}, "3", 0, 2},
		"one chosen":                 {params{Limit: 10, Sequences: []uint64{4}}, "4", 0, 1},
	} {
		wantEqual(t, name, pageOf(q, c.p), page{ids: c.ids, next: c.next, scanned: c.scanned})
	}

	wantEqual(t, "an empty queue", pageOf(q.store.standard(), params{Limit: 1}), page{})
}

func TestPeekLooksAtABoundedNumberOfMessages(t *testing.T) {
	const look = rules.MaxLook
	q := newFakeStore(t).standard(row{n: look, delayed: time.Hour}, row{inFlight: time.Hour})
	wantEqual(t, "Peek through all", pageOf(q, engine.PeekParams{Limit: 1, State: engine.StateVisible}), page{next: look, scanned: look})
	wantEqual(t, "Peek through the hidden", pageOf(q, engine.PeekParams{Limit: 1, State: engine.StateInFlight}), page{next: look, scanned: look})
	wantEqual(t, "Peek to the end", pageOf(q, engine.PeekParams{Limit: 1, State: engine.StateInFlight, After: 1}), page{ids: span(look+1, look+1), scanned: look})
}

func TestPeekStopsAtByteLimit(t *testing.T) {
	q := newFakeStore(t).standard(row{n: 4})
	for second, want := range map[int64]string{100: "1-2", 99: "1-3"} {
		q.message(1).Size = engine.MaxPeekBytes - 100
		q.message(2).Size = second
		wantEqual(t, fmt.Sprintf("peeked with a second message of %d bytes", second), pageOf(q, engine.PeekParams{Limit: 10}).ids, want)
	}
}

func TestPeekDescribesAMessage(t *testing.T) {
	store := newFakeStore(t)
	source := store.standard()
	q := store.standard(row{group: "a", age: time.Minute, sentAge: time.Hour, source: source, large: largeBody(1), inFlight: time.Second})
	want := engine.Peeked{
		Message:       engine.Message{ID: messageID(1), Group: "a", Large: largeBody(1)},
		Sequence:      1,
		BodyBytes:     engine.ChunkBytes + 5,
		Bytes:         engine.ChunkBytes + 5,
		StoredBytes:   rules.StoredSize(&engine.Message{ID: messageID(1), Group: "a", Body: "body", Large: largeBody(1)}),
		State:         engine.StateInFlight,
		Until:         store.in(time.Second),
		Sent:          store.in(-time.Hour),
		SentTimestamp: store.in(-time.Hour),
		Arrived:       store.in(-time.Minute),
		Expires:       store.in(23 * time.Hour),
		Receives:      3,
		ReceivesHere:  1,
		FirstReceived: store.in(-time.Hour),
		LastReceived:  store.in(-time.Minute),
		Source:        source.settings.Name,
	}
	for bytes, body := range map[int]string{-1: "", 0: "", 1: "b", math.MaxInt: "body"} {
		want.Body = body
		if got := q.peek(engine.PeekParams{Limit: 1, BodyBytes: bytes}).Messages[0]; !cmp.Equal(got, want) {
			t.Errorf("Peek of %d body bytes (-want +got):\n%s", bytes, cmp.Diff(want, got))
		}
	}
}

func TestPeekShowsNoLastReceiveIfAllWereUndone(t *testing.T) {
	q := newFakeStore(t).standard(row{group: "a"})
	q.message(1).LastReceived = start
	wantEqual(t, "LastReceived", q.peek(engine.PeekParams{Limit: 1}).Messages[0].LastReceived, time.Time{})
}

func TestViewDerivesTheStateFromTheTime(t *testing.T) {
	for name, c := range map[string]struct {
		kind  engine.Kind
		row   row
		state engine.State
	}{
		"in flight":               {standard, row{inFlight: ms}, engine.StateInFlight},
		"delayed":                 {standard, row{delayed: ms}, engine.StateDelayed},
		"sent before the delay":   {standard, row{}, engine.StateVisible},
		"under a new delay":       {fifo, row{age: time.Minute - ms}, engine.StateDelayed},
		"under a shorter one":     {fifo, row{age: time.Minute - ms, delayed: time.Hour}, engine.StateDelayed},
		"received before a delay": {fifo, row{receives: 1}, engine.StateVisible},
	} {
		store := newFakeStore(t)
		q := store.create(c.kind, c.row)
		q.settings.Delay = time.Minute
		wantEqual(t, name, q.peek(engine.PeekParams{Limit: 1}).Messages[0].State, c.state)

		store.advance(ms)
		later := q.peek(engine.PeekParams{Limit: 1}).Messages[0]
		wantEqual(t, name+": State a millisecond later", later.State, engine.StateVisible)
		wantEqual(t, name+": Until a millisecond later", later.Until.UTC(), time.Time{})
	}
}

func TestViewFindsTheMessageOfTheLatestReference(t *testing.T) {
	q := newFakeStore(t).standard(row{receives: 1, size: rules.SmallBytes + 1})
	q.view(func(v rules.View) {
		m, err := v.Received(q.ref(1))
		if err != nil {
			t.Fatalf("Received: %v", err)
		}
		wantEqual(t, "ID from Received", m.ID, messageID(1))
		if want := q.message(1).Body; m.Body != want {
			t.Errorf("Body from Received = %.20q (%d bytes), want %.20q (%d bytes)", m.Body, len(m.Body), want, len(want))
		}

		_, err = v.Received(q.refWith(1, 99))
		wantEqual(t, "a stale reference", code(err), engine.StaleReceipt)
	})
}

func TestDeliveryStatus(t *testing.T) {
	store := newFakeStore(t)
	rows := []row{
		{group: "a", age: retention, inFlight: time.Hour},
		{group: "a"},
		{group: "b", receives: late},
		{group: "a", inFlight: time.Hour},
		{group: "a", inFlight: time.Hour},
		{group: "b", inFlight: -ms},
		{group: "b"},
		{group: "c", inFlight: time.Hour},
		{group: "c"},
	}
	plain := store.standard(rows...)
	ordered := store.fifo(rows...)

	for id, want := range map[uint64][2]engine.DeliveryStatus{
		2: {{}, {}},
		3: {{Ahead: 1, Late: true}, {Ahead: 1}},
		4: {{Ahead: 1}, {Ahead: 2}},
		5: {{Ahead: 1}, {Ahead: 2, WaitsFor: 4}},
		7: {{Ahead: 2}, {Ahead: 3}},
		9: {{Ahead: 3}, {Ahead: 4, WaitsFor: 8}},
	} {
		wantEqual(t, fmt.Sprint("message ", id), [2]engine.DeliveryStatus{plain.deliveryStatus(id), ordered.deliveryStatus(id)}, want)
	}

	for _, id := range []uint64{0, 1, 10, math.MaxUint64} {
		plain.view(func(v rules.View) {
			_, err := v.Standing(id)
			wantEqual(t, fmt.Sprint("message ", id), code(err), engine.MessageGone)
		})
	}

	wantEqual(t, "a group without a row", store.standard(row{group: "a", receives: late}).deliveryStatus(1).Noisy, false)
}

func TestDeliveryStatusCapsItsCount(t *testing.T) {
	const most = engine.MaxCounted
	store := newFakeStore(t)
	q := store.fifo(row{n: most, group: "a"}, row{group: "a", inFlight: time.Hour}, row{n: 2, group: "a"})
	wantEqual(t, "DeliveryStatus at the cap", q.deliveryStatus(most+2), engine.DeliveryStatus{Ahead: most, WaitsFor: most + 1})
	wantEqual(t, "DeliveryStatus beyond the cap", q.deliveryStatus(most+3), engine.DeliveryStatus{Ahead: most, More: true, WaitsFor: most + 1})
}

func blockedGroups(q *queue, limit int) (groups []engine.BlockedGroup) {
	q.store.Helper()
	q.view(func(v rules.View) { groups = v.BlockedGroups(limit) })
	return groups
}

func TestGroupIsBlockedIfItsFirstMessageCameTwiceAndHasOthersBehindIt(t *testing.T) {
	store := newFakeStore(t)
	rows := []row{
		{group: "expired", receives: 2, age: retention}, {n: 3, group: "expired", age: time.Hour}, // 1-4
		{group: "alone", receives: 2, age: time.Hour}, {n: 2, group: "once", receives: 1, age: time.Hour}, // 5-7
		{group: "second", age: time.Hour}, {n: 2, group: "second", receives: 2, age: time.Hour}, // 8-10
		{group: "a", receives: 3, age: time.Hour}, {group: "a", receives: 2, age: time.Minute}, {group: "a"}, // 11-13
		{group: "b", receives: 2, inFlight: time.Hour}, {group: "b"}, // 14-15
	}
	want := []engine.BlockedGroup{
		{Group: "a", Head: 11, Receives: 3, Behind: 2, Since: store.in(-time.Minute)},
		{Group: "b", Head: 14, Receives: 2, Behind: 1, Since: store.in(0)},
	}

	for limit := 1; limit <= 3; limit++ {
		if got := blockedGroups(store.fifo(rows...), limit); !reflect.DeepEqual(got, want[:min(limit, 2)]) {
			t.Errorf("BlockedGroups(%d) = %+v, want %+v", limit, got, want[:min(limit, 2)])
		}
	}
	wantEqual(t, "blocked groups on a standard queue", len(blockedGroups(store.standard(rows...), 10)), 0)
}

func TestBlockedGroupsCountsUpToItsCaps(t *testing.T) {
	store := newFakeStore(t)
	for _, behind := range []int{engine.MaxCounted, engine.MaxCounted + 1} {
		q := store.fifo(row{group: "a", receives: 2}, row{n: behind, group: "a"})
		wantEqual(t, fmt.Sprintf("Behind with %d waiting messages", behind), blockedGroups(q, 1)[0].Behind, engine.MaxCounted)
	}
	for others, want := range map[int]int{rules.MaxSuspects - 1: 1, rules.MaxSuspects: 0} {
		q := store.fifo(row{n: others, group: ownGroup, receives: 2}, row{n: 2, group: "a", receives: 2})
		wantEqual(t, fmt.Sprintf("blocked groups behind %d other groups", others), len(blockedGroups(q, 1)), want)
	}
}

func TestBlockedGroupIsFoundBehindMessagesOfEveryPlace(t *testing.T) {
	for _, front := range []row{{}, {delayed: time.Hour}, {inFlight: time.Hour}, {receives: 1}} {
		front.n = 5
		q := newFakeStore(t).fifo(front, row{group: "a", receives: 2}, row{group: "a"})
		wantEqual(t, fmt.Sprintf("blocked groups behind %+v", front), len(blockedGroups(q, 1)), 1)
	}
}
