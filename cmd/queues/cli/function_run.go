package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/internal/handler"
	"queues/engine/consumer"
)

// function runs a Lambda function's processes and feeds them a worker's batches. Both "queues run" and
// "queues dev --run-functions" use it.
type function struct {
	// name is the name in the function's ARN. If it is empty, the worker's name is used.
	name    string
	program handler.Program
	// variables holds NAME=VALUE entries. Later entries take precedence.
	variables []string
	module    queueModule
	watch     bool
	worker    *worker
}

// run starts the function's processes and delivers batches to them. It returns when ctx is done, the
// server rejects the worker, or the handler fails to load without --watch.
func (f *function) run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()

	var processes []*functionProcess
	var targets []consumer.Target
	for range f.worker.request.MaxConcurrency {
		p, err := f.newProcess(ctx)
		if err != nil {
			f.worker.leave(ctx)
			return err
		}
		running.Go(p.serve)
		defer p.close()
		processes = append(processes, p)
		targets = append(targets, p)
	}

	working, stopWorking := context.WithCancel(ctx)
	defer stopWorking()
	alive, stopProcesses := context.WithCancel(context.WithoutCancel(ctx)) // let running batches finish first
	failed := make(chan error, 1)
	go func() {
		failed <- f.supervise(alive, processes)
		stopWorking()
	}()

	err := f.worker.run(working, targets)
	stopProcesses()
	return errors.Join(err, <-failed)
}

// supervise keeps the processes running until ctx is done. With watch it restarts them after each change.
func (f *function) supervise(ctx context.Context, processes []*functionProcess) error {
	if !f.watch {
		if err := runProcesses(ctx, processes); err != nil {
			return errors.New(f.summarize(err))
		}
		return nil
	}

	watcher, err := f.program.Watch()
	if err != nil {
		return fmt.Errorf("--watch: %w", err)
	}
	defer func() { _ = watcher.Close() }() // closing only releases file watches

	for {
		if err := f.runUntilChange(ctx, processes, watcher); err != nil {
			return unlessStopped(ctx, fmt.Errorf("--watch: %w", err))
		}
	}
}

func (f *function) runUntilChange(ctx context.Context, processes []*functionProcess, watcher *handler.Watcher) error {
	log := f.worker.log
	var running sync.WaitGroup
	defer running.Wait()

	unchanged, stop := context.WithCancel(ctx)
	defer stop()
	running.Go(func() {
		if err := runProcesses(unchanged, processes); err != nil {
			log.say(terminal.Alert, "%s", f.summarize(err))
			log.say(terminal.Warn, "Messages remain in the queue. The function restarts when a source file changes.")
		}
	})

	file, err := watcher.Next(ctx)
	if err != nil {
		return err
	}

	log.say(terminal.Plain, "Reloading, because %s has changed.", file)
	return nil
}

// summarize returns the first line of a load error. It prints the remaining lines verbatim, because they
// point at a position in the source code.
func (f *function) summarize(err error) string {
	summary, details, hasDetails := strings.Cut(err.Error(), "\n")
	if hasDetails {
		_, _ = fmt.Fprintln(f.worker.log, details) // the log never fails
	}
	return strings.TrimSuffix(summary, ":")
}

// runProcesses runs the processes until ctx is done, or until one of them cannot load the program.
func runProcesses(ctx context.Context, processes []*functionProcess) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	var running sync.WaitGroup
	for _, p := range processes {
		running.Go(func() { fail(p.keepRunning(ctx)) })
	}
	running.Wait()

	if err, ok := errors.AsType[*handler.LoadError](context.Cause(ctx)); ok {
		return err
	}
	return nil
}
