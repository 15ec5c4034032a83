package server

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// fakeOutput counts its writes, and blocks them while held.
type fakeOutput struct {
	mu    sync.Mutex
	text  strings.Builder
	count int
	// held, if set, blocks writes until it is closed.
	held chan struct{}
	// slow is how long each write takes.
	slow time.Duration
	// fail, if set, returns how many bytes a write accepts, and its error.
	fail func(n int) (int, error)
}

func (o *fakeOutput) Write(b []byte) (int, error) {
	if o.held != nil {
		<-o.held
	}
	time.Sleep(o.slow)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.count++
	if o.fail != nil {
		if n, err := o.fail(len(b)); err != nil {
			o.text.Write(b[:n])
			return n, err
		}
	}
	return o.text.Write(b)
}

func (o *fakeOutput) read() (string, int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String(), o.count
}

func TestLogWriterBatchesLines(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var to fakeOutput
		o := logWriterOf(&to)
		var want strings.Builder
		for i := range 100 {
			line := fmt.Sprintf("line %d\n", i)
			want.WriteString(line)
			if n, err := o.Write([]byte(line)); n != len(line) || err != nil {
				t.Fatalf("Write(%q) = %d, %v; want %d, nil", line, n, err, len(line))
			}
		}

		wantWrites := func(what string, writes int) {
			t.Helper()
			synctest.Wait()
			if text, n := to.read(); text != want.String() || n != writes {
				t.Errorf("%s: the output got %d writes with %d bytes, want %d writes with the %d logged bytes", what, n, len(text), writes, want.Len())
			}
		}

		synctest.Wait()
		if text, n := to.read(); n != 0 {
			t.Errorf("the output got %q before the flush delay, want nothing", text)
		}
		time.Sleep(flushDelay)
		wantWrites("after the delay", 1)

		// Large output, audit lines and lines at exit skip the delay.
		for range 2 {
			large := strings.Repeat("x", chunkBytes)
			want.WriteString(large)
			o.Write([]byte(large))
		}
		wantWrites("a lot", 3)

		o.Write([]byte("before\n"))
		changeWriter{o}.Write([]byte("change\n"))
		want.WriteString("before\nchange\n")
		wantWrites("a change", 4)

		o.Write([]byte("last\n"))
		want.WriteString("last\n")
		o.close()
		wantWrites("the end", 5)

		o.Write([]byte("after\n"))
		want.WriteString("after\n")
		wantWrites("after the end", 6)
	})
}

var missing = regexp.MustCompile(`lines=(\d+) of_changes=(\d+)$`)

// numbered writes lines with their numbers, every tenth about a change, and
// readNumbered reads them again: each is there or counted in a gap at its place.
func numbered(o *logWriter, from, to int) {
	for i := from; i < to; i++ {
		var w io.Writer = o
		if i%10 == 0 {
			w = changeWriter{o}
		}
		fmt.Fprintf(w, "%d %s\n", i, strings.Repeat("x", 200))
	}
}

func readNumbered(t *testing.T, text string) (lines, dropped, changes, gaps int) {
	t.Helper()
	next := 0
	for line := range strings.Lines(text) {
		if m := missing.FindStringSubmatch(strings.TrimSpace(line)); m != nil {
			n, _ := strconv.Atoi(m[1])
			ofChanges, _ := strconv.Atoi(m[2])
			next += n
			dropped += n
			changes += ofChanges
			gaps++
			continue
		}
		number, rest, _ := strings.Cut(line, " ")
		if number != strconv.Itoa(next) || len(rest) != 201 {
			t.Fatalf("the output has the line %.40q, want the whole line number %d", line, next)
		}
		next++
		lines++
	}
	return lines, dropped, changes, gaps
}

// A hung reader blocks nobody. Dropped lines are counted in place, and audit lines have
// their own buffer limit.
func TestLogWriterWithBlockedOutput(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		total   int
		dropped int
		changes int
	}{
		// Each ordinary line of four to six digits takes some 206 bytes.
		"AllChangesKept":  {10 * maxChangeLines, 10*maxChangeLines - maxChangeLines - maxBufferedBytes/207, 0},
		"TooManyOfBoth":   {11 * maxChangeLines, 11*maxChangeLines - maxChangeLines - maxBufferedBytes/207, maxChangeLines / 10},
		"EverythingFound": {4000, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				to := fakeOutput{held: make(chan struct{})}
				o := logWriterOf(&to)

				begun := time.Now()
				numbered(o, 0, test.total)
				if took := time.Since(begun); took != 0 {
					t.Errorf("writing to a blocked output took %v, want no wait", took)
				}

				close(to.held)
				synctest.Wait()
				time.Sleep(flushDelay)
				synctest.Wait()
				numbered(o, test.total, test.total+100)
				o.close()

				text, _ := to.read()
				lines, dropped, changes, _ := readNumbered(t, text)
				if lines+dropped != test.total+100 || changes != test.changes || dropped < test.dropped-200 || dropped > test.dropped+200 {
					t.Errorf("%d lines were written and %d dropped, including %d changes; want %d in total and about %d dropped, including %d changes",
						lines, dropped, changes, test.total+100, test.dropped, test.changes)
				}
			})
		})
	}
}

