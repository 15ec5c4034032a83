//go:build linux

package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	_ "github.com/mattn/go-sqlite3" // to see from outside whether the server has work left

	"queues/integration/torture/contents"
	"queues/integration/torture/history"
	"queues/integration/torture/powercut"
	"queues/integration/torture/wire"
)

const (
	// shortPoints is the number of kill points per script in the short form.
	shortPoints = 4
	// settleLimit is how long background work may take after a start.
	settleLimit = 20 * time.Second
	// beyond is more calls than any script makes.
	beyond = 1 << 20
)

// killPointTrial kills a server at the n-th system call that changes a file or answers
// a client, for every n.
type killPointTrial struct {
	*torture
	dir       string
	data      string
	library   string
	faults    *powercut.Faults
	faultFile string
	// kills counts the tested kill points, and again counts the additional kills during recovery.
	kills int
	again int
}

// base is the data that a script starts from.
type base struct {
	dir string
	// states returns the allowed states after a number of responses.
	states func(answered int) []map[string]int
}

// points runs the "points" part.
func points(ctx context.Context, t *torture) error {
	p, err := newKillPointTrial(ctx, t)
	if err != nil {
		return err
	}
	defer func() { _ = p.faults.Close() }() // the program is about to end

	all := scripts()
	for i := range all {
		if err := p.killAll(ctx, &all[i]); err != nil {
			return fmt.Errorf("%s: %w", all[i].name, err)
		}
		if t.hasViolations() {
			return nil // the directory is the evidence
		}
	}

	t.reportf("points: %d scripts, %d kills, each at a different system call, and %d more during the restarts", len(all), p.kills, p.again)
	return ctx.Err()
}

// newKillPointTrial creates the working directory and the fault injector for the "points" part.
func newKillPointTrial(ctx context.Context, t *torture) (*killPointTrial, error) {
	p := &killPointTrial{torture: t, dir: filepath.Join(t.dir, "points")}
	p.data = filepath.Join(p.dir, "data")
	p.faultFile = filepath.Join(p.dir, "control")
	if err := os.MkdirAll(p.dir, 0o700); err != nil {
		return nil, err
	}

	var err error
	if p.library, err = powercut.Build(ctx, p.dir); err != nil {
		return nil, err
	}
	p.faults, err = powercut.NewFaults(p.faultFile)
	return p, err
}

// killAll kills a script at all of its points, or at evenly spaced ones.
func (p *killPointTrial) killAll(ctx context.Context, s *script) error {
	b, err := p.prepare(ctx, s)
	if err != nil {
		return err
	}

	// Once without a kill, to see how many points there are.
	calls, reached, err := p.killOnce(ctx, s, b, beyond)
	if err != nil {
		return err
	}
	if p.hasViolations() {
		return nil
	}

	if reached || calls == 0 {
		return fmt.Errorf("the script has %d calls", calls)
	}

	every := 1
	if p.Short {
		every = max(1, calls/shortPoints)
	}
	kills := 0
	first := 0
	if every > 1 {
		first = p.random.IntN(every)
	}

	for n := first; ; n += every {
		if ctx.Err() != nil {
			return ctx.Err()
		}

		_, reached, err := p.killOnce(ctx, s, b, n)
		if err != nil {
			return err
		}
		if p.hasViolations() {
			return nil
		}

		if !reached {
			break // how many calls there are differs a little from run to run
		}

		kills++
		if kills%100 == 0 {
			p.progress("points: %s: killed at %d of about %d calls", s.name, n, calls)
		}
	}

	p.kills += kills
	p.reportf("points: %s: about %d calls, killed at %d of them (every %d, starting at %d); nothing was lost", s.name, calls, kills, every, first)
	return nil
}

// prepare creates a script's initial data directory.
func (p *killPointTrial) prepare(ctx context.Context, s *script) (*base, error) {
	b := &base{dir: filepath.Join(p.dir, "base")}
	if err := errors.Join(os.RemoveAll(b.dir), os.MkdirAll(b.dir, 0o700)); err != nil {
		return nil, err
	}

	p.faults.Disarm()
	server, client, err := p.serve(b.dir, p.injected(b.dir))
	if err != nil {
		return nil, err
	}
	defer server.Kill()

	before := &seeder{ctx: ctx, client: client, stored: make(map[string][]string)}
	s.prepare(before)
	if before.err != nil {
		return nil, before.err
	}

	b.states = func(answered int) []map[string]int { return s.states(before.stored, answered) }
	if s.starting {
		done := len(s.steps)
		b.states = func(int) []map[string]int { return s.states(before.stored, done) }
		// A kill at the last response leaves the most work for the next start.
		kill := powercut.Fault{Kind: powercut.Response, Kill: true, Skip: uint32(done - 1), Times: 1}
		if err := p.faults.Arm(kill); err != nil {
			return nil, err
		}
		if n := perform(ctx, client, s.steps); n != done-1 {
			return nil, fmt.Errorf("%d of %d steps were acknowledged, want all but one", n, done)
		}
	}
	return b, nil
}

