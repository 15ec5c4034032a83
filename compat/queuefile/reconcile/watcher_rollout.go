package reconcile

import (
	"context"
	"log/slog"
	"strings"

	"queues/compat/effects"
	"queues/compat/queuefile"
	"queues/compat/queuefile/rollout"
)

// joinRollout makes the watcher take turns with the other nodes of a shared store.
func (watcher *Watcher) joinRollout() {
	if watcher.Node != "" {
		watcher.rollout = rollout.Join(watcher.Service.Engine, watcher.Node, func() { watcher.retry.Reset(0) })
	}
}

func (watcher *Watcher) leaveRollout() {
	if watcher.rollout != nil {
		watcher.rollout.Leave()
	}
}

// runInTurn applies the file, unless a running node has a newer version. In that case it sets isSuperseded, and the
// retry timer fires when those nodes have gone.
func (watcher *Watcher) runInTurn(ctx context.Context, request Request, f *queuefile.File) (done Plan, err error) {
	run := func() (err error) {
		done, err = watcher.Service.run(ctx, effects.ServerCaller(watcher.Source.Home), request, f)
		return err
	}
	if watcher.rollout == nil {
		err = run()
		return done, err
	}

	watcher.isSuperseded, err = watcher.rollout.Apply(ctx, f, request.Name, run)
	if watcher.isSuperseded {
		watcher.Log.Warn("the configuration file is not applied while other nodes have a newer version",
			slog.String("file", watcher.Source.Path), slog.String("nodes", strings.Join(watcher.Rollout().Newer, ", ")))
	}
	return done, err
}

// Rollout says whether running nodes have a newer version of the file.
func (watcher *Watcher) Rollout() rollout.Status {
	if watcher.rollout == nil {
		return rollout.Status{}
	}
	return watcher.rollout.Status()
}
