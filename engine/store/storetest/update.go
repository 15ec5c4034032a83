package storetest

import (
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

func updateTests() []test {
	return []test{
		{"SettingsAndTags", testUpdateSettingsAndTags},
		{"Touch", testUpdateTouch},
		{"FailureChangesNothing", testUpdateFailureChangesNothing},
		{"PanicChangesNothing", testUpdatePanicChangesNothing},
		{"OnlySettingsAndTagsCount", testUpdateOnlySettingsAndTagsCount},
		{"ChangeEditsACopy", testUpdateChangeEditsACopy},
		{"OldSnapshotsStay", testUpdateOldSnapshotsStay},
		{"EveryChangeCounts", testUpdateEveryChangeCounts},
		{"DelayIsForNewMessages", testUpdateDelayIsForNewMessages},
		{"TimeoutIsForNewReceives", testUpdateTimeoutIsForNewReceives},
	}
}

func testUpdateSettingsAndTags(t testing.TB, e *env) {
	before := e.create("q")
	e.create("other")
	e.send(before, "a")
	want := *before
	want.Settings = fullSettings()
	want.Tags = map[string]string{"k": "v", "": ""}
	want.Delay = 0

	got := e.update(before, func(q *engine.Queue) {
		q.Settings = fullSettings()
		q.Tags = map[string]string{"k": "v", "": ""}
		q.Delay = 0
	})
	if d := diffQueues(&want, got); d != "" {
		t.Errorf("result (-want +got):\n%s", d)
	}
	if d := diffQueues(&want, e.find(named("q"))); d != "" {
		t.Errorf("found (-want +got):\n%s", d)
	}

	want.Tags = nil
	want.Redrive = nil
	want.Extra = nil
	want.Paused = false
	e.update(before, func(q *engine.Queue) {
		clear(q.Tags)
		q.Redrive = nil
		q.Extra = nil
		q.Paused = false
	})
	if d := diffQueues(&want, e.find(named("q"))); d != "" {
		t.Errorf("found after taking things away (-want +got):\n%s", d)
	}
	if other := e.find(named("other")); len(other.Tags) != 0 || other.Retention != defaults().Retention {
		t.Errorf("another queue changed: %+v; want no tags and the default retention", other)
	}
	e.wantReceive(before, "a")
}

func testUpdateTouch(t testing.TB, e *env) {
	q := e.create("q")
	e.clock.Advance(time.Hour)
	e.update(q, func(q *engine.Queue) { q.Tags = map[string]string{"k": "v"} })
	if got := e.find(named("q")).Modified; !got.Equal(q.Modified) {
		t.Errorf("Modified moved to %v without Touch, want %v", got, q.Modified)
	}

	got, err := e.store.UpdateQueue(t.Context(), engine.UpdateQueueParams{
		Queue:  q.ID,
		Touch:  true,
		Change: func(*engine.Queue) error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}

	if want := q.Modified.Add(time.Hour); !got.Modified.Equal(want) || !e.find(named("q")).Modified.Equal(want) {
		t.Errorf("Modified is %v, want %v", got.Modified, want)
	}
	if !got.Created.Equal(q.Created) {
		t.Errorf("Created moved to %v, want %v", got.Created, q.Created)
	}
}

func testUpdateFailureChangesNothing(t testing.TB, e *env) {
	before := e.create("q", func(p *engine.CreateQueueParams) {
		p.Settings.Redrive = fullSettings().Redrive
		p.Settings.Extra = map[string]string{"a": "1"}
		p.Tags = map[string]string{"k": "v"}
	})
	before = e.find(before.Name)

	sentinel := errors.New("no")
	e.clock.Advance(time.Hour)
	_, err := e.store.UpdateQueue(t.Context(), engine.UpdateQueueParams{
		Queue: before.ID,
		Touch: true,
		Change: func(q *engine.Queue) error {
			mutateQueue(q)
			return sentinel
		},
	})
	if err != sentinel { //nolint:errorlint // The contract promises the very error.
		t.Errorf("the error is %v, want the one of Change itself", err)
	}
	wantUnmutated(t, e)
}

// mutateQueue modifies the settings and tags of q in place, to detect memory that is shared with the store.
func mutateQueue(q *engine.Queue) {
	q.Delay = time.Hour
	q.Retention = time.Millisecond
	q.Redrive.MaxReceives = 99
	q.Extra["a"] = "spoilt"
	q.Tags["k"] = "spoilt"
	q.Tags["more"] = "x"
}

// wantUnmutated checks that a failed update with mutateQueue left the stored queue unchanged.
func wantUnmutated(t testing.TB, e *env) {
	t.Helper()
	q := e.find(named("q"))
	if q.Delay != 0 || q.Retention != defaults().Retention || q.Redrive.MaxReceives != 3 ||
		q.Extra["a"] != "1" || len(q.Tags) != 1 || q.Tags["k"] != "v" || !q.Modified.Equal(q.Created) {
		t.Errorf("the queue after a failed update is %+v, want the settings, tags and times of its creation", q)
	}
	e.send(q, "a")
	e.wantReceiveOnly(q, "a")
}

func testUpdatePanicChangesNothing(t testing.TB, e *env) {
	q := e.create("q", func(p *engine.CreateQueueParams) {
		p.Settings.Redrive = fullSettings().Redrive
		p.Settings.Extra = map[string]string{"a": "1"}
		p.Tags = map[string]string{"k": "v"}
	})

	err := func() (err error) {
		defer func() {
			if recover() != nil {
				err = errors.New("panicked")
			}
		}()
		_, err = e.store.UpdateQueue(t.Context(), engine.UpdateQueueParams{
			Queue: q.ID,
			Touch: true,
			Change: func(q *engine.Queue) error {
				mutateQueue(q)
				panic("in Change")
			},
		})
		return err
	}()

	if err == nil {
		t.Error("UpdateQueue succeeded though Change panicked")
	}
	wantUnmutated(t, e)
}

func testUpdateOnlySettingsAndTagsCount(t testing.TB, e *env) {
	before := e.create("q")
	e.update(before, func(q *engine.Queue) {
		q.ID = engine.QueueID(uuid.New())
		q.Slug = "que_000000000000"
		q.Name = named("stolen")
		q.Kind = engine.FIFO
		q.Created = q.Created.Add(time.Hour)
		q.Modified = q.Modified.Add(time.Hour)
		q.Delay = time.Second
	})

	want := *before
	want.Delay = time.Second
	if d := diffQueues(&want, e.find(named("q"))); d != "" {
		t.Errorf("found (-want +got):\n%s", d)
	}
	_, err := e.store.FindQueue(t.Context(), named("stolen"))
	wantCode(t, "FindQueue of a name set in Change", err, engine.QueueNotFound)
}

func testUpdateChangeEditsACopy(t testing.TB, e *env) {
	q := e.create("q")
	settings := fullSettings()
	tags := map[string]string{"k": "v"}
	var escaped *engine.Queue
	e.update(q, func(q *engine.Queue) {
		q.Settings = settings
		q.Tags = tags
		escaped = q
	})

	settings.Redrive.MaxReceives = 99
	settings.Extra["Policy"] = "changed"
	tags["k"] = "changed"
	escaped.Tags["more"] = "x"
	escaped.Delay = time.Hour

	got := e.find(named("q"))
	if got.Redrive.MaxReceives != 3 || got.Extra["Policy"] != fullSettings().Extra["Policy"] ||
		len(got.Tags) != 1 || got.Tags["k"] != "v" || got.Delay != fullSettings().Delay {
		t.Errorf("the queue is %+v after the caller changed its copy, want fullSettings and the tag k=v", got)
	}
}

func testUpdateOldSnapshotsStay(t testing.TB, e *env) {
	e.create("q", func(p *engine.CreateQueueParams) {
		p.Settings = fullSettings()
		p.Tags = map[string]string{"k": "v"}
	})
	old := e.find(named("q"))
	keep := copyQueue(old)
	e.update(old, func(q *engine.Queue) {
		q.Redrive.MaxReceives = 99
		q.Extra["Policy"] = "new"
		q.Tags["k"] = "new"
		q.Delay = time.Hour
	})
	if d := diffQueues(keep, old); d != "" {
		t.Errorf("a snapshot changed (-want +got):\n%s", d)
	}
}

func testUpdateEveryChangeCounts(t testing.TB, e *env) {
	const (
		workers = 8
		rounds  = 25
	)
	q := e.create("q")

	parallel(t, workers, func(w int) error {
		for range rounds {
			_, err := e.store.UpdateQueue(t.Context(), engine.UpdateQueueParams{
				Queue: q.ID,
				Change: func(q *engine.Queue) error {
					q.MaxMessageBytes++
					return nil
				},
			})
			if err != nil {
				return err
			}
		}
		return nil
	})

	if got, want := e.find(named("q")).MaxMessageBytes, defaults().MaxMessageBytes+workers*rounds; got != want {
		t.Errorf("the counter is at %d, want %d", got, want)
	}
}

func testUpdateDelayIsForNewMessages(_ testing.TB, e *env) {
	q := e.create("q", withDelay(time.Minute))
	e.send(q, "a")
	e.update(q, func(q *engine.Queue) { q.Delay = 0 })
	e.send(q, "b")
	e.wantReceive(q, "b")
	e.clock.Advance(time.Minute)
	e.wantReceive(q, "a b")
}

func testUpdateTimeoutIsForNewReceives(_ testing.TB, e *env) {
	q := e.create("q", withTimeout(time.Minute))
	e.send(q, "a b")
	e.wantReceiveOne(q, "a")
	e.update(q, func(q *engine.Queue) { q.VisibilityTimeout = time.Second })
	e.wantReceiveOne(q, "b")
	e.clock.Advance(time.Second)
	e.wantReceive(q, "b")
	e.clock.Advance(time.Minute)
	e.wantReceive(q, "a b")
}
