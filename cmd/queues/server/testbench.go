package server

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"queues/cmd/queues/dev/state"
	"queues/engine/testbench/clock"
	"queues/engine/testbench/fault"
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
	state *state.State
	// stopSkipping is nil without --skip-time.
	stopSkipping func()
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

// banner returns the console's notice about injected faults and a changed clock, or "". b may be nil.
func (b *testBench) banner() string {
	if b == nil {
		return ""
	}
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

// testBenchAPI returns the admin port's /test/ API for resets, snapshots, fault injection and clock
// control, or nil if these test features are disabled.
func (s *Server) testBenchAPI() *testbench.Bench {
	b := s.bench
	if b == nil {
		return nil
	}
	b.state.File = s.fileWatcher
	o := testbench.Options{
		Engine:    s.engine,
		Home:      s.Home(),
		Endpoint:  s.endpoint,
		Log:       s.log,
		Faults:    b.faults,
		Clock:     b.clock,
		SaveTime:  func(ctx context.Context) error { return clock.Persist(ctx, s.store) },
		Recent:    s.recent,
		Consumers: s.consumers,
		Topics:    s.topics,
		Reset:     b.state.Reset,
	}
	if b.state.Embedded != nil {
		o.Snapshots = b.state
	}
	return testbench.New(o)
}
