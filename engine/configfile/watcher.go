package configfile

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/fsnotify/fsnotify"
)

// settle is how long after the last change the files are read. Not everybody writes a
// file in one go.
const settle = 100 * time.Millisecond

var errClosed = errors.New("the files are no longer watched")

// Options say what to do with the files.
type Options struct {
	// Load reads the files by [Watcher.Read] and puts them to use if nothing is wrong.
	// It is called first by [Watch], and again after every change.
	Load func(*Watcher) error
	// Failed is called when Load fails after a change.
	Failed func(error)
	// Unwatched is called when changes may go unnoticed.
	Unwatched func(error)
}

// Watcher reloads files when they change.
type Watcher struct {
	options Options
	// system is nil if the OS cannot provide a watcher.
	system *fsnotify.Watcher
	// trails are the files that were read, by their names.
	trails map[string]Trail
	// asked has a channel for the result of each [Watcher.Reload].
	asked chan chan error
	stop  context.CancelFunc
	done  chan struct{}
}

// Watch loads the files and watches them until Close.
func Watch(o Options) (*Watcher, error) {
	w := &Watcher{options: o, trails: make(map[string]Trail), asked: make(chan chan error), done: make(chan struct{})}
	var err error
	if w.system, err = fsnotify.NewWatcher(); err != nil {
		o.Unwatched(err)
	}
	if err := o.Load(w); err != nil {
		return nil, errors.Join(err, w.closeSystem())
	}
	ctx, stop := context.WithCancel(context.Background())
	w.stop = stop
	go w.run(ctx)
	return w, nil
}

// Reload loads the files again.
func (w *Watcher) Reload() error {
	result := make(chan error, 1)
	select {
	case w.asked <- result:
		return <-result
	case <-w.done:
		return errClosed
	}
}

// Close stops watching.
func (w *Watcher) Close() error {
	w.stop()
	<-w.done
	return w.closeSystem()
}

func (w *Watcher) closeSystem() error {
	if w.system == nil {
		return nil
	}
	return w.system.Close()
}

// run loads the files whenever they have changed.
func (w *Watcher) run(ctx context.Context) {
	defer close(w.done)
	var events <-chan fsnotify.Event
	var lost <-chan error
	if w.system != nil {
		events, lost = w.system.Events, w.system.Errors
	}
	var settled <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case e := <-events:
			if w.concerns(e.Name) {
				settled = time.After(settle)
			}
		case err := <-lost: // events, perhaps ours
			w.options.Unwatched(err)
			if settled == nil {
				settled = time.After(settle)
			}
		case <-settled:
			settled = nil
			_ = w.reload() // Failed was told
		case result := <-w.asked:
			result <- w.reload()
		}
	}
}

func (w *Watcher) reload() error {
	err := w.options.Load(w)
	if err != nil {
		w.options.Failed(err)
	}
	return err
}

// concerns reports whether a change of a path can change the files. Their folder may be
// replaced as a whole.
func (w *Watcher) concerns(path string) bool {
	for _, t := range w.trails {
		if filepath.Dir(path) == t.File() || slices.ContainsFunc(t, func(entry string) bool { return entry == path || filepath.Dir(entry) == path }) {
			return true
		}
	}
	return false
}

// Read reads a file for Load, as [Trail.Read] does. The file is watched from before
// it is read, so that no change is missed.
func (w *Watcher) Read(path string) (data []byte, warnings []string, err error) {
	var watched Trail
	for {
		t, err := Follow(path)
		if err != nil {
			return nil, nil, err
		}
		if slices.Equal(t, watched) {
			return t.Read(path)
		}
		w.watch(t)
		w.trails[path], watched = t, t
	}
}

// watch watches the folders along a trail. The file is watched too: it may be
// mounted by itself, and its folder then does not know of changes.
func (w *Watcher) watch(t Trail) {
	if w.system == nil {
		return
	}
	for _, path := range t {
		if err := w.system.Add(filepath.Dir(path)); err != nil {
			w.options.Unwatched(err)
		}
	}
	// The folder's watch reports a missing file when it appears.
	if err := w.system.Add(t.File()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.options.Unwatched(err)
	}
}

// Add watches a file or folder that Load is about to read by itself. It does not check who
// can write it. If the path leads nowhere, the nearest folder that exists is watched.
func (w *Watcher) Add(path string) {
	var watched Trail
	for at := path; ; {
		t, err := follow(at, func(string, string, fs.FileInfo) error { return nil })
		switch {
		case err != nil && at != filepath.Dir(at):
			at = filepath.Dir(at)
		case err != nil || slices.Equal(t, watched):
			return // Load reports what it cannot read
		default:
			w.watch(t)
			w.trails[path], watched, at = t, t, path
		}
	}
}
