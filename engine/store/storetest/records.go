package storetest

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

func recordTests() []test {
	return []test{
		{"Change", testRecordsChange},
		{"Get", testRecordsGet},
		{"StaleVersion", testRecordsStaleVersion},
		{"VersionsAreNeverReused", testRecordsVersionsAreNeverReused},
		{"Pages", testRecordsPages},
		{"Value", testRecordsValue},
		{"OneOfManyWins", testRecordsOneOfManyWins},
		{"Restart", testRecordsRestart},
	}
}

// putRecord stores a record over the version that it has.
func putRecord(e *env, r engine.Record) engine.Record {
	e.t.Helper()
	stored, err := e.store.PutRecord(e.t.Context(), r)
	if err != nil {
		e.t.Fatalf("PutRecord(%s/%s): %v", r.Kind, r.Key, err)
	}
	return stored
}

// wantRecords checks all stored records of a kind.
func wantRecords(e *env, kind string, want ...engine.Record) {
	e.t.Helper()
	got, err := e.store.Records(e.t.Context(), engine.ListRecordsParams{Kind: kind, Limit: 100})
	if err != nil {
		e.t.Fatalf("Records: %v", err)
	}
	if diff := cmp.Diff(want, got); diff != "" && len(want)+len(got) > 0 {
		e.t.Errorf("records of kind %q (-want +got):\n%s", kind, diff)
	}
}

func record(kind, key, value string) engine.Record {
	return engine.Record{Kind: kind, Key: key, Value: []byte(value)}
}

func testRecordsChange(t testing.TB, e *env) {
	wantRecords(e, "a")
	r := putRecord(e, record("a", "k", "one"))
	if r.Version == 0 || string(r.Value) != "one" {
		t.Errorf("PutRecord = %+v, want a version and the value one", r)
	}
	wantRecords(e, "a", r)
	wantRecords(e, "b")
	wantRecords(e, "")

	r.Value = []byte("two")
	changed := putRecord(e, r)
	if changed.Version == r.Version {
		t.Error("a change left the version as it was")
	}
	wantRecords(e, "a", changed)

	changed.Value = nil
	if gone := putRecord(e, changed); gone.Version != 0 {
		t.Errorf("the record that was removed has the version %d, want 0", gone.Version)
	}
	wantRecords(e, "a")
}

