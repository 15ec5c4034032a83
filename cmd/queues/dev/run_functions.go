package dev

import (
	"context"
	"sync"

	"queues/cmd/queues/dev/tables"
	"queues/cmd/queues/server"
	"queues/compat/queuefile"
)

// FunctionRunner runs the code of the configuration file's functions until ctx is done. It receives the
// file each time --config is applied, after the file's tables and buckets have been created, and must not
// modify it. Files applied through the admin API are never sent to it, so API callers cannot run code.
type FunctionRunner func(ctx context.Context, s *server.Server, files <-chan *queuefile.File)

// announceFile sends f to the [FunctionRunner], replacing any file that it has not received yet. It must
// not be called concurrently.
func (s *session) announceFile(f *queuefile.File) {
	select {
	case <-s.appliedFiles:
	default:
	}
	s.appliedFiles <- f
}

// startRunner starts [Config.FunctionRunner], if it is set. Call stop while the ports still
// serve, so that running batches can finish.
func (s *session) startRunner(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	if run := s.config.FunctionRunner; run != nil {
		prepared := make(chan *queuefile.File)
		running.Go(func() { s.prepareFiles(ctx, prepared) })
		running.Go(func() { run(ctx, s.Server, prepared) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// prepareFiles creates the tables and buckets of each applied file, and then sends that file to prepared.
// It returns when ctx is done.
func (s *session) prepareFiles(ctx context.Context, prepared chan<- *queuefile.File) {
	creator := tables.NewCreator(s.forwarder, s.Log)
	for {
		var file *queuefile.File
		select {
		case file = <-s.appliedFiles:
		case <-creator.RetryTimer():
			creator.Retry(ctx)
			continue
		case <-ctx.Done():
			return
		}

		creator.Create(ctx, file)
		if ctx.Err() != nil {
			return
		}

		select {
		case prepared <- file:
		case <-ctx.Done():
			return
		}
	}
}
