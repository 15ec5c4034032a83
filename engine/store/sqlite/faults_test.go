package sqlite

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mattn/go-sqlite3"

	"queues/engine/store"
)

// faults injects errors at chosen fault points, and records every point that the store reaches.
type faults struct {
	mu     sync.Mutex
	at     string
	err    error
	points []string
	// countdown is how many points of transactions are left until one fails; zero for none.
	// hit is that point.
	countdown int
	hit       string
	// stop, when set, is called at every point.
	stop func(point string)
}

func (f *faults) inject(point string) error {
	f.mu.Lock()
	stop := f.stop
	f.points = append(f.points, point)
	var err error
	if point == f.at {
		err = f.err
	}

	inTransaction := point == "begin" || point == "commit" || strings.HasPrefix(point, "statement:")
	if inTransaction && f.countdown > 0 {
		f.countdown--
		if f.countdown == 0 {
			f.hit = point
			err = f.err
		}
	}
	f.mu.Unlock()

	if stop != nil {
		stop(point)
	}
	return err
}

// arm makes the store fail with err at a fault point. An empty point turns injection off.
func (f *faults) arm(point string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.at = point
	f.err = err
	f.points = nil
}

// armNth lets the nth point of the next transactions fail, once.
func (f *faults) armNth(n int, err error) {
	f.arm("", err)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.countdown = n
	f.hit = ""
}

// disarmNth ends the injection of armNth, and returns the point that failed, or "".
func (f *faults) disarmNth() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.countdown = 0
	return f.hit
}

// reachedPoints returns the distinct fault points reached since the last call of arm, in order of first
// occurrence.
func (f *faults) reachedPoints() (points []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, point := range f.points {
		if !slices.Contains(points, point) {
			points = append(points, point)
		}
	}
	return points
}

// since returns the fault points reached since the last call of arm, starting at the first occurrence of
// point.
func (f *faults) since(point string) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	at := slices.Index(f.points, point)
	if at < 0 {
		return nil
	}
	return slices.Clone(f.points[at:])
}

func withFaults(f *faults) func(*Options) { return func(o *Options) { o.Fault = f.inject } }

var errDisk = sqlite3.Error{Code: sqlite3.ErrIoErr, ExtendedCode: sqlite3.ErrIoErrWrite}

// held is a pause of the writer. It closes reached and waits until resume is
// closed.
type held struct {
	reached chan struct{}
	resume  chan struct{}
}

// hold stops the writer at a point, once.
func (f *faults) hold(at string) held {
	h := held{make(chan struct{}), make(chan struct{})}
	var once sync.Once
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stop = func(point string) {
		if point == at {
			once.Do(func() {
				close(h.reached)
				<-h.resume
			})
		}
	}
	return h
}

// statements returns the names of the statements that the writer runs for a call.
func (f *faults) statements(call func()) (names []string) {
	f.arm("", nil)
	call()
	for _, point := range f.since("begin") {
		if name, ok := strings.CutPrefix(point, "statement:"); ok {
			names = append(names, name)
		}
	}
	return names
}

// awaitQueued returns when n calls wait for the writer.
func (f *fixture) awaitQueued(n int) {
	f.t.Helper()
	for deadline := time.Now().Add(waitTimeout); ; {
		waiting, _ := f.Waiting()
		if waiting >= n {
			return
		}
		if time.Now().After(deadline) {
			f.t.Fatalf("%d calls wait, want %d", waiting, n)
		}
		runtime.Gosched()
	}
}

// together runs calls in one transaction, by queuing them while the writer is
// busy.
func (f *fixture) together(calls ...func()) {
	f.t.Helper()
	var wg sync.WaitGroup
	reached := make(chan struct{})
	resume := make(chan struct{})
	wg.Go(func() {
		err := f.Transact(context.Background(), nil, func(*store.Transaction) error {
			close(reached)
			<-resume
			return nil
		})
		if err != nil {
			f.t.Errorf("the transaction that blocks the worker: %v", err)
		}
	})
	<-reached

	for _, call := range calls {
		wg.Go(call)
	}
	f.awaitQueued(len(calls))

	close(resume)
	wg.Wait()
}
