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
	return &logWriter{to: w, maxBytes: maxBufferedBytes, maxBackoff: maxBackoff, dropped: droppedLine(Config{LogFormat: "text"})}
}

// BufferLog wraps w so that writes to it never block or fail, as the server does with
// [Config.Output]. flush writes what is left, and waits at most a second.
func BufferLog(w io.Writer) (buffered io.Writer, flush func()) {
	o := logWriterOf(w)
	return o, o.close
}

// setFormat sets the format of the dropped-lines warning.
func (o *logWriter) setFormat(c Config) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.dropped = droppedLine(c)
}

// Write buffers one or more lines. It never fails or blocks.
func (o *logWriter) Write(text []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	capacity := o.maxBytes
	if o.gapLines > 0 {
		capacity /= 2 // one large gap says more than many small ones
	}
	if o.bytes+len(text) > capacity {
		o.gapLines++
		o.lost++
		return len(text), nil
	}

	o.reportDropped()
	c := o.add(text)
	c.bytes += len(text)
	o.bytes += len(text)
	o.wake(len(o.chunks) > 1 || !o.closeDeadline.IsZero())
	return len(text), nil
}

// changeWriter writes the lines about changes to queues. They have their own buffer
// limit and are flushed immediately.
type changeWriter struct{ *logWriter }

// Write buffers one line. It never fails or blocks.
func (o changeWriter) Write(text []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.changes == maxChangeLines {
		o.gapLines++
		o.gapChanges++
		o.lost++
		return len(text), nil
	}
	o.addChange(text)
	return len(text), nil
}

// addChange buffers a change line, triggers a write, and returns the line's chunk. The caller must hold
// o.mu and have checked maxChangeLines.
func (o *logWriter) addChange(line []byte) *chunk {
	o.reportDropped()
	c := o.add(line)
	c.changes++
	o.changes++
	o.wake(true)
	return c
}

// add appends text to the buffer.
func (o *logWriter) add(text []byte) *chunk {
	last := len(o.chunks) - 1
	if last < 0 || len(o.chunks[last].text) >= chunkBytes {
		o.chunks = append(o.chunks, &chunk{})
		last++
	}
	c := o.chunks[last]
	c.text = append(c.text, text...)
	return c
}

// reportDropped buffers a warning with the number of lines dropped since the last buffered line, if any.
func (o *logWriter) reportDropped() {
	if o.gapLines > 0 {
		o.add(o.dropped(o.gapLines, o.gapChanges)).dropped += o.gapLines
		o.gapLines = 0
		o.gapChanges = 0
	}
}

// wake starts or schedules a write, unless one is running or backing off.
func (o *logWriter) wake(now bool) {
	o.due = o.due || now
	isBackingOff := o.backoff > 0 && o.timer != nil
	if o.writing || isBackingOff {
		return
	}

	switch {
	case o.due:
		o.writing = true
		go o.write()
	case o.timer == nil:
		o.timer = time.AfterFunc(flushDelay, o.flush)
	}
}

// flush starts writing the buffer immediately.
func (o *logWriter) flush() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.timer != nil {
		o.timer.Stop()
		o.timer = nil
	}
	o.wake(true)
}

// write is the writer goroutine. It writes chunks until none is due or a write fails.
func (o *logWriter) write() {
	for c := o.next(); c != nil; c = o.next() {
		n, err := o.to.Write(c.text)
		if err != nil {
			o.failed(c, n, err)
			return
		}

		o.mu.Lock()
		c.notifyWaiters(nil)
		o.current = nil
		o.err = nil
		o.backoff = 0
		o.bytes -= c.bytes
		o.changes -= c.changes
		o.mu.Unlock()
	}
}

// next removes and returns the oldest chunk. It returns nil to stop the writer.
func (o *logWriter) next() *chunk {
	o.mu.Lock()
	defer o.mu.Unlock()

	if len(o.chunks) < 2 {
		o.reportDropped()
	}

	lastChunkIsDue := len(o.chunks) == 1 && o.due
	if len(o.chunks) > 1 || lastChunkIsDue {
		c := o.chunks[0]
		o.chunks = o.chunks[1:]
		o.current = c
		o.currentSince = time.Now()
		o.due = o.due && len(o.chunks) > 0
		return c
	}

	o.writing = false
	o.due = false
	if len(o.chunks) > 0 {
		o.wake(false)
		return nil
	}

	o.chunks = nil
	o.releaseClose()
	return nil
}

// failed handles a write error. It requeues the unwritten part of c, fails all callers of confirm, and
// schedules a retry with backoff.
func (o *logWriter) failed(c *chunk, written int, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	c.text = c.text[written:]
	o.chunks = append([]*chunk{c}, o.chunks...)
	for _, c := range o.chunks {
		c.notifyWaiters(err)
	}

	o.current = nil
	o.err = err
	o.writing = false

	o.backoff = min(max(minBackoff, 2*o.backoff), o.maxBackoff)
	if o.timer != nil {
		o.timer.Stop()
	}
	o.timer = time.AfterFunc(o.backoff, o.flush)
	o.releaseClose()
}

// releaseClose wakes the callers of [logWriter.close] that are waiting for the buffer to be flushed.
func (o *logWriter) releaseClose() {
	if o.idle != nil {
		close(o.idle)
		o.idle = nil
	}
}

// close flushes the buffer. All calls together wait at most closeTimeout, so a blocked or
// failing log loses its lines. Later lines are written without delay.
func (o *logWriter) close() {
	o.mu.Lock()
	if o.closeDeadline.IsZero() {
		o.closeDeadline = time.Now().Add(closeTimeout)
	}
	if o.idle == nil {
		o.idle = make(chan struct{})
	}
	idle := o.idle
	left := time.Until(o.closeDeadline)
	o.mu.Unlock()

	o.flush()
	timer := time.NewTimer(left)
	defer timer.Stop()
	select {
	case <-idle:
	case <-timer.C:
	}
}
