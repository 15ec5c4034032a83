//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// latencies are how long calls took.
type latencies []time.Duration

// quantile returns the given quantile, from 0 to 1, or zero if there are no samples.
func (l latencies) quantile(share float64) time.Duration {
	if len(l) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(l))
	return sorted[int(share*float64(len(sorted)-1))]
}

func (l latencies) String() string {
	round := func(d time.Duration) time.Duration { return d.Round(100 * time.Microsecond) }
	return fmt.Sprintf("p50 %v, p99 %v, max %v", round(l.quantile(.5)), round(l.quantile(.99)), round(l.quantile(1)))
}

const (
	// baseLatencyLimit is the latency allowed to a probe call on an instant disk.
	// maxSyncsPerCall is how many of the disk's slowest syncs it may add: one for a
	// running transaction, two for a checkpoint, and its own. Each may write
	// megabytes, where the disk probe writes a page.
	baseLatencyLimit = 2 * time.Second
	maxSyncsPerCall  = 6
)

// latencyLimit returns the maximum latency allowed for a well-behaved client, given the disk's slowest sync. The
// 99th percentile may be half of that.
func latencyLimit(sync time.Duration) time.Duration { return baseLatencyLimit + maxSyncsPerCall*sync }

// checkLatencies checks a well-behaved client's latencies against the limit derived from the disk's sync times. It
// returns a description of the problem, or "".
func checkLatencies(calls, syncs latencies) string {
	most := latencyLimit(syncs.quantile(1))
	switch {
	case len(calls) == 0:
		return "it made no call"
	case len(syncs) == 0:
		return "the disk latency was not measured"
	case calls.quantile(1) > most:
		return fmt.Sprintf("a call took %v, more than the %v allowed with a sync of %v", calls.quantile(1), most, syncs.quantile(1))
	case calls.quantile(.99) > most/2:
		return fmt.Sprintf("p99 latency was %v, more than the %v allowed with a sync of %v", calls.quantile(.99), most/2, syncs.quantile(1))
	}
	return ""
}

// diskProbe periodically writes and syncs a page, to measure the disk's latency independently of the
// server.
type diskProbe struct {
	stop  context.CancelFunc
	group sync.WaitGroup
	syncs latencies
	err   error
}

// syncEvery is the interval between the disk probe's syncs.
const syncEvery = 50 * time.Millisecond

// startDiskProbe starts measuring with a file in dir.
func startDiskProbe(ctx context.Context, dir string) (*diskProbe, error) {
	file, err := os.Create(filepath.Join(dir, "yardstick"))
	if err != nil {
		return nil, err
	}

	y := &diskProbe{}
	ctx, y.stop = context.WithCancel(ctx)
	y.group.Go(func() {
		page := make([]byte, 4096)
		for first := true; y.err == nil && (first || pause(ctx, syncEvery) == nil); first = false {
			begun := time.Now()
			_, err := file.WriteAt(page, 0)
			y.err = errors.Join(err, unix.Fdatasync(int(file.Fd())))
			y.syncs = append(y.syncs, time.Since(begun))
		}
		y.err = errors.Join(y.err, file.Close())
	})

	return y, nil
}

// end stops the measurement and returns the sync latencies.
func (p *diskProbe) end() (latencies, error) {
	p.stop()
	p.group.Wait()
	return p.syncs, p.err
}
