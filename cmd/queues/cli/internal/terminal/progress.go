package terminal

import (
	"fmt"
	"strings"
	"time"
)

// Progress displays a progress bar on a terminal, and otherwise prints a line every five seconds. It shows
// nothing during the first second. total is zero if it is unknown.
func (s *Screen) Progress(done, total int64, format string, args ...any) {
	now := time.Now()
	if s.due.IsZero() {
		s.due = now.Add(time.Second)
	}
	if now.Before(s.due) {
		return
	}

	text := Escape(fmt.Sprintf(format, args...))
	if s.width == 0 {
		s.Write(text + "\n")
		s.due = now.Add(5 * time.Second)
		return
	}

	if total > 0 {
		size := min(24, s.width/5)
		fraction := float64(done) / float64(total)
		clamped := min(max(fraction, 0), 1)
		full := int(float64(size) * clamped)
		text = strings.Repeat("█", full) + strings.Repeat("░", size-full) + " " + text
	}
	s.Write(Clip(text, s.width-1))
	s.barShown = true
	s.due = now.Add(100 * time.Millisecond)
}

// EndProgress erases the bar.
func (s *Screen) EndProgress() {
	s.Write("")
	s.due = time.Time{}
}
