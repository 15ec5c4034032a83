package dev

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"queues/cmd/queues/dev/state"
	"queues/engine/store/sqlite"
	"queues/engine/testbench/clock"
	"queues/engine/testbench/fault"
	"queues/gateway"
	"queues/gateway/admin/testbench"
)

// BadDay holds the flags of "queues dev" that inject a preset of faults.
type BadDay struct {
	On   bool   `name:"bad-day" env:"QUEUES_BAD_DAY" help:"Inject the faults that AWS occasionally produces, such as duplicates, lost deletes, throttling and errors."`
	Seed *int64 `name:"bad-day-seed" env:"QUEUES_BAD_DAY_SEED" placeholder:"N" help:"Random seed for --bad-day, which this flag implies. The same seed produces the same faults (default: 0)."`
}

// testBench holds what "queues dev" adds for tests.
type testBench struct {
	faults *fault.Injector
	// clock is nil if tests cannot move the time, as with PostgreSQL.
	clock *clock.Clock
}

// testClock returns the clock that tests may move; nil for none.
func (c *Config) testClock() *clock.Clock {
	clock, _ := c.Clock.(*clock.Clock)
	return clock
}

func newTestBench(c *Config, log *slog.Logger) (*testBench, error) {
	b := &testBench{faults: fault.New(log), clock: c.testClock()}
	if !c.BadDay.On && c.BadDay.Seed == nil {
		return b, nil
	}

	rule := fault.Rule{Kind: fault.BadDay, Lasting: true}
	if c.BadDay.Seed != nil {
		rule.Seed = *c.BadDay.Seed
	}

	log.Info("injecting the faults of a bad day", slog.Int64("seed", rule.Seed))
	_, err := b.faults.Add(rule)
	return b, err
}

// notice returns the console's notice about injected faults and a changed clock, or "".
func (b *testBench) notice() string {
	var kinds, sentences []string
	for _, rule := range b.faults.List() {
		kinds = append(kinds, string(rule.Kind))
	}
	slices.Sort(kinds)
	if len(kinds) > 0 {
		sentences = append(sentences, "Faults are set: "+strings.Join(slices.Compact(kinds), ", ")+".")
	}

	if b.clock != nil {
		state := b.clock.State()
		ahead := state.Ahead.Round(time.Second)
		switch {
		case state.Frozen:
			sentences = append(sentences, "The clock is frozen.")
		case ahead > 0:
			sentences = append(sentences, "The clock is "+ahead.String()+" ahead.")
		case ahead < 0:
			sentences = append(sentences, "The clock is "+ahead.Abs().String()+" behind.")
		}
	}
	return strings.Join(sentences, " ")
}

// injectFaults wraps an API so that the faults of the test bench apply to its requests.
func (s *session) injectFaults(api gateway.API, isSQS bool) gateway.API {
	return gateway.FaultyAPI{API: api, Faults: s.bench.faults, PartialSends: isSQS}
}

// testBenchAPI returns the admin port's /test/ API for resets, fault injection and clock control.
func (s *session) testBenchAPI(endpoint func(host string) string) *testbench.Bench {
	embedded, _ := s.Store.(*sqlite.Store)
	data := &state.State{
		Recent:        s.Recent,
		Sampler:       s.Sampler,
		Embedded:      embedded,
		Wakeups:       s.Wakeups,
		Consumers:     s.Consumers,
		Subscriptions: s.Services.Subscriptions,
		Topics:        s.Services.Topics,
		Alarms:        s.Services.Alarms,
		File:          s.Watcher,
	}

	o := testbench.Options{
		Engine:    s.Services.Engine,
		Home:      s.Home(),
		Endpoint:  endpoint,
		Log:       s.Log,
		Faults:    s.bench.faults,
		Clock:     s.bench.clock,
		SaveTime:  func(ctx context.Context) error { return clock.Persist(ctx, s.Store) },
		Recent:    s.Recent,
		Consumers: s.Consumers,
		Topics:    s.Services.Topics,
		Reset:     data.Reset,
	}
	return testbench.New(o)
}
