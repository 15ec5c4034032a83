package server

import (
	"io"
	"sync"
	"time"
)

const (
	// flushDelay is the longest that a line is buffered. One write per request would
	// cost a send about a tenth of its CPU time.
	flushDelay = 50 * time.Millisecond
	// chunkBytes is how many bytes of log are written together.
	chunkBytes = 64 << 10
	// maxBufferedBytes limits the bytes buffered for a blocked log. maxChangeLines separately limits
	// the number of change lines.
	maxBufferedBytes = 1 << 20
	maxChangeLines   = 10_000
	// closeTimeout limits the total wait for the log at exit.
	closeTimeout = time.Second
	// minBackoff and maxBackoff bound the backoff after a failed write.
	minBackoff = 100 * time.Millisecond
	maxBackoff = time.Minute
)

// logWriter batches log lines and writes them in order, without blocking callers. If
// its buffer is full, it drops lines and logs their count in their place. It retries
// failed writes. Buffered lines are lost if the process is killed.
type logWriter struct {
	to io.Writer
	// maxBytes limits the buffered ordinary lines, and maxBackoff the backoff.
	maxBytes   int
	maxBackoff time.Duration

	// mu guards the fields below. It is never held during a write.
	mu sync.Mutex
	// dropped formats the warning with the counts of all dropped lines and of change lines.
	dropped func(lines, changes int) []byte
	// chunks holds the buffered text, oldest first. New lines go into the last chunk.
	chunks []*chunk
	// bytes is the size of the buffered ordinary lines, and changes is the number of
	// buffered change lines. Both include the chunk being written.
	bytes   int
	changes int
	// gapLines and gapChanges count what was dropped since the last line.
	gapLines   int
	gapChanges int
	// lost counts all lines that were ever dropped.
	lost int64
	// current is the chunk being written, or nil, and currentSince is when that write began. err is the
	// result of the last write.
	current      *chunk
	currentSince time.Time
	err          error
	// writing is true while the write goroutine runs. due means to write without waiting
	// for more lines. timer, if set, triggers the next write.
	writing bool
	due     bool
	timer   *time.Timer
	// backoff is zero if there was no failure.
	backoff time.Duration
	// closeDeadline is zero before close. idle is closed when nothing is left to write, or a
	// write has failed.
	closeDeadline time.Time
	idle          chan struct{}
}

// chunk is a batch of lines and its share of the buffer limits.
type chunk struct {
	text    []byte
	bytes   int
	changes int
	// dropped is the number of dropped lines that the chunk's warnings report.
	dropped int
	// waiting are the callers of confirm.
	waiting []chan<- error
}

// logWriterOf wraps w in a logWriter, unless it already is one.
func logWriterOf(w io.Writer) *logWriter {
	if o, ok := w.(*logWriter); ok {
		return o
	}
	return &logWriter{
		to:         w,
		maxBytes:   maxBufferedBytes,
		maxBackoff: maxBackoff,
		dropped:    droppedLine(Config{LogFormat: "text"}),
	}
}

// BufferLog wraps w so that writes to it never block or fail, as the server does with
// [Config.Output]. flush writes what is left, and waits at most a second.
func BufferLog(w io.Writer) (buffered io.Writer, flush func()) {
	o := logWriterOf(w)
	return o, o.close
}

// setFormat sets the format of the dropped-lines warning.
func (w *logWriter) setFormat(c Config) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dropped = droppedLine(c)
}

// Write buffers one or more lines. It never fails or blocks.
func (w *logWriter) Write(text []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	capacity := w.maxBytes
	if w.gapLines > 0 {
		// After dropping a line, let half of the buffer drain, because a log with one large gap is more useful
		// than a log with many small gaps.
		capacity /= 2
	}
	if w.bytes+len(text) > capacity {
		w.gapLines++
		w.lost++
		return len(text), nil
	}

	w.reportDropped()
	c := w.add(text)
	c.bytes += len(text)
	w.bytes += len(text)
	w.wake(len(w.chunks) > 1 || !w.closeDeadline.IsZero())
	return len(text), nil
}

// changeWriter writes the lines about changes to queues. They have their own buffer
// limit and are flushed immediately.
type changeWriter struct{ *logWriter }

// Write buffers one line. It never fails or blocks.
func (w changeWriter) Write(text []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.changes == maxChangeLines {
		w.gapLines++
		w.gapChanges++
		w.lost++
		return len(text), nil
	}
	w.addChange(text)
	return len(text), nil
}

