//go:build linux

package main

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// manner is how somebody reads a server's log.
type manner string

// The manners. Each begins once the log has shown the server's address.
const (
	reads manner = "is read"
	// hangs reads nothing more, as a log driver does whose disk is full.
	hangs   manner = "hangs"
	dawdles manner = "is read slowly"
	leaves  manner = "is closed"
)

// listener reads the log of a server in its manner, as long as that runs.
type listener struct {
	from   io.ReadCloser
	manner manner
	server *server
	// gone is closed when the process has ended.
	gone chan struct{}
	// text is the log read so far, in the manner reads.
	text strings.Builder
}

// Read is called by the goroutine that follows the log.
func (l *listener) Read(p []byte) (int, error) {
	if l.server.url != "" && l.server.admin != "" {
		switch l.manner {
		case reads:
			n, err := l.from.Read(p)
			l.text.Write(p[:n])
			return n, err
		case hangs:
			<-l.gone
		case dawdles:
			select {
			case <-l.gone:
			case <-time.After(50 * time.Millisecond):
				p = p[:min(len(p), 2000)]
			}
		case leaves:
			return 0, errors.Join(l.from.Close(), io.EOF)
		}
	}
	return l.from.Read(p)
}

// await closes gone when the process has ended, and leaves it to be waited for.
func (l *listener) await() {
	for {
		err := unix.Waitid(unix.P_PID, l.server.cmd.Process.Pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			close(l.gone)
			return
		}
	}
}

// chat makes enough calls for their log lines to fill all buffers.
func (s *surrounded) chat(ctx context.Context) {
	const connections, calls = 4, 3000
	text := strings.Repeat(request("GetQueueUrl", `{"QueueName":"plain"}`), calls)
	for range connections {
		c, err := s.server.dial(ctx)
		if err != nil {
			return // the witness sees that nobody is served
		}
		go func() { _, _ = io.WriteString(c, text) }() // until the server ends
		go func() {
			_, _ = io.Copy(io.Discard, c)
			_ = c.Close()
		}()
	}
}