// testRecordsGet finds a record by its exact kind and key, among keys of any length.
func testRecordsGet(t testing.TB, e *env) {
	gone := putRecord(e, record("a", "gone", "v"))
	gone.Value = nil
	all := []engine.Record{
		putRecord(e, gone),
		putRecord(e, record("a", "j~", "before")),
		putRecord(e, record("a", "k", "one")),
		putRecord(e, record("a", "kk", "")),
		putRecord(e, record("b", "k", "of another kind")),
		{Kind: "a", Key: "j"},
		{Kind: "c", Key: "k"},
	}

	for _, want := range all {
		got, err := e.store.Record(t.Context(), want.Kind, want.Key)
		if err != nil {
			t.Fatalf("Record: %v", err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("record %s/%s (-want +got):\n%s", want.Kind, want.Key, diff)
		}
	}
}

func testRecordsStaleVersion(_ testing.TB, e *env) {
	r := putRecord(e, record("a", "k", "one"))
	again := r
	again.Value = []byte("two")
	again = putRecord(e, again)
	gone := r
	gone.Value = nil
	for _, stale := range []engine.Record{r, gone, record("a", "k", "new"), {Kind: "a", Key: "other", Version: again.Version, Value: []byte("x")}} {
		_, err := e.store.PutRecord(e.t.Context(), stale)
		wantCode(e.t, "PutRecord of a stale version", err, engine.RecordChanged)
	}
	wantRecords(e, "a", again)
}

func testRecordsVersionsAreNeverReused(t testing.TB, e *env) {
	seen := make(map[int64]bool)
	for range 20 {
		r := putRecord(e, record("a", "k", "v"))
		if seen[r.Version] {
			t.Fatalf("PutRecord returned the version %d again, want a new version", r.Version)
		}
		seen[r.Version] = true
		r.Value = nil
		putRecord(e, r)
	}
}

func testRecordsPages(t testing.TB, e *env) {
	var want []string
	for i := range 25 {
		key := fmt.Sprintf("%02d", i)
		putRecord(e, record("b", key, key))
		want = append(want, key)
	}
	putRecord(e, record("a", "z", "before"))
	putRecord(e, record("c", "", "behind"))

	var got []string
	p := engine.ListRecordsParams{Kind: "b", Limit: 10}
	for pages := 0; ; pages++ {
		page, err := e.store.Records(t.Context(), p)
		if err != nil {
			t.Fatal(err)
		}
		if len(page) == 0 || pages > 3 {
			break
		}
		for _, r := range page {
			got = append(got, r.Key)
		}
		p.After = got[len(got)-1]
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("keys over all pages (-want +got):\n%s", diff)
	}
}

// testRecordsValue stores values that a careless store would corrupt, and checks
// that the caller's later changes do not affect them.
func testRecordsValue(_ testing.TB, e *env) {
	for kind, value := range map[string]string{"empty": "", "odd": "\x00\xff", "long": strings.Repeat("x", engine.MaxRecordBytes)} {
		r := record(kind, "k", value)
		putRecord(e, r)
		clear(r.Value)
		got, err := e.store.Records(e.t.Context(), engine.ListRecordsParams{Kind: kind, Limit: 1})
		if err != nil || len(got) != 1 || string(got[0].Value) != value {
			e.t.Errorf("Records(%s) returned %d records, %v; want one with its value of %d bytes unchanged", kind, len(got), err, len(value))
		}
	}
}

// testRecordsOneOfManyWins counts up in a record from many goroutines: no count is lost.
func testRecordsOneOfManyWins(t testing.TB, e *env) {
	const (
		workers = 6
		each    = 20
	)
	putRecord(e, record("a", "n", strings.Repeat("x", 0)))

	parallel(t, workers, func(int) error {
		for done := 0; done < each; {
			all, err := e.store.Records(t.Context(), engine.ListRecordsParams{Kind: "a", Limit: 1})
			if err != nil {
				return err
			}
			r := all[0]
			r.Value = append(r.Value[:len(r.Value):len(r.Value)], 'x')
			_, err = e.store.PutRecord(t.Context(), r)
			switch {
			case err == nil:
				done++
			case engine.ErrorCode(err) != engine.RecordChanged:
				return err
			}
		}
		return nil
	})

	all, err := e.store.Records(t.Context(), engine.ListRecordsParams{Kind: "a", Limit: 1})
	if err != nil || len(all[0].Value) != workers*each {
		t.Errorf("the record counts %d, %v, want %d", len(all[0].Value), err, workers*each)
	}
}

func testRecordsRestart(_ testing.TB, e *env) {
	if !e.h.Features.Persistent {
		return
	}
	kept := putRecord(e, record("a", "kept", "v"))
	gone := putRecord(e, record("a", "gone", "v"))
	gone.Value = nil
	putRecord(e, gone)
	e.reopen()
	wantRecords(e, "a", kept)
	kept.Value = []byte("w")
	wantRecords(e, "a", putRecord(e, kept))
}

func leaseTests() []test {
	return []test{
		{"OneHolder", testLeasesOneHolder},
		{"Expires", testLeasesExpires},
		{"Race", testLeasesRace},
	}
}

// tryLease asks for a lease for a minute.
func tryLease(e *env, name, holder string, span time.Duration) bool {
	e.t.Helper()
	got, err := e.store.Lease(e.t.Context(), engine.LeaseParams{Name: name, Holder: holder, For: span})
	if err != nil {
		e.t.Fatalf("Lease: %v", err)
	}
	return got
}

func testLeasesOneHolder(t testing.TB, e *env) {
	steps := []struct {
		name   string
		holder string
		span   time.Duration
		want   bool
	}{
		{"n", "a", time.Minute, true},
		{"n", "b", time.Minute, false},
		{"other", "b", time.Minute, true},
		{"n", "b", 0, false}, // not b's to release
		{"n", "b", time.Minute, false},
		{"n", "a", time.Minute, true},
		{"n", "a", 0, false},
		{"n", "b", time.Minute, true},
		{"n", "a", time.Minute, false},
	}

	for i, s := range steps {
		if got := tryLease(e, s.name, s.holder, s.span); got != s.want {
			t.Errorf("step %d, %s for %v by %s: %v, want %v", i, s.name, s.span, s.holder, got, s.want)
		}
	}
}

func testLeasesExpires(t testing.TB, e *env) {
	tryLease(e, "n", "a", time.Minute)
	e.clock.Advance(30 * time.Second)
	tryLease(e, "n", "a", time.Minute) // from now on
	e.clock.Advance(time.Minute - time.Millisecond)
	if tryLease(e, "n", "b", time.Minute) {
		t.Error("Lease by b = true before a's lease expired, want false")
	}
	e.clock.Advance(time.Millisecond)
	if !tryLease(e, "n", "b", time.Minute) || tryLease(e, "n", "a", time.Minute) {
		t.Error("after a's lease expired, Lease rejected b or accepted a; want b to hold it")
	}
}

func testLeasesRace(t testing.TB, e *env) {
	var holders atomic.Int64
	parallel(t, 8, func(w int) error {
		got, err := e.store.Lease(t.Context(), engine.LeaseParams{Name: "n", Holder: fmt.Sprint(w), For: time.Minute})
		if err != nil {
			return err
		}

		if got {
			holders.Add(1)
		}
		return nil
	})
	if n := holders.Load(); n != 1 {
		t.Errorf("%d holders got one lease, want 1", n)
	}
}

func nodeTests() []test {
	return []test{
		{"ReportsOfOthers", testNodesReportsOfOthers},
		{"DeadNode", testNodesDeadNode},
	}
}

// testNodesReportsOfOthers checks that every node gets the reports of one node's commits.
func testNodesReportsOfOthers(t testing.TB, e *env) {
	q := e.create("q")
	heard := make(chan engine.Report, 1000)
	node := e.h.Open(t, e.dir, e.clock, func(all []engine.Report) {
		for _, r := range all {
			heard <- r
		}
	})
	defer func() {
		if err := node.Close(); err != nil {
			t.Errorf("Close: %v", err)
		}
	}()

	awaitReport := func(what string, holds func(engine.Report) bool) {
		t.Helper()
		limit := time.NewTimer(30 * time.Second) //nolint:forbidigo // notifications from other nodes travel in real time
		defer limit.Stop()
		for {
			select {
			case r := <-heard:
				if r.Queue == q.ID && holds(r) {
					return
				}
			case <-limit.C:
				t.Fatalf("the other node did not hear of %s", what)
			}
		}
	}

	e.send(q, "a")
	awaitReport("a send", func(r engine.Report) bool { return r.Ready > 0 })
	e.sendLater(q, time.Minute, "b")
	awaitReport("a delay", func(r engine.Report) bool { return !r.Due.IsZero() })
	e.delete(q)
	awaitReport("a deletion", func(r engine.Report) bool { return r.Deleted })
}

// testNodesDeadNode closes one node: the others go on with what it had.
func testNodesDeadNode(t testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	node := e.h.Open(t, e.dir, e.clock, func([]engine.Report) {})
	r, err := node.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})
	if err := errors.Join(err, node.Close()); err != nil || len(r.Messages) != 1 {
		t.Fatalf("received %d messages, %v; want 1", len(r.Messages), err)
	}
	e.wantAck(q, engine.RejectStale, refsOf(r.Messages), ok)
	e.wantReceive(q, "b")
}
