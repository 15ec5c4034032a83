//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"queues/integration/torture/history"
	"queues/integration/torture/powercut"
	"queues/integration/torture/wire"
)

// freshStarts fails each system call in turn while a server initializes a new data directory. The server
// may exit with an error or continue, but must start on that directory once the fault is removed.
func (t *diskFaultTrial) freshStarts(ctx context.Context) error {
	kinds := map[string]powercut.Kind{
		"create":   powercut.Create,
		"open":     powercut.Open,
		"write":    powercut.Write,
		"truncate": powercut.Truncate,
		"allocate": powercut.Allocate,
		"sync":     powercut.SyncBegin,
		"unlink":   powercut.Unlink,
	}

	most := uint32(200)
	ends := 0
	starts := 0
	for name, kind := range kinds {
		step := uint32(1)
		if t.Short {
			step = 1 + uint32(t.random.IntN(12))
		}

		for n := uint32(0); n < most; n += step {
			if ctx.Err() != nil {
				return ctx.Err()
			}

			err := []syscall.Errno{syscall.EIO, syscall.ENOSPC, syscall.EROFS}[t.random.IntN(3)]
			fault := powercut.Fault{Kind: kind, Error: err, Skip: n, Times: 1}
			ended, reached, startErr := t.freshStart(ctx, fault)
			if startErr != nil {
				t.violated("faults: new directory, %s %d fails with %s: %v", name, n+1, errorName(err), startErr)
			}
			if !reached {
				break
			}

			starts++
			if ended {
				ends++
			}
		}
	}

	t.reportf("faults: %d starts in a new directory, each with a failed system call: %d exited with an error and %d kept running; all restarted successfully", starts, ends, starts-ends)
	return nil
}

// freshStart starts a server on an empty directory with the fault, and then again without it. It reports
// whether the first server exited and whether the fault triggered.
func (t *diskFaultTrial) freshStart(ctx context.Context, fault powercut.Fault) (ended, reached bool, err error) {
	data := filepath.Join(t.dir, "fresh")
	if err := os.RemoveAll(data); err != nil {
		return false, false, err
	}
	if err := os.MkdirAll(data, 0o700); err != nil {
		return false, false, err
	}

	if err := t.faults.Arm(fault); err != nil {
		return false, false, err
	}
	start := func() (*server, error) {
		return startServer(t.torture.server, data, []string{"LD_PRELOAD=" + t.library, "TORTURE_DATA=" + data, "TORTURE_FAULTS=" + t.faultFile})
	}

	first, err := start()
	if err != nil {
		return false, false, err
	}
	failure := first.Await()
	reached = t.faults.Fired() > 0
	t.faults.Disarm()
	first.Kill()
	if failure != nil && !strings.Contains(first.Log(), "queues: ") {
		return true, reached, fmt.Errorf("it exited without an error message: %w", failure)
	}

	second, err := start()
	if err != nil {
		return failure != nil, reached, err
	}
	defer second.Kill()
	if err := second.Await(); err != nil {
		return failure != nil, reached, err
	}

	c := wire.New()
	c.Use(second.URL())
	if a := c.Call(ctx, "CreateQueue", wire.Args{"QueueName": "q"}); a.Outcome != history.Done {
		return failure != nil, reached, fmt.Errorf("CreateQueue fails after the restart: status %d %s", a.Status, a.Message)
	}
	return failure != nil, reached, second.Stop()
}
