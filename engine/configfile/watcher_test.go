package configfile

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/fsnotify/fsnotify"
)

// A file that is written piece by piece is read when it is whole: half a policy may
// allow what the other half denies.
func TestReadWhenWritten(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const path = "/etc/queues/keys.yaml"
		pieces := 0
		read := []int(nil)
		events := make(chan fsnotify.Event)
		w := &Watcher{
			options: Options{Load: func(*Watcher) error {
				read = append(read, pieces)
				return nil
			}},
			notify: &fsnotify.Watcher{Events: events}, paths: map[string]resolvedPath{path: {path}}, done: make(chan struct{}),
		}
		go w.run(t.Context())
		for pieces < 10 {
			pieces++
			events <- fsnotify.Event{Name: path, Op: fsnotify.Write}
			time.Sleep(debounce / 2)
		}
		time.Sleep(debounce)
		synctest.Wait()
		if len(read) != 1 || read[0] != pieces {
			t.Errorf("it was read after %v pieces of %d", read, pieces)
		}
	})
}
