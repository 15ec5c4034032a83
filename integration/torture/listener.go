//go:build linux

package main

import (
	"context"
	"io"
	"strings"
	"time"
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
	manner manner
	server *server
	// text is the log read so far, in the manner reads.
	text strings.Builder
}

// dawdlePerByte makes a slow reader take 40 KB in a second.
const dawdlePerByte = 25 * time.Microsecond

// read takes one line. The server's next line waits until it returns.
func (l *listener) read(line string) {
	if l.server.Addresses().API == "" {
		return
	}
	switch l.manner {
	case reads:
		l.text.WriteString(line + "\n")
	case hangs:
		<-l.server.Exited()
	case dawdles:
		select {
		case <-l.server.Exited():
		case <-time.After(time.Duration(len(line)) * dawdlePerByte):
		}
	case leaves:
		l.server.CloseLog()
	}
}

// chat makes enough calls for their log lines to fill all buffers.
func (s *surrounded) chat(ctx context.Context) {
	const (
		connections = 4
		calls       = 3000
	)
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
