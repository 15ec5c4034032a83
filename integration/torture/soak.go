//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

const (
	// soakRound is how long one load works; then everything is checked, the
	// queues are emptied and the next one begins, so that a history stays small.
	soakRound = time.Minute
	// soakSamples is how many samples a soak has, within the limits on their
	// interval.
	soakSamples = 500
	soakOften   = 200 * time.Millisecond
	soakSeldom  = 5 * time.Second
	// soakSay is how often progress is printed.
	soakSay = 10 * time.Second
)

// soakTrial is the state of the "soak" part.
type soakTrial struct {
	*torture
	dir      string
	data     string
	endpoint string
	server   *server
	client   *wire.Client
	churn    *churnClients
	samples  []usage
	rounds   int
	calls    uint64
	events   int
	stored   int
	pushed   int
	// unwatched counts the rounds in which the store was never idle long enough to be copied.
	unwatched int
}

// soak runs the "soak" part.
func soak(ctx context.Context, t *torture) error {
	s := &soakTrial{torture: t, dir: filepath.Join(t.dir, "soak"), client: wire.New()}
	s.data = filepath.Join(s.dir, "data")

	var err error
	if s.server, err = startServer(t.server, s.data, nil, "--admin=localhost:0"); err != nil {
		return err
	}
	defer func() { s.server.Kill() }()
	if err := s.server.Await(); err != nil {
		return err
	}
	s.client.Use(s.server.URL())

	if err := load.Create(ctx, s.client); err != nil {
		return err
	}

	endpoint := httptest.NewServer(http.HandlerFunc(flakyEndpoint))
	defer endpoint.Close()
	s.endpoint = endpoint.URL
	if a := subscribe(ctx, s.client, pushedQueue, s.endpoint); a.Outcome != history.Done {
		return fmt.Errorf("cannot create %s and its subscription: status %d %s %s", pushedQueue, a.Status, a.Code, a.Message)
	}
	if err := watchAllQueues(ctx, s.server.AdminURL()); err != nil {
		return err
	}

	s.reportf("soak: %v in rounds of %v", t.Duration, soakRound)
	until := time.Now().Add(t.Duration)
	for time.Now().Before(until) && ctx.Err() == nil && !t.hasViolations() {
		last := time.Until(until) < soakRound*3/2
		end := time.Now().Add(soakRound)
		if last {
			end = until
		}

		if err := s.round(ctx, end, last); err != nil {
			return err
		}
		if last {
			break
		}
	}

	s.checkTrends()
	return ctx.Err()
}

// round runs a new load until the given time, checks its history, and purges the queues unless it is the
// last round.
func (s *soakTrial) round(ctx context.Context, until time.Time, last bool) error {
	s.rounds++
	l := load.New(s.client, s.Seed+uint64(s.rounds))
	l.Round = s.rounds

	working, stop := context.WithDeadline(ctx, until)
	defer stop()
	s.churn = startChurnClients(working, s.server, s.endpoint)
	l.Start(working)
	l.Resume()

	err := s.watch(working, l)
	if err != nil && s.ended() {
		s.violated("soak: the server exited unexpectedly: %v\n%s", s.server.Err(), s.server.Log())
		err = nil
	}

	stop()
	l.Wait()
	s.churn.wait()
	s.pushed += s.churn.pushed
	if err != nil || ctx.Err() != nil || s.hasViolations() {
		return err
	}

	for _, text := range s.churn.failed() {
		s.violated("soak: %s", text)
	}
	if err := s.check(ctx, l, last); err != nil {
		return err
	}
	if s.hasViolations() {
		return saveHistory(l.History, s.dir)
	}

	if last {
		return nil
	}
	return s.empty(ctx, l)
}

func (s *soakTrial) ended() bool {
	select {
	case <-s.server.Done():
		return true
	default:
		return false
	}
}

// watch takes samples until the context ends.
func (s *soakTrial) watch(ctx context.Context, l *load.Load) error {
	tick := time.NewTicker(min(max(s.Duration/soakSamples, soakOften), soakSeldom))
	defer tick.Stop()

	said := time.Now()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.server.Done():
			return errors.New("the server has exited")
		case <-tick.C:
		}

		u, err := s.server.usage(ctx, s.data)
		if err != nil {
			if ctx.Err() != nil {
				return nil
			}
			return err
		}
		s.samples = append(s.samples, u)

		if time.Since(said) >= min(soakSay, s.Duration/4) {
			said = time.Now()
			s.progress("soak: round %d, %d calls, %d events: %v", s.rounds, s.client.Calls(), s.events+l.History.Len(), &u)
		}
	}
}

// check compares what clients saw with what is stored. At the end the server is
// stopped for that; before, the files are copied while nothing is going on.
func (s *soakTrial) check(ctx context.Context, l *load.Load, last bool) error {
	state, err := idleState(ctx, l)
	if err != nil {
		s.violated("soak: %v", err)
		return nil
	}

	copied := filepath.Join(s.dir, "copy")
	source := s.data
	if last {
		if err := s.server.Stop(); err != nil {
			s.violated("soak: %v", err)
			return nil
		}
	} else {
		source = filepath.Join(s.dir, "still")
		defer func() { _ = os.RemoveAll(source) }() // the whole directory goes at the end
		if still, err := copyWhenIdle(ctx, s.data, source); err != nil {
			return err
		} else if !still {
			s.unwatched++
			source = ""
		}
	}

	if source != "" {
		if err := s.examine(ctx, l.History, state, source, copied); err != nil {
			s.violated("soak: %v", err)
			return nil
		}
		for _, stored := range state.Contents {
			s.stored += len(stored)
		}
	}

	for _, found := range l.History.Check() {
		s.violated("soak: %v", found)
	}
	for _, text := range l.Failed() {
		s.violated("soak: %s", text)
	}

	s.events += l.History.Len()
	s.calls = s.client.Calls()
	return nil
}

// empty purges all queues.
func (s *soakTrial) empty(ctx context.Context, l *load.Load) error {
	for queue, rule := range l.History.Queues {
		a := s.client.Call(ctx, "PurgeQueue", wire.Args{"QueueUrl": wire.QueueURL(queue)})
		if a.Outcome != history.Done && rule.Lasting {
			return fmt.Errorf("cannot purge %s: status %d %s %s", queue, a.Status, a.Code, a.Message)
		}
		if a.Outcome != history.Done { // it is deleted
			a = s.client.Call(ctx, "CreateQueue", wire.Args{"QueueName": queue})
			if a.Outcome != history.Done {
				return fmt.Errorf("cannot create %s: status %d %s %s", queue, a.Status, a.Code, a.Message)
			}
		}
	}
	return nil
}

// checkTrends prints the summary and reports a violation for each resource that grew.
func (s *soakTrial) checkTrends() {
	s.reportf("soak: %d rounds, %d calls, %d events, %d messages pushed, %d found stored, %d samples; %d rounds were checked without reading the store",
		s.rounds, s.calls, s.events, s.pushed, s.stored, len(s.samples), s.unwatched)

	for _, g := range gauges {
		t := trendOf(g, s.samples)
		s.reportf("soak: %v", &t)
		if t.grew() {
			s.violated("soak: grew: %v", &t)
		}
		if g.name == "log, MB" && t.peak > walBound {
			s.violated("soak: the write-ahead log reached %.1f MB", mega(t.peak))
		}
	}
}
