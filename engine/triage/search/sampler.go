package search

import (
	"cmp"
	"container/list"
	"context"
	"log/slog"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"queues/engine"
)

const (
	// A queue's sample holds up to maxProcessed messages. It may fill at once, and then takes one message per
	// sampleInterval.
	maxProcessed   = 64
	sampleInterval = time.Second

	// Each sampled message postpones the node's next one, which limits a node to 100 messages or 1 MB a second.
	pausePerMessage = 10 * time.Millisecond
	pausePerByte    = time.Microsecond
	nodeBurst       = 30 * time.Second

	defaultMaxWait = 10 * time.Millisecond
	readTimeout    = 5 * time.Second

	// maxSamplerBytes limits the memory of all samples. An empty sample takes about emptySampleBytes.
	maxSamplerBytes  = 8 << 20
	emptySampleBytes = 256
)

// SamplerOptions are the arguments of [NewSampler]. Clock and Log are required.
type SamplerOptions struct {
	Clock engine.Clock
	Log   *slog.Logger
	// MaxWait is the longest that sampling delays a delete, in real time. Zero means 10 ms.
	MaxWait time.Duration
}

// Sampler keeps hashes of some of the messages that consumers delete through this node, which
// [Searcher.CommonValues] compares dead letters with. It is safe for concurrent use.
type Sampler struct {
	options SamplerOptions

	mu sync.Mutex
	// reading is true while the messages of one delete are sampled. Other deletes are skipped meanwhile.
	reading bool
	// due is when the node may sample its next message.
	due     time.Time
	samples map[engine.QueueID]*sample
	// byUse has the values of samples, the least recently sampled first.
	byUse list.List
	bytes int
}

// sample has the processed messages of one queue.
type sample struct {
	queue engine.QueueID
	// messages has the oldest message first.
	messages []fingerprint
	// due is when the queue's next message may be sampled.
	due     time.Time
	element *list.Element
}

func (s *sample) memorySize() int {
	size := emptySampleBytes
	for _, m := range s.messages {
		size += m.memorySize()
	}
	return size
}

// NewSampler returns a sampler without any samples.
func NewSampler(options SamplerOptions) *Sampler {
	options.MaxWait = cmp.Or(options.MaxWait, defaultMaxWait)
	return &Sampler{options: options, samples: map[engine.QueueID]*sample{}}
}

// Sample implements [engine.Options].Sample. It returns at once unless a message of the queue is due.
func (s *Sampler) Sample(store engine.Store, queue engine.QueueID, refs []engine.Ref) {
	into := s.begin(queue)
	if into == nil {
		return
	}

	// Often only one message is due, and a sender may begin each batch with the same kind of message.
	shuffled := slices.Clone(refs)
	rand.Shuffle(len(shuffled), func(i, k int) { shuffled[i], shuffled[k] = shuffled[k], shuffled[i] })

	// Another goroutine reads, because a store cannot abandon a read that has begun. This also keeps the stack
	// of the consumer's connection small for its next long poll.
	wait, done := context.WithTimeout(context.Background(), s.options.MaxWait)
	go func() {
		defer done()
		defer s.end()
		s.read(store, into, shuffled)
	}()
	<-wait.Done()
}

// begin returns the sample of a queue if a message is due, and otherwise nil. After a sample, call [Sampler.end].
func (s *Sampler) begin(queue engine.QueueID) *sample {
	now := s.options.Clock.Now()
	s.mu.Lock()
	defer s.mu.Unlock()

	into := s.samples[queue]
	if s.reading || now.Before(s.due) || into != nil && now.Before(into.due) {
		return nil
	}

	if into == nil {
		into = &sample{queue: queue}
		into.element = s.byUse.PushBack(into)
		s.samples[queue] = into
		s.bytes += into.memorySize()
	}
	s.byUse.MoveToBack(into.element)
	s.reading = true
	return into
}

// end allows the next read, and discards the samples of the idlest queues if the memory is used up. That also
// removes the samples of deleted queues.
func (s *Sampler) end() {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.reading = false
	for s.bytes > maxSamplerBytes {
		s.remove(s.byUse.Front().Value.(*sample))
	}
}

// read adds as many of the messages to a sample as are due.
func (s *Sampler) read(store engine.Store, into *sample, refs []engine.Ref) {
	defer func() {
		// No HTTP server recovers for this goroutine, and a message must not be able to stop the process.
		if recover() != nil {
			s.charge(into, 0)
			s.options.Log.Error("sampling a processed message panicked", slog.String("stack", string(debug.Stack())))
		}
	}()

	ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
	defer cancel()

	for _, ref := range refs {
		m, err := store.Received(ctx, into.queue, ref)
		if err != nil {
			// Usually the handle is stale, or the delete has stopped waiting. The sample can do without.
			s.charge(into, 0)
			return
		}

		hashes, cost := fingerprintOf(m)
		s.add(into, hashes)
		if !s.charge(into, cost) {
			return
		}
	}
}

// add appends a message to a sample, unless the sample was discarded while the message was read.
func (s *Sampler) add(into *sample, m fingerprint) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.samples[into.queue] != into {
		return
	}

	if len(into.messages) == maxProcessed {
		s.bytes -= into.messages[0].memorySize()
		into.messages = slices.Delete(into.messages, 0, 1)
	}
	into.messages = append(into.messages, m)
	s.bytes += m.memorySize()
}

// charge counts a read of some bytes against the rates of the queue and the node. It reports whether another
// message is due.
func (s *Sampler) charge(into *sample, bytes int) bool {
	now := s.options.Clock.Now()
	s.mu.Lock()
	defer s.mu.Unlock()

	s.due = postpone(s.due, now.Add(-nodeBurst), pausePerMessage+time.Duration(bytes)*pausePerByte)
	into.due = postpone(into.due, now.Add(-(maxProcessed-1)*sampleInterval), sampleInterval)
	return !now.Before(s.due) && !now.Before(into.due)
}

// postpone returns the later of due and earliest, plus pause.
func postpone(due, earliest time.Time, pause time.Duration) time.Time {
	return earliest.Add(max(0, due.Sub(earliest)) + pause)
}

// messagesOf returns the sampled messages of a queue.
func (s *Sampler) messagesOf(queue engine.QueueID) []fingerprint {
	s.mu.Lock()
	defer s.mu.Unlock()

	if found := s.samples[queue]; found != nil {
		return slices.Clone(found.messages)
	}
	return nil
}

// Forget discards the samples of some queues, including the messages that are being read.
func (s *Sampler) Forget(queues []engine.QueueID) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, queue := range queues {
		if found := s.samples[queue]; found != nil {
			s.remove(found)
		}
	}
}

// ForgetAll is like [Sampler.Forget] for all queues.
func (s *Sampler) ForgetAll() {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, found := range s.samples {
		s.remove(found)
	}
}

// remove discards a sample. The caller holds s.mu.
func (s *Sampler) remove(old *sample) {
	delete(s.samples, old.queue)
	s.byUse.Remove(old.element)
	s.bytes -= old.memorySize()
}
