package gateway

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"queues/gateway/latency"
)

const (
	// summaryInterval is the interval between log summaries.
	summaryInterval = time.Minute
	// maxRepeats limits the distinct events tracked per interval. Further events are
	// merged by action and code, which have only a few hundred combinations.
	maxRepeats = 1000
)

// summary logs, once a minute, the count and latency of successful requests and the
// count of repeated events. Its timer runs only while there is something to report.
type summary struct {
	log       *slog.Logger
	successes successes
	armed     atomic.Bool
	// mu guards the fields below. It is never held while logging.
	mu      sync.Mutex
	timer   *time.Timer
	since   time.Time
	ended   bool
	repeats map[event]*repeat
}

// successes holds the latencies of successful requests since the last summary, by
// action.
type successes struct {
	mu   sync.Mutex
	took map[string]*latency.Histogram
}

func (s *successes) add(action string, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.took[action]
	if h == nil {
		h = &latency.Histogram{}
		s.took[action] = h
	}
	h.Add(took)
}

// take returns and resets the latency histograms of successful requests, keyed by action.
func (s *successes) take() map[string]*latency.Histogram {
	s.mu.Lock()
	defer s.mu.Unlock()
	took := s.took
	s.took = make(map[string]*latency.Histogram)
	return took
}

// repeat is an event that has already been logged.
type repeat struct {
	began time.Time
	level slog.Level
	attrs []slog.Attr // nil until keep
	// count is the number of repeats since the last line. last is the latest request's ID.
	count int
	last  string
}

func newSummary(log *slog.Logger) *summary {
	return &summary{log: log, successes: successes{took: make(map[string]*latency.Histogram)}, repeats: make(map[event]*repeat)}
}

// addSuccess counts a successful request.
func (s *summary) addSuccess(action string, took time.Duration) {
	s.successes.add(action, took)
	if !s.armed.Load() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.arm()
	}
}

// observe registers an occurrence of e by the request with the given ID. If e was logged recently, it counts
// the repeat and returns nil. Otherwise the caller must log e and pass the result to [summary.saveAttrs].
func (s *summary) observe(e event, id string) *repeat {
	s.mu.Lock()
	defer s.mu.Unlock()

	r := s.repeats[e]
	if r == nil && len(s.repeats) >= maxRepeats {
		e = event{action: e.action, code: e.code, slow: e.slow, gone: e.gone, many: true}
		r = s.repeats[e]
	}
	if r != nil {
		r.count++
		r.last = id
		return nil
	}

	r = &repeat{began: time.Now()}
	if e.many {
		r.attrs = []slog.Attr{
			slog.String("action", e.action), slog.String("code", e.code),
			slog.Bool("slow", e.slow), slog.Bool("client_gone", e.gone), slog.Bool("many_callers", true),
		}
	}
	s.repeats[e.clone()] = r
	s.arm()
	return r
}

// saveAttrs saves an event's level and attributes for logging its repeats.
func (s *summary) saveAttrs(r *repeat, level slog.Level, attrs []slog.Attr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r.level = level
	if r.attrs == nil {
		r.attrs = slices.Clone(attrs)
	}
}

// arm schedules the next summary, unless it is already scheduled or the server has stopped. s.mu must be
// held.
func (s *summary) arm() {
	if s.armed.Load() || s.ended {
		return
	}
	s.since = time.Now()
	s.timer = time.AfterFunc(summaryInterval, s.write)
	s.armed.Store(true)
}

// end stops the periodic request summaries, and logs the counts collected since the last summary.
func (s *summary) end() {
	s.mu.Lock()
	s.ended = true
	s.mu.Unlock()
	s.write()
}

// write logs the successful requests and repeated events counted since the last summary, and resets the
// counts.
func (s *summary) write() {
	for _, l := range s.take() {
		writeLine(s.log, l.level, l.text, l.attrs)
	}
}

// summaryLine is one log record of a summary.
type summaryLine struct {
	level slog.Level
	text  string
	attrs []slog.Attr
}

// take returns the log records of the current interval and resets the counts. The next event restarts the
// timer.
func (s *summary) take() (lines []summaryLine) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !s.armed.Load() {
		return nil
	}
	s.timer.Stop()
	s.armed.Store(false)
	seconds := slog.Float64("seconds", time.Since(s.since).Round(time.Millisecond).Seconds())

	successes := s.successes.take()
	for _, action := range slices.Sorted(maps.Keys(successes)) {
		took := successes[action]
		lines = append(lines, summaryLine{
			level: slog.LevelInfo,
			text:  "requests",
			attrs: []slog.Attr{
				slog.String("action", action), slog.Uint64("count", took.N()), seconds,
				milliseconds("p50_ms", took.Quantile(0.5)), milliseconds("p99_ms", took.Quantile(0.99)), milliseconds("max_ms", took.Max()),
			},
		})
	}

	for e, r := range s.repeats {
		if r.count == 0 {
			if time.Since(r.began) >= summaryInterval {
				delete(s.repeats, e)
			}
			continue
		}
		if r.attrs == nil {
			continue // its first line is being written
		}
		lines = append(lines, summaryLine{
			level: r.level,
			text:  "request",
			attrs: append(r.attrs[:len(r.attrs):len(r.attrs)],
				slog.Int("repeated", r.count), seconds, slog.String("request_id", r.last)),
		})
		r.count = 0
	}

	if len(s.repeats) > 0 {
		// Keep the timer running until no line has repeated for a minute.
		s.arm()
	}
	return lines
}
