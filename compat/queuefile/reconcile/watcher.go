package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"queues/compat/eventsource"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/configfile"
)

// A good file that cannot be applied is retried after firstRetry, slowing down to lastRetry.
const firstRetry, lastRetry = time.Second, 30 * time.Second

// Follower applies a server's file at the start and after each change. It never prunes.
type Follower struct {
	Service *Service
	Source  Source
	// SetFunctions replaces the functions of this node.
	SetFunctions func([]eventsource.Function) error
	Log          *slog.Logger

	watcher *configfile.Watcher
	trouble atomic.Pointer[error]
	// forced requests an apply even if the file is unchanged.
	forced  atomic.Bool
	owner   atomic.Pointer[string]
	stop    context.CancelFunc
	running sync.WaitGroup

	// Only the watcher's calls use these.
	applied loaded
	ending  ending
	retry   *time.Timer
	wait    time.Duration
}

// Start applies the file, unless ctx ends first, and then watches it until Close.
//
// A good file can fail for the store's state, such as a name that was just deleted. That stops
// only a first start. Later the store has queues that clients need, so Start keeps retrying.
func (f *Follower) Start(ctx context.Context) (err error) {
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, stop)()
	f.stop, f.retry = stop, time.NewTimer(lastRetry)
	earlier, err := f.Service.Engine.Records(ctx, engine.ListRecordsParams{Kind: recordKind, Limit: 1})
	if err != nil {
		stop()
		return err
	}
	failed := func(err error) {
		if old := f.trouble.Swap(&err); life.Err() == nil && (old == nil || (*old).Error() != err.Error()) {
			f.Log.Error("the queues file is not applied", slog.String("file", f.Source.Path), slog.Any("error", err))
		}
	}
	f.watcher, err = configfile.Watch(configfile.Options{
		Load: func(w *configfile.Watcher) error {
			err := f.apply(life, w)
			if err != nil && len(earlier) > 0 && life.Err() == nil {
				failed(err)
				return nil
			}
			return err
		},
		Failed: failed,
		Unwatched: func(err error) {
			f.Log.Warn("changes of the queues file may go unnoticed", slog.Any("error", err))
		},
	})
	if err != nil {
		stop()
		return err
	}
	f.running.Go(func() {
		for {
			select {
			case <-life.Done():
				return
			case <-f.retry.C:
				f.Reload()
			}
		}
	})
	return nil
}

func (f *Follower) apply(ctx context.Context, w *configfile.Watcher) error {
	f.retry.Stop()
	l, err := f.read(w)
	if err != nil {
		return err
	}
	// A touch, or another key of a ConfigMap, must not undo a change by hand.
	if !f.forced.Swap(false) && f.Trouble() == nil && reflect.DeepEqual(l, f.applied) {
		return nil
	}
	caller := Caller{Who: engine.Principal{Identity: auth.Server{}}, Home: f.Source.Home, Operator: true}
	done, err := f.Service.run(ctx, caller, Request{Name: filepath.Base(f.Source.Path)}, l.file)
	if err == nil {
		err = f.SetFunctions(l.functions)
	}
	if err != nil { // the store may be away, or a port taken
		f.wait = min(max(2*f.wait, firstRetry), lastRetry)
		f.retry.Reset(f.wait)
		return err
	}
	f.wait, f.applied = 0, l
	f.trouble.Store(nil)
	f.owner.Store(new(cmp.Or(l.file.Owner, filepath.Base(f.Source.Path))))
	for _, note := range l.notes {
		done.Notes = append(done.Notes, note.String())
	}
	for _, note := range done.Notes {
		f.Log.Warn("the queues file needs a look", slog.String("note", note))
	}
	f.Log.Info("applied the queues file", slog.String("file", f.Source.Path), slog.String("changes", done.Summary()))
	return nil
}

// read refuses a file that looks cut off. It may still be valid: a retention of 1209600
// that is cut to 120 would delete messages.
func (f *Follower) read(w *configfile.Watcher) (loaded, error) {
	text := f.Source.text()
	l, err := f.Source.load(w.Add)
	switch {
	case err != nil:
		return l, err
	case text != f.Source.text():
		return l, fmt.Errorf("%s changed while it was read", f.Source.Path)
	case endingOf(text) < f.ending:
		return l, fmt.Errorf("%s looks half-written: end it with %s, as before", f.Source.Path, f.ending)
	}
	f.ending = endingOf(text)
	return l, nil
}

// Reload applies the file now.
func (f *Follower) Reload() {
	f.forced.Store(true)
	_ = f.watcher.Reload() // Failed logs the error
}

// Trouble returns why the latest version of the file is not applied, or nil.
func (f *Follower) Trouble() error {
	if err := f.trouble.Load(); err != nil {
		return *err
	}
	return nil
}

// Close interrupts an apply and ends the watching.
func (f *Follower) Close() error {
	f.stop()
	f.running.Wait()
	return f.watcher.Close()
}
