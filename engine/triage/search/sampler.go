package search

import (
	"cmp"
	"container/list"
	"context"
	"log/slog"
	"math"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"queues/engine"
)

const (
	// A queue's sample holds up to maxProcessed messages. A delete's weight shrinks by a factor of e in each
	// decayPeriod, so a queue with steady traffic has about one message sampled per second.
	maxProcessed = 64
	decayPeriod  = maxProcessed * time.Second

	// Each sampled message postpones the node's next one, which limits a node to 100 messages or 1 MB a second.
	pausePerMessage = 10 * time.Millisecond
	pausePerByte    = time.Microsecond
	nodeBurst       = 30 * time.Second

	maxReaders     = 8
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
	// readers counts the deletes whose messages are being read.
	readers int
	// due is when the node may sample its next message.
	due     time.Time
	samples map[engine.QueueID]*sample
	// byUse has the values of samples, ordered by their last delete.
	byUse list.List
	bytes int
}

// sample has the processed messages of one queue.
type sample struct {
	queue    engine.QueueID
	messages []fingerprint
	// weight is the decayed number of deleted messages that the sample stands for, as of lastDelete.
	weight     float64
	lastDelete time.Time
	element    *list.Element
}

func (s *sample) memorySize() int {
	size := emptySampleBytes
	for _, m := range s.messages {
		size += m.memorySize()
	}
	return size
}

// choose counts deleted messages, and returns those to sample. This is reservoir sampling, with a preference for
// recent messages. A timer would instead favor the first message of each burst, and Fisher's test needs a random sample.
func (s *sample) choose(refs []engine.Ref, now time.Time) (chosen []engine.Ref) {
	elapsed := max(now.Sub(s.lastDelete), 0)
	decay := math.Exp(-elapsed.Seconds() / decayPeriod.Seconds())
	s.weight = max(s.weight*decay, float64(len(s.messages)))
	s.lastDelete = now

	for _, ref := range refs {
		s.weight++
		if rand.Float64()*s.weight < maxProcessed {
			chosen = append(chosen, ref)
		}
	}
	return chosen
}

// NewSampler returns a sampler without any samples.
func NewSampler(options SamplerOptions) *Sampler {
	options.MaxWait = cmp.Or(options.MaxWait, defaultMaxWait)
	return &Sampler{options: options, samples: map[engine.QueueID]*sample{}}
}

// Sample implements [engine.Options].Sample. It returns at once unless it chooses one of the messages.
func (s *Sampler) Sample(store engine.Store, queue engine.QueueID, refs []engine.Ref) {
	into, chosen := s.begin(queue, refs)
	if into == nil {
		return
	}

	// The reads may end early, and a sender may begin each batch with the same kind of message.
	rand.Shuffle(len(chosen), func(i, k int) { chosen[i], chosen[k] = chosen[k], chosen[i] })

	// Another goroutine reads, because a store cannot abandon a read that has begun. This also keeps the stack
	// of the consumer's connection small for its next long poll.
	wait, done := context.WithTimeout(context.Background(), s.options.MaxWait)
	go func() {
		defer done()
		defer s.end()
		s.read(store, into, chosen)
	}()
	<-wait.Done()
}

// begin returns the sample of a queue and the messages to add to it, or nil if there are none. After adding them,
// call [Sampler.end].
func (s *Sampler) begin(queue engine.QueueID, refs []engine.Ref) (*sample, []engine.Ref) {
	now := s.options.Clock.Now()
	s.mu.Lock()
	defer s.mu.Unlock()

	into := s.samples[queue]
	if into == nil {
		into = &sample{queue: queue}
		into.element = s.byUse.PushBack(into)
		s.samples[queue] = into
		s.grow(into.memorySize())
	}
	s.byUse.MoveToBack(into.element)

	chosen := into.choose(refs, now)
	if len(chosen) == 0 || s.readers == maxReaders || now.Before(s.due) {
		return nil, nil
	}

	s.readers++
	return into, chosen
}

func (s *Sampler) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readers--
}

// grow counts more memory, and discards the samples of the idlest queues if it is used up. That also removes the
// samples of deleted queues. The caller holds s.mu.
func (s *Sampler) grow(bytes int) {
	s.bytes += bytes
	for s.bytes > maxSamplerBytes {
		s.remove(s.byUse.Front().Value.(*sample))
	}
}

// read adds as many of the messages to a sample as the node's rate allows.
func (s *Sampler) read(store engine.Store, into *sample, refs []engine.Ref) {
	defer func() {
		// No HTTP server recovers for this goroutine, and a message must not be able to stop the process.
		if recover() != nil {
			s.charge(0)
			s.options.Log.Error("sampling a processed message panicked", slog.String("stack", string(debug.Stack())))
		}
	}()

	ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
	defer cancel()

	for _, ref := range refs {
		m, err := store.Received(ctx, into.queue, ref)
		if err != nil {
			// Usually the handle is stale, or the delete has stopped waiting. The sample can do without.
			s.charge(0)
			return
		}

		hashes, cost := fingerprintOf(m)
		s.add(into, hashes)
		if !s.charge(cost) {
			return
		}
	}
}

// add puts a message into a sample, in place of a random message if the sample is full. It does nothing if the
// sample was discarded while the message was read.
func (s *Sampler) add(into *sample, m fingerprint) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.samples[into.queue] != into {
		return
	}

	if len(into.messages) == maxProcessed {
		i := rand.IntN(maxProcessed)
		s.bytes -= into.messages[i].memorySize()
		into.messages = slices.Delete(into.messages, i, i+1)
	}
	into.messages = append(into.messages, m)
	s.grow(m.memorySize())
}

// charge counts a read of some bytes against the node's rate, and reports whether another read may follow at once.
func (s *Sampler) charge(bytes int) bool {
	now := s.options.Clock.Now()
	s.mu.Lock()
	defer s.mu.Unlock()

	pause := pausePerMessage + time.Duration(bytes)*pausePerByte
	s.due = engine.Latest(s.due, now.Add(-nodeBurst)).Add(pause)
	return !now.Before(s.due)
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
