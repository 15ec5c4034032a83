package server

import (
	"log/slog"
	"slices"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/testbench/fault"
	"queues/gateway"
)

// BadDay has the flags of "queues dev" for the preset of faults.
type BadDay struct {
	On   bool   `name:"bad-day" env:"QUEUES_BAD_DAY" help:"Behave like AWS on a bad day: inject duplicates, lost deletes, throttles, errors and more."`
	Seed *int64 `name:"bad-day-seed" env:"QUEUES_BAD_DAY_SEED" placeholder:"N" help:"Choose other faults for --bad-day, which it implies. The same seed gives the same faults (0)."`
}

// openFaults makes the test bench's injector, and hooks it into the engine.
func (a *App) openFaults(o *engine.Options) error {
	if !a.config.TestBench {
		return nil
	}
	a.faults = fault.New(a.log)
	o.Admit = a.faults.Admit
	rule := fault.Rule{Kind: fault.BadDay, Lasting: true}
	if day := a.config.BadDay; day.Seed != nil {
		rule.Seed = *day.Seed
	} else if !day.On {
		return nil
	}
	a.log.Info("injecting the faults of a bad day", slog.Int64("seed", rule.Seed))
	_, err := a.faults.Add(rule)
	return err
}

// faulty exposes a door to the test bench's faults, if there is a bench.
func (a *App) faulty(door gateway.API, partialSends bool) gateway.API {
	if a.faults == nil {
		return door
	}
	return gateway.FaultyAPI{API: door, Faults: a.faults, PartialSends: partialSends}
}

// benchBanner tells the console how the test bench alters the server.
func (a *App) benchBanner() string {
	if a.faults == nil {
		return ""
	}
	var kinds, sentences []string
	for _, rule := range a.faults.List() {
		kinds = append(kinds, string(rule.Kind))
	}
	if slices.Sort(kinds); len(kinds) > 0 {
		sentences = append(sentences, "Faults are set: "+strings.Join(slices.Compact(kinds), ", ")+".")
	}
	if clock := a.config.testClock(); clock != nil {
		state := clock.State()
		switch ahead := state.Ahead.Round(time.Second); {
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