// A reader that is too slow leaves a few gaps, all of them counted.
func TestLogWriterSlow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		to := fakeOutput{slow: 100 * time.Millisecond}
		o := logWriterOf(&to)
		const total = 100_000
		for i := 0; i < total; i += 100 { // 200 KB in the time of 64
			numbered(o, i, i+100)
			time.Sleep(10 * time.Millisecond)
		}
		time.Sleep(10 * time.Second)

		text, _ := to.read()
		lines, dropped, changes, gaps := readNumbered(t, text)
		if lines+dropped != total || dropped == 0 || changes != 0 {
			t.Errorf("%d lines were written and %d dropped, including %d changes; want %d in total and some dropped, but no changes", lines, dropped, changes, total)
		}
		t.Logf("%d gaps", gaps)
	})
}

// A failing log is retried with backoff. Once it recovers, no line is lost or torn.
func TestLogWriterFails(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		full := errors.New("no space left on device")
		to := fakeOutput{fail: func(n int) (int, error) { return min(n, 3), full }}
		o := logWriterOf(&to)

		for i := range 600 {
			numbered(o, i, i+1)
			time.Sleep(time.Second)
		}
		synctest.Wait()
		if _, n := to.read(); n < 10 || n > 25 {
			t.Errorf("the failing output got %d writes in ten minutes, want 10 to 25", n)
		}

		to.mu.Lock()
		to.fail = nil
		to.mu.Unlock()
		time.Sleep(maxBackoff)
		synctest.Wait()
		text, _ := to.read()
		if lines, dropped, _, _ := readNumbered(t, text); lines != 600 || dropped != 0 {
			t.Errorf("%d lines and %d dropped, want all 600", lines, dropped)
		}
	})
}

// All calls to close together wait at most a second, and not at all for a failing log.
func TestLogWriterClose(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		hold bool
		slow time.Duration
		fail error
		want time.Duration
	}{
		"Hangs":   {hold: true, want: closeTimeout},
		"Slow":    {slow: 10 * time.Second, want: closeTimeout},
		"Fails":   {fail: io.ErrClosedPipe},
		"Works":   {},
		"Working": {slow: 100 * time.Millisecond, want: 100 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				to := fakeOutput{slow: test.slow}
				defer time.Sleep(test.slow) // until the last write has ended
				if test.hold {
					to.held = make(chan struct{})
					defer close(to.held)
				}
				if test.fail != nil {
					to.fail = func(int) (int, error) { return 0, test.fail }
				}
				o := logWriterOf(&to)
				numbered(o, 1, 9)

				begun := time.Now()
				o.close()
				o.close()
				if took := time.Since(begun); took != test.want {
					t.Errorf("close took %v, want %v", took, test.want)
				}
			})
		})
	}
}

func TestLogWriterKeepsOrder(t *testing.T) {
	t.Parallel()
	var to fakeOutput
	o := logWriterOf(&to)
	var wg sync.WaitGroup
	for w := range 8 {
		wg.Go(func() {
			for i := range 1000 {
				fmt.Fprintf(o, "%d %d\n", w, i)
				if i%100 == 0 {
					o.flush()
				}
			}
		})
	}
	wg.Wait()
	o.close()

	text, _ := to.read()
	next := map[int]int{}
	for line := range strings.Lines(text) {
		var w, i int
		if _, err := fmt.Sscan(line, &w, &i); err != nil || i != next[w] {
			t.Fatalf("the output has the line %q (scan error %v), want line %d of writer %d", line, err, next[w], w)
		}
		next[w]++
	}
	for w := range 8 {
		if next[w] != 1000 {
			t.Errorf("the output has %d lines of writer %d, want 1000", next[w], w)
		}
	}
}

// The startup banner follows earlier log lines, through the same writer.
func TestBannerFollowsEarlierLogLines(t *testing.T) {
	t.Parallel()
	var to fakeOutput
	c := onFreePorts(t)
	c.Output = &to
	a, err := New(c)
	if err != nil {
		t.Fatal(err)
	}

	a.log.Warn("before")
	a.printBanner()
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}

	text, _ := to.read()
	if log, line := strings.Index(text, "before"), strings.Index(text, "  SQS and SNS  "); log < 0 || line < log {
		t.Errorf("the output is %q, want the log line before the banner", text)
	}
}