// addChange buffers a change line, triggers a write, and returns the line's chunk. The caller must hold
// w.mu and have checked maxChangeLines.
func (w *logWriter) addChange(line []byte) *chunk {
	w.reportDropped()
	c := w.add(line)
	c.changes++
	w.changes++
	w.wake(true)
	return c
}

// add appends text to the buffer.
func (w *logWriter) add(text []byte) *chunk {
	last := len(w.chunks) - 1
	if last < 0 || len(w.chunks[last].text) >= chunkBytes {
		w.chunks = append(w.chunks, &chunk{})
		last++
	}
	c := w.chunks[last]
	c.text = append(c.text, text...)
	return c
}

// reportDropped buffers a warning with the number of lines dropped since the last buffered line, if any.
func (w *logWriter) reportDropped() {
	if w.gapLines > 0 {
		w.add(w.dropped(w.gapLines, w.gapChanges)).dropped += w.gapLines
		w.gapLines = 0
		w.gapChanges = 0
	}
}

// wake starts or schedules a write, unless one is running or backing off.
func (w *logWriter) wake(now bool) {
	w.due = w.due || now
	isBackingOff := w.backoff > 0 && w.timer != nil
	if w.writing || isBackingOff {
		return
	}

	switch {
	case w.due:
		w.writing = true
		go w.write()
	case w.timer == nil:
		w.timer = time.AfterFunc(flushDelay, w.flush)
	}
}

// flush starts writing the buffer immediately.
func (w *logWriter) flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.timer != nil {
		w.timer.Stop()
		w.timer = nil
	}
	w.wake(true)
}

// write is the writer goroutine. It writes chunks until none is due or a write fails.
func (w *logWriter) write() {
	for c := w.next(); c != nil; c = w.next() {
		n, err := w.to.Write(c.text)
		if err != nil {
			w.failed(c, n, err)
			return
		}

		w.mu.Lock()
		c.notifyWaiters(nil)
		w.current = nil
		w.err = nil
		w.backoff = 0
		w.bytes -= c.bytes
		w.changes -= c.changes
		w.mu.Unlock()
	}
}

// next removes and returns the oldest chunk. It returns nil to stop the writer.
func (w *logWriter) next() *chunk {
	w.mu.Lock()
	defer w.mu.Unlock()

	if len(w.chunks) < 2 {
		w.reportDropped()
	}

	lastChunkIsDue := len(w.chunks) == 1 && w.due
	if len(w.chunks) > 1 || lastChunkIsDue {
		c := w.chunks[0]
		w.chunks = w.chunks[1:]
		w.current = c
		w.currentSince = time.Now()
		w.due = w.due && len(w.chunks) > 0
		return c
	}

	w.writing = false
	w.due = false
	if len(w.chunks) > 0 {
		w.wake(false)
		return nil
	}

	w.chunks = nil
	w.releaseClose()
	return nil
}

// failed handles a write error. It requeues the unwritten part of c, fails all callers of confirm, and
// schedules a retry with backoff.
func (w *logWriter) failed(c *chunk, written int, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	c.text = c.text[written:]
	w.chunks = append([]*chunk{c}, w.chunks...)
	for _, c := range w.chunks {
		c.notifyWaiters(err)
	}

	w.current = nil
	w.err = err
	w.writing = false

	w.backoff = min(max(minBackoff, 2*w.backoff), w.maxBackoff)
	if w.timer != nil {
		w.timer.Stop()
	}
	w.timer = time.AfterFunc(w.backoff, w.flush)
	w.releaseClose()
}

// releaseClose wakes the callers of [logWriter.close] that are waiting for the buffer to be flushed.
func (w *logWriter) releaseClose() {
	if w.idle != nil {
		close(w.idle)
		w.idle = nil
	}
}

// close flushes the buffer. All calls together wait at most closeTimeout, so a blocked or
// failing log loses its lines. Later lines are written without delay.
func (w *logWriter) close() {
	w.mu.Lock()
	if w.closeDeadline.IsZero() {
		w.closeDeadline = time.Now().Add(closeTimeout)
	}
	if w.idle == nil {
		w.idle = make(chan struct{})
	}
	idle := w.idle
	left := time.Until(w.closeDeadline)
	w.mu.Unlock()

	w.flush()
	timer := time.NewTimer(left)
	defer timer.Stop()
	select {
	case <-idle:
	case <-timer.C:
	}
}
