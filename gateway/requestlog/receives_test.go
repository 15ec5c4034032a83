package requestlog_test

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/gateway/gatewaytest"
	"queues/gateway/requestlog"
	"queues/protocol"
	"queues/protocol/sqs"
)

func TestReceivesReportWhoHeldAMessage(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	e.create("dead", "")
	q := e.create("q", `"RedrivePolicy":"{\"deadLetterTargetArn\":\"arn:aws:sqs:us-east-1:000000000000:dead\",\"maxReceiveCount\":3}"`)
	start := e.clock.Now()

	e.do("shop", "SendMessage", "q", body)
	id, stale := e.receive("a", "q")
	e.clock.Advance(time.Minute)
	_, handle := e.receive("b", "q")

	e.clock.Advance(time.Second)
	e.do("b", "ChangeMessageVisibility", "q", handle, `"VisibilityTimeout":0`)
	_, handle = e.receive("c", "q")
	e.do("c", "ChangeMessageVisibility", "q", handle, `"VisibilityTimeout":50`)

	e.clock.Advance(time.Minute)
	e.do("c", "ReceiveMessage", "q")
	e.do("a", "DeleteMessage", "q", stale) // deletes nothing, because the message is a dead letter by now
	_, handle = e.receive("d", "dead")

	var got []string
	var ends []requestlog.End
	for _, r := range e.Receives(id) {
		got = append(got, fmt.Sprint(r.Number, " ", r.Name, " ", r.At.Sub(start), r.Until.Sub(r.At), r.Queue == q))
		ends = append(ends, r.End)
	}
	wantEqual(t, "receives", got, []string{"1 a 0s 30s true", "2 b 1m0s 1s true", "3 c 1m1s 50s true", "4 d 2m1s 30s false"})
	wantEqual(t, "the ends in Receives()", ends, []requestlog.End{requestlog.DeletedLate, requestlog.Released, requestlog.TimedOut, requestlog.InFlight})

	e.do("d", "DeleteMessage", "dead", handle)
	wantEqual(t, "receives after a delete", len(e.Receives(id)), 3)
}

func TestRunOfLateDeletes(t *testing.T) {
	t.Parallel()
	type deletion struct {
		receives int
		held     time.Duration
	}
	late := deletion{receives: 1, held: time.Minute}
	punctual := deletion{receives: 1}
	lastCopy := deletion{receives: 2}

	for name, test := range map[string]struct {
		deletes []deletion
		want    int64
	}{
		"EveryJobRunsTwice":               {slices.Repeat([]deletion{late, lastCopy}, 4), 4},
		"LastCopyIsDeletedFirst":          {slices.Repeat([]deletion{lastCopy, late, late}, 4), 8},
		"OccasionalLateDelete":            {slices.Repeat([]deletion{punctual, late, lastCopy}, 4), 1},
		"EndsWithPunctualDelete":          {[]deletion{late, late, late, lastCopy, punctual}, 0},
		"EndsIfAllMessagesAreRedelivered": {[]deletion{late, late, lastCopy, lastCopy, lastCopy}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, gatewaytest.Options{})
			start := e.clock.Now()

			for i, d := range test.deletes {
				ref := engine.Ref(strconv.Itoa(i))
				delivery := engine.Delivery{Ref: ref, Receives: d.receives, Deadline: e.clock.Now().Add(30 * time.Second)}
				e.trace("worker", engine.ActionReceive, idOf(0)).Received([]engine.Delivery{delivery})
				e.clock.Advance(d.held)
				e.trace("worker", engine.ActionAcknowledge, idOf(0)).Acknowledged([]engine.Ref{ref}, []error{nil})
			}

			wantEqual(t, "LateDeletes().Count", e.LateDeletes(idOf(0), start).Count, test.want)
		})
	}
}

// observed is a request that has only an observer.
type observed struct {
	engine.RequestInfo
	trace requestlog.Trace
}

func (o *observed) Observer() engine.Observer { return &o.trace }

func TestAnUndoneReceiveIsForgotten(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	e.create("q", "")
	e.do("shop", "SendMessage", "q", body)
	caller := compat.Caller{Account: home.Account, Region: home.Region, Request: &observed{trace: e.Begin(requestlog.Who{})}}
	res, err := compat.New(e.engine).Do(t.Context(), caller, protocol.Call{
		Operation: sqs.ReceiveMessage,
		Input:     &sqs.ReceiveMessageInput{QueueURL: new("/000000000000/q")},
	})
	if err != nil {
		t.Fatal(err)
	}

	res.Undo(t.Context())
	id, _ := e.receive("worker", "q")
	wantEqual(t, "receives", len(e.Receives(id)), 1)
}

func TestOnlyUndeletedReceivesAreRetained(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	trace := e.trace("a", engine.ActionReceive, idOf(0))
	receive := func(n int) []engine.Ref {
		d := engine.Delivery{
			Message:  engine.Message{ID: idOf(n)},
			Ref:      engine.Ref(strconv.Itoa(n)),
			Receives: 1,
			Deadline: e.clock.Now().Add(time.Hour),
		}
		trace.Received([]engine.Delivery{d})
		return []engine.Ref{d.Ref}
	}
	known := func() []int { return []int{len(e.Receives(idOf(0))), len(e.Receives(idOf(1)))} }

	receive(0) // and again below, as with an attempt id
	for n := range requestlog.MaxReceives {
		trace.Acknowledged(receive(-1-n), []error{nil})
		receive(n)
	}
	wantEqual(t, "at the bound", known(), []int{1, 1})
	receive(requestlog.MaxReceives)
	wantEqual(t, "past the bound", known(), []int{0, 1})
}
