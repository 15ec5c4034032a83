package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"queues/cmd/queues/cli/internal/terminal"
)

// ask prompts the user and returns the reply.
func (s *session) ask(format string, args ...any) (string, error) {
	s.errOut.Write(s.errOut.Paint(terminal.Bold, terminal.Escape(fmt.Sprintf(format, args...))) + " ")
	answer, err := s.in.ReadString('\n')
	if err != nil {
		s.errOut.BlankLine()
		return "", fmt.Errorf("stopped without an answer: %w", err)
	}
	return strings.TrimSpace(answer), nil
}

// choose prompts the user and returns the reply's first letter in lower case.
func (s *session) choose(format string, args ...any) (byte, error) {
	answer, err := s.ask(format, args...)
	return strings.ToLower(answer + " ")[0], err
}

// sizeOf returns how much of a file is left to read, and zero for anything else.
func sizeOf(r io.Reader) int64 {
	if file, ok := r.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			at, _ := file.Seek(0, io.SeekCurrent) // a regular file has a position
			return info.Size() - at
		}
	}
	return 0
}

// interruptible lets Ctrl-C end a read of standard input.
type interruptible struct {
	ctx context.Context
	r   io.Reader
}

func (i interruptible) Read(p []byte) (int, error) {
	var n int
	// The read may outlive p.
	own := make([]byte, len(p))
	done := make(chan error, 1)
	go func() {
		var err error
		n, err = i.r.Read(own)
		done <- err
	}()
	select {
	case err := <-done:
		return copy(p, own[:n]), err
	case <-i.ctx.Done():
		return 0, context.Cause(i.ctx)
	}
}
