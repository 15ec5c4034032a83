package history

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/enginetest"
)

func TestStep(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	for _, c := range []struct {
		ago    time.Duration
		length time.Duration
		asked  time.Duration
		want   time.Duration
	}{
		{time.Hour, time.Hour, 0, time.Minute},
		{day, day, 0, 2 * time.Minute},
		{day, day, 20 * time.Minute, 30 * time.Minute},
		{3 * day, time.Hour, 0, time.Minute},
		{3*day + time.Minute, time.Hour, time.Minute, time.Hour},
		{30 * day, 30 * day, 0, time.Hour},
		{456 * day, 456 * day, 0, 12 * time.Hour},
		{459 * day, day, 0, day},
		{2500 * day, 2500 * day, 0, 3 * day},
	} {
		from := now.Add(-c.ago)
		if got := stepFor(Range{From: from, To: from.Add(c.length), Step: c.asked}, now); got != c.want {
			t.Errorf("stepFor(%v from %v ago, step %v) = %v, want %v", c.length, c.ago, c.asked, got, c.want)
		}
	}
}

// fixture has one queue, which was created at the start of a minute.
type fixture struct {
	*testing.T
	engine  *engine.Engine
	name    engine.QueueName
	created time.Time
}

func withFixture(t *testing.T, test func(f *fixture)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := enginetest.New(t, enginetest.Options{Engine: engine.Options{Clock: engine.NewSystemClock()}}).Engine
		f := &fixture{
			T:       t,
			engine:  e,
			name:    engine.QueueName{Namespace: engine.Namespace{Account: "1", Region: "r"}, Name: "q"},
			created: time.Now(),
		}
		f.check(RecordStart(t.Context(), e))
		_, err := e.CreateQueue(t.Context(), engine.Principal{}, engine.CreateQueueParams{Name: f.name, Settings: engine.Settings{Retention: day, MaxMessageBytes: 1024}})
		f.check(err)
		test(f)
	})
}

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) open(action engine.Action) engine.Grant {
	g, err := f.engine.Open(f.Context(), engine.Principal{}, action, f.name)
	f.check(err)
	return g
}

func (f *fixture) send() {
	_, err := f.open(engine.ActionSend).Send(f.Context(), []engine.NewMessage{{Message: engine.Message{Body: "a"}}})
	f.check(err)
}

// wantPeriods checks a range of the history. periods has "sent/visible/age" for each period, or "-" for a gap.
func (f *fixture) wantPeriods(r Range, periods string) {
	f.Helper()
	series, err := Read(f.Context(), f.engine, f.open(engine.ActionInspect), r)
	f.check(err)

	var got []string
	for _, p := range series.Periods {
		text := fmt.Sprintf("%d/%d/%.0f", p.Sent, p.Peak.Visible, p.Peak.Age.Seconds())
		if p.IsGap {
			text = "-"
		}
		got = append(got, text)
	}
	if strings.Join(got, " ") != periods {
		f.Errorf("Read(%+v) as sent/visible/age:\ngot  %s\nwant %s", r, strings.Join(got, " "), periods)
	}
}

func TestIdlePeriodsAreFilled(t *testing.T) {
	withFixture(t, func(f *fixture) {
		time.Sleep(90 * time.Second)
		f.send()
		time.Sleep(2 * time.Minute)
		f.send()
		f.check(f.open(engine.ActionPurge).Purge(f.Context()))
		f.send()
		time.Sleep(100 * time.Second)

		f.wantPeriods(Range{From: f.created.Add(-time.Minute)}, "- 0/0/0 1/1/30 0/1/90 2/2/120 0/1/90 0/1/100")
		f.wantPeriods(Range{From: f.created.Add(2 * time.Minute), To: f.created.Add(3 * time.Minute)}, "0/1/90")
		f.wantPeriods(Range{From: f.created, Step: 5 * time.Minute}, "3/2/120 0/1/100")
	})
}

func TestTimeWithoutAServerIsAGap(t *testing.T) {
	withFixture(t, func(f *fixture) {
		time.Sleep(90 * time.Second)
		f.check(RecordStop(f.Context(), f.engine))
		time.Sleep(2 * time.Minute)
		f.check(RecordStart(f.Context(), f.engine))

		time.Sleep(2 * time.Minute)
		f.send()
		time.Sleep(3 * time.Minute) // it crashes somewhere in this time
		f.check(RecordStart(f.Context(), f.engine))

		time.Sleep(time.Second)
		f.wantPeriods(Range{From: f.created}, "0/0/0 0/0/0 - 0/0/0 0/0/0 1/1/30 - - 0/1/181")
	})
}
