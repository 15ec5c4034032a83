//go:build linux

package main

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// The modes of a diskFiller.
const (
	takesNothing int32 = iota
	takesAll
	// takesIntermittently alternates between filling and freeing the disk at random intervals.
	takesIntermittently
)

// diskFiller simulates another program that fills the server's disk. It takes freed space within a few
// milliseconds.
type diskFiller struct {
	file  *os.File
	mode  atomic.Int32
	group sync.WaitGroup
	stop  context.CancelFunc
	// filled is how often it has filled the disk.
	filled atomic.Int64
}

func startDiskFiller(ctx context.Context, dir string, seed uint64) (*diskFiller, error) {
	file, err := os.Create(filepath.Join(dir, "neighbour"))
	if err != nil {
		return nil, err
	}
	n := &diskFiller{file: file}
	ctx, n.stop = context.WithCancel(ctx)
	n.group.Go(func() { n.run(ctx, rand.New(rand.NewPCG(seed, 0))) })
	return n, nil
}

func (f *diskFiller) run(ctx context.Context, random *rand.Rand) {
	size := int64(0)
	holds := false
	here := false
	until := time.Time{}

	for pause(ctx, 3*time.Millisecond) == nil {
		if time.Now().After(until) {
			here = !here
			until = time.Now().Add(time.Duration(random.Int64N(int64(3 * time.Second))))
		}

		if wants := f.mode.Load(); wants == takesNothing || wants == takesIntermittently && !here {
			if holds && f.file.Truncate(0) == nil {
				size = 0
				holds = false
			}
			continue
		}

		if !holds {
			holds = true
			f.filled.Add(1)
		}
		size += f.take(size)
	}
}

// take extends the file, whose current length is size, by as much free space as possible. It returns the
// bytes added.
func (f *diskFiller) take(size int64) int64 {
	var s unix.Statfs_t
	if unix.Fstatfs(int(f.file.Fd()), &s) != nil {
		return 0
	}
	for free := int64(s.Bavail) * s.Bsize; free >= s.Bsize; free /= 2 {
		if unix.Fallocate(int(f.file.Fd()), 0, size, free) == nil {
			return free
		}
	}
	return 0
}

// end stops filling the disk and closes the file without removing it.
func (f *diskFiller) end() error {
	f.stop()
	f.group.Wait()
	return f.file.Close()
}
