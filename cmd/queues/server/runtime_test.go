package server

import (
	"runtime"
	"sync/atomic"
	"testing"
)

func TestALargerHeapKeepsLessGarbageForItsSize(t *testing.T) {
	t.Parallel()
	for live, want := range map[uint64]int{0: 400, 6 << 20: 400, 8 << 20: 300, 12 << 20: 200, 1 << 40: 200} {
		got := gcPercent(live)
		if got != want {
			t.Errorf("GOGC is %d for %d live bytes, want %d", got, live, want)
		}
	}
}

// TestCallsGoOnAfterEachGC is not parallel: other tests would make its collections slow.
func TestCallsGoOnAfterEachGC(t *testing.T) {
	var calls atomic.Int64
	nowAndAfterEachGC(func() { calls.Add(1) })
	if calls.Load() == 0 {
		t.Fatal("no call before the first collection")
	}
	// The calls run beside the test, so one may miss some collections.
	for range 1000 {
		runtime.GC()
		if calls.Load() > 3 {
			return
		}
	}
	t.Errorf("only %d calls", calls.Load())
}

// TestAddProcessor is not parallel: it changes the whole process for a moment.
func TestAddProcessor(t *testing.T) {
	was := runtime.GOMAXPROCS(0)
	defer runtime.GOMAXPROCS(was)
	for name, tc := range map[string]struct {
		setting string
		want    int
	}{
		"Unset": {"", was + 1},
		"Set":   {"7", was}, // the runtime has read it
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("GOMAXPROCS", tc.setting)
			runtime.GOMAXPROCS(was)
			addProcessor()
			if got := runtime.GOMAXPROCS(0); got != tc.want {
				t.Errorf("%d processors, want %d", got, tc.want)
			}
		})
	}
}