// injected returns the environment variables that load the fault injector into a server.
func (p *killPointTrial) injected(data string) []string {
	return []string{"LD_PRELOAD=" + p.library, "TORTURE_DATA=" + data, "TORTURE_FAULTS=" + p.faultFile}
}

// serve starts a server and a client of it.
func (p *killPointTrial) serve(data string, env []string) (*server, *wire.Client, error) {
	server, err := startServer(p.torture.server, data, env)
	if err != nil {
		return nil, nil, err
	}
	if err := server.Await(); err != nil {
		return server, nil, err
	}
	client := wire.New()
	client.Use(server.URL())
	return server, client, nil
}

// killOnce kills a script after the given number of system calls and checks the
// result. It returns the number of calls and whether the kill point was
// reached.
func (p *killPointTrial) killOnce(ctx context.Context, s *script, b *base, after int) (calls int, reached bool, err error) {
	if err := errors.Join(os.RemoveAll(p.data), contents.Copy(b.dir, p.data)); err != nil {
		return 0, false, err
	}

	env := p.injected(p.data)
	kill := powercut.Fault{Kind: powercut.Change, Kill: true, Skip: uint32(after), Times: 1}
	p.faults.Disarm()
	if s.starting {
		if err := p.faults.Arm(kill); err != nil {
			return 0, false, err
		}
	}

	server, client, err := p.serve(p.data, env)
	if server == nil { // otherwise err may come from the intended kill, and is judged below
		return 0, false, err
	}
	defer server.Kill()

	answered := 0
	if client != nil {
		if !s.starting {
			if err := p.faults.Arm(kill); err != nil {
				return 0, false, err
			}
			answered = perform(ctx, client, s.steps)
		}
		if answered == len(s.steps) || s.starting {
			_ = p.awaitIdle(ctx, p.data, server) // the judge says what was not done
		}
	}

	calls = p.faults.Seen()
	reached = p.faults.Fired() > 0
	server.Kill()

	where := fmt.Sprintf("points: %s, killed at call %d", s.name, after)
	if client == nil && !reached {
		p.violated("%s: %v", where, err)
		return calls, reached, nil
	}

	if reached && after%4 == 3 { // and again, in the start that recovers
		again := kill
		again.Skip = uint32(p.random.IntN(40))
		if err := p.faults.Arm(again); err != nil {
			return calls, reached, err
		}

		second, err := startServer(p.torture.server, p.data, env)
		if err != nil {
			return calls, reached, err
		}
		_ = second.Await() // it has ended, or serves and is killed here
		second.Kill()
		p.again++
	}

	p.faults.Disarm()
	if text := p.checkRecovery(ctx, s, b.states(answered), answered); text != "" {
		p.violated("%s after %d responses: %s", where, answered, text)
	}
	return calls, reached, nil
}

// perform runs steps until one fails, and returns the number that succeeded.
func perform(ctx context.Context, client *wire.Client, steps []step) (answered int) {
	for _, s := range steps {
		if a := client.Call(ctx, s.action, s.in); a.Outcome != history.Done {
			break
		}
		answered++
	}
	return answered
}

// awaitIdle waits until a server has no background work left.
func (p *killPointTrial) awaitIdle(ctx context.Context, data string, server *server) error {
	db, err := sql.Open("sqlite3", "file:"+filepath.Join(data, "queues.db")+"?mode=ro")
	if err != nil {
		return err
	}
	defer func() { _ = db.Close() }() // it was only read

	var left int
	for end := time.Now().Add(settleLimit); time.Now().Before(end); {
		err = db.QueryRowContext(ctx, "SELECT (SELECT count(*) FROM garbage) + (SELECT count(*) FROM move_tasks WHERE due IS NOT NULL)").Scan(&left)
		if err == nil && left == 0 {
			return nil
		}

		select {
		case <-server.Done():
			return errors.New("the server has exited")
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(2 * time.Millisecond):
		}
	}

	return errors.Join(err, fmt.Errorf("there are %d move tasks and epochs of garbage left after %v", left, settleLimit))
}
