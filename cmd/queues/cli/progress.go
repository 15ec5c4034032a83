package cli

import (
	"fmt"
	"io"
	"os"
	"time"
)

// Progress intervals. A terminal overwrites one line; other outputs get a new line each
// time.
const (
	terminalPace = 200 * time.Millisecond
	linePace     = 5 * time.Second
)

// progress reports the progress of a transfer.
type progress struct {
	to       io.Writer
	total    int64
	done     int64
	begun    time.Time
	next     time.Time
	terminal bool
	pace     time.Duration
}

func newProgress(to io.Writer, total int64) *progress {
	p := &progress{to: to, total: total, begun: time.Now(), pace: linePace, terminal: isTerminal(to)}
	if p.terminal {
		p.pace = terminalPace
	}
	p.next = p.begun.Add(p.pace)
	return p
}

// isTerminal reports whether w is a character device.
func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// Write counts what was transferred.
func (p *progress) Write(b []byte) (int, error) {
	p.reach(p.done + int64(len(b)))
	return len(b), nil
}

// reach sets the total transferred so far.
func (p *progress) reach(done int64) {
	p.done = done
	if now := time.Now(); !now.Before(p.next) {
		p.next = now.Add(p.pace)
		p.show(now)
	}
}

// show prints the progress, ignoring write errors.
func (p *progress) show(now time.Time) {
	begin, end := "", "\n"
	if p.terminal {
		begin, end = "\r\x1b[K", ""
	}
	percent := int64(100)
	if p.total > 0 {
		percent = p.done * 100 / p.total
	}
	_, _ = fmt.Fprintf(p.to, "%s%3d %%, %s of %s, %s/s%s", begin, percent,
		megabytes(p.done), megabytes(p.total), megabytes(rate(p.done, now.Sub(p.begun))), end)
}

// clear erases the progress line on a terminal.
func (p *progress) clear() {
	if p.terminal {
		_, _ = fmt.Fprint(p.to, "\r\x1b[K")
	}
}

// rate returns bytes per second.
func rate(bytes int64, took time.Duration) int64 {
	return int64(float64(bytes) / max(took.Seconds(), 0.001))
}

// megabytes formats a size for display.
func megabytes(bytes int64) string {
	return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
}
