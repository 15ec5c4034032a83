package terminal

import (
	"bytes"
	"fmt"
	"io"
	"sync"
)

const labelSeparator = " | "

// Shared is an output of several writers, each of whose lines begins with its label.
type Shared struct {
	mu sync.Mutex
	w  io.Writer
	// labelWidth never shrinks, so that the columns stay in place.
	labelWidth int
	// midLine is the writer whose line has no end yet, or nil.
	midLine *labelled
}

// NewShared returns an output without writers.
func NewShared(w io.Writer) *Shared { return &Shared{w: w} }

// Align makes room for the labels.
func (s *Shared) Align(labels []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, label := range labels {
		s.labelWidth = max(s.labelWidth, len(label))
	}
}

// Remaining returns how many of a terminal's columns are left beside the labels; zero for zero.
func (s *Shared) Remaining(columns int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return max(columns-s.labelWidth-len(labelSeparator), columns/2)
}

// Labelled returns a writer that is safe for concurrent use.
func (s *Shared) Labelled(label string) io.Writer { return &labelled{shared: s, label: label} }

type labelled struct {
	shared *Shared
	label  string
}

// Write holds nothing back. It ends another writer's unfinished line instead.
func (l *labelled) Write(p []byte) (int, error) {
	s := l.shared
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []byte
	for line := range bytes.Lines(p) {
		if s.midLine != nil && s.midLine != l {
			out = append(out, '\n')
		}
		if s.midLine != l {
			out = fmt.Appendf(out, "%-*s%s", s.labelWidth, l.label, labelSeparator)
		}
		out = append(out, line...)
		s.midLine = l
		if bytes.HasSuffix(line, []byte("\n")) {
			s.midLine = nil
		}
	}
	if _, err := s.w.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}
