package cli

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/internal/procgroup"
	"queues/engine"
	"queues/engine/consumer"
	"queues/gateway/admin/relay"
	"queues/gateway/lambda"
)

const (
	// Restarts back off from adminclient.MinBackoff to lastRestart while a function finishes no batch.
	lastRestart = 5 * time.Second
	// slowStart is how long AWS gives a function to start.
	slowStart = 10 * time.Second
	// exitGrace is how long a function has after SIGTERM, as on AWS.
	exitGrace = 500 * time.Millisecond
)

// functionProcess is one copy of a function. Each has its own port, which identifies the process
// to kill.
type functionProcess struct {
	args, env []string
	log       *deliveryLog
	pool      *consumer.Workers
	server    *lambda.Server
	listener  net.Listener
	// process is the newest; nil before the first.
	process atomic.Pointer[procgroup.Process]
	// worked is true if the process has finished a batch.
	worked atomic.Bool
}

func (c *functionCommand) newProcess(ctx context.Context, j relay.Joined, credentials []string, f *deliveryLog) (*functionProcess, error) {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	i := &functionProcess{args: c.Command, env: c.environment(j, l.Addr().String(), credentials), log: f, pool: consumer.NewWorkers(engine.NewSystemClock()), listener: l}
	i.server = lambda.New(lambda.Options{
		Name: c.Name, Workers: i.pool, Response: j.Answers(), Log: slog.New(slog.NewTextHandler(f, &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	return i, nil
}

// run keeps a process running until ctx ends.
func (i *functionProcess) run(ctx context.Context) {
	served := make(chan error, 1)
	go func() { served <- i.server.Serve(i.listener) }()
	for wait := adminclient.MinBackoff; ctx.Err() == nil; wait = min(2*wait, lastRestart) {
		began := time.Now()
		end := i.runOnce(ctx)
		if i.worked.Swap(false) || time.Since(began) > slowStart {
			wait = adminclient.MinBackoff
		}
		if ctx.Err() == nil {
			i.log.say(terminal.Warn, "The function ended (%s). It starts again in %v.", end, wait)
			pause(ctx, wait)
		}
	}
	if err := errors.Join(i.server.Close(), <-served); err != nil {
		i.log.say(terminal.Warn, "The function's port has failed: %v.", err)
	}
}

// runOnce runs one process, and says how it ended.
func (i *functionProcess) runOnce(ctx context.Context) string {
	p, err := procgroup.Start(i.args, i.env, i.log)
	if err != nil {
		return err.Error() // a build may be replacing the file
	}
	i.process.Store(p)
	defer context.AfterFunc(ctx, func() { p.Stop(exitGrace) })()
	return p.Exit()
}

// Reserve waits until the function asks for work.
func (i *functionProcess) Reserve(ctx context.Context) (consumer.Slot, error) {
	hint := time.AfterFunc(slowStart, func() {
		i.log.say(terminal.Warn, `The function has not asked for work. The command must start a Lambda runtime, such as "npx aws-lambda-ric@3 index.handler". `+
			`"docker run" needs "--network host -e AWS_LAMBDA_RUNTIME_API".`)
	})
	defer hint.Stop()
	slot, err := i.pool.Reserve(ctx)
	return functionSlot{slot, i}, err
}

type functionSlot struct {
	consumer.Slot
	owner *functionProcess
}

// Deliver ends a process that does not answer, before its batch can go to another.
func (s functionSlot) Deliver(ctx context.Context, b consumer.Batch) consumer.Result {
	p := s.owner.process.Load()
	if p == nil || p.Alive().Err() != nil {
		s.Cancel()
		return consumer.Result{Kind: consumer.Unreached, Text: "the function is starting"}
	}
	call, cancel := context.WithDeadline(ctx, b.Deadline)
	defer cancel()
	defer context.AfterFunc(p.Alive(), cancel)()
	r := s.Slot.Deliver(call, b)
	switch {
	case r.Kind == consumer.Answered:
		s.owner.worked.Store(true)
	case r.Kind != consumer.TimedOut && r.Kind != consumer.Crashed:
	case !time.Now().Before(b.Deadline):
		p.Kill()
		r.Kind = consumer.TimedOut
		r.Text = "the function was killed at its timeout of " + b.Deadline.Sub(b.Sent).String()
	default:
		if ctx.Err() == nil {
			pause(p.Alive(), exitGrace) // its connection closes first, and its own exit status says more than our signal
		}
		p.Stop(exitGrace)
		r.Kind = consumer.Crashed
		r.Text = "the function ended without a response (" + p.Exit() + ")"
	}
	return r
}
