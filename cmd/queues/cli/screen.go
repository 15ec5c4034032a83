package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"

	"golang.org/x/text/width"
)

// style is how text looks on a terminal. Colour is for trouble only.
type style string

const (
	plain  style = ""
	strong style = "1"
	soft   style = "2"
	dead   style = "31"
	warn   style = "33"
)

// screen is standard output or standard error.
type screen struct {
	w io.Writer
	// width is zero unless w is a terminal.
	width int
	color bool
	// err is the first write error.
	err error
	// drawn is true while a progress bar is on the last line; due is when the next may come.
	drawn bool
	due   time.Time
}

// newScreen returns a screen for w. width is zero unless w is a terminal.
func newScreen(w io.Writer, width int, color bool) *screen {
	return &screen{w: w, width: width, color: color && width > 0}
}

// write writes text that is escaped already.
func (s *screen) write(text string) {
	if s.drawn {
		text, s.drawn = "\r\x1b[K"+text, false
	}
	if s.err == nil && text != "" {
		_, s.err = io.WriteString(s.w, text)
	}
}

func (s *screen) paint(st style, text string) string {
	if !s.color || st == plain || text == "" {
		return text
	}
	return "\x1b[" + string(st) + "m" + text + "\x1b[m"
}

func (s *screen) gap() { s.write("\n") }

// say writes a sentence, unless it is empty. On a terminal it breaks between words and
// keeps its indent.
func (s *screen) say(st style, format string, args ...any) {
	text := escape(fmt.Sprintf(format, args...))
	indent := len(text) - len(strings.TrimLeft(text, " !"))
	for s.width > 0 && columns(text) > s.width {
		at := strings.LastIndexByte(clip(text, s.width), ' ')
		if at <= indent {
			break
		}
		s.write(s.paint(st, text[:at]) + "\n")
		text = strings.Repeat(" ", indent) + text[at+1:]
	}
	if text != "" {
		s.write(s.paint(st, text) + "\n")
	}
}

// object writes one line of JSON. It also escapes the control characters that JSON
// allows unescaped.
func (s *screen) object(v any) {
	var line strings.Builder
	e := json.NewEncoder(&line)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		s.err = err
	}
	s.write(replaceUnseen(strings.TrimSuffix(line.String(), "\n"), func(r rune) (escaped string) {
		for _, unit := range utf16.AppendRune(nil, r) {
			escaped += fmt.Sprintf(`\u%04x`, unit)
		}
		return escaped
	}) + "\n")
}

// escape escapes characters that could control a terminal, start a line or reorder
// text.
func escape(text string) string {
	return replaceUnseen(text, func(r rune) string { return strings.Trim(strconv.QuoteRuneToASCII(r), "'") })
}

func replaceUnseen(text string, with func(rune) string) string {
	var b strings.Builder
	for _, r := range text {
		if unicode.IsGraphic(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(with(r))
		}
	}
	return b.String()
}

// columns returns how wide escaped text is on a terminal.
func columns(text string) (n int) {
	for _, r := range text {
		if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
			n += 2
		} else if !unicode.Is(unicode.Mn, r) {
			n++
		}
	}
	return n
}

// clip cuts escaped text that is wider than most.
func clip(text string, most int) string {
	if columns(text) > most {
		for i, r := range text {
			if most -= columns(string(r)); most < 1 {
				return text[:i] + "…"
			}
		}
	}
	return text
}

// progress shows how far a job is, once that has taken a second: as a bar on a
// terminal, else as a line now and then. An unknown total is zero.
func (s *screen) progress(done, total int64, format string, args ...any) {
	now := time.Now()
	if s.due.IsZero() {
		s.due = now.Add(time.Second)
	}
	if now.Before(s.due) {
		return
	}
	text := escape(fmt.Sprintf(format, args...))
	if s.width == 0 {
		s.write(text + "\n")
		s.due = now.Add(5 * time.Second)
		return
	}
	if total > 0 {
		size := min(24, s.width/5)
		full := int(float64(size) * min(max(float64(done)/float64(total), 0), 1))
		text = strings.Repeat("█", full) + strings.Repeat("░", size-full) + " " + text
	}
	s.write(clip(text, s.width-1))
	s.drawn, s.due = true, now.Add(100*time.Millisecond)
}

// endProgress takes the bar away.
func (s *screen) endProgress() {
	s.write("")
	s.due = time.Time{}
}
