package cli

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"queues/cmd/queues/cli/internal/terminal"
)

// byteProgress shows how many bytes of a backup or a move are done.
type byteProgress struct {
	display *terminal.Screen
	start   time.Time
	done    int64
	total   int64
}

func newByteProgress(stderr io.Writer, totalBytes int64) *byteProgress {
	return &byteProgress{display: terminal.New(stderr, terminal.Columns(stderr), noColor), start: time.Now(), total: totalBytes}
}

// Write counts the bytes.
func (p *byteProgress) Write(b []byte) (int, error) {
	p.update(p.done + int64(len(b)))
	return len(b), nil
}

// update sets the number of bytes that are done.
func (p *byteProgress) update(done int64) {
	p.done = done
	percent := int64(100)
	if p.total > 0 {
		percent = done * 100 / p.total
	}
	speed := rate(done, time.Since(p.start))
	p.display.Progress(done, p.total, "%3d %%, %s of %s, %s/s", percent, megabytes(done), megabytes(p.total), megabytes(speed))
}

// end erases the progress bar.
func (p *byteProgress) end() { p.display.EndProgress() }

// rate returns bytes per second.
func rate(bytes int64, took time.Duration) int64 {
	return int64(float64(bytes) / max(took.Seconds(), 0.001))
}

// megabytes formats a size for display.
func megabytes(bytes int64) string {
	return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
}

// showActivity shows the elapsed time of a step whose length is unknown, until stop is called.
// It prints nothing unless display is a terminal. The caller must not use display in the meantime.
func showActivity(display *terminal.Screen, describe func() string) (stop func()) {
	if display.Columns() == 0 {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	start := time.Now()
	var showing sync.WaitGroup
	showing.Go(func() {
		defer display.EndProgress()
		for sleep(ctx, pollInterval) {
			display.Progress(0, 0, "%s (%s)", describe(), time.Since(start).Round(time.Second))
		}
	})
	return func() {
		cancel()
		showing.Wait()
	}
}
