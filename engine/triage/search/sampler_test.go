package search

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/store/storetest"
)

// process sends n messages to "source", and receives and deletes them as a consumer does.
func (f *fixture) process(n int, body string) {
	f.t.Helper()
	for range n {
		f.sendAndDelete("source", body, engine.AcknowledgeHandlesParams{})
	}
}

func (f *fixture) sendAndDelete(queue, body string, params engine.AcknowledgeHandlesParams) {
	f.t.Helper()
	f.send(queue, 1, engine.Message{Body: body})
	got := must(f.open(engine.ActionReceive, queue).Receive(f.t.Context(), engine.ReceiveParams{Max: 1, Visibility: new(time.Hour)}))

	params.Handles = []string{got.Messages[0].Handle}
	outcomes, err := f.open(engine.ActionAcknowledge, queue).Acknowledge(f.t.Context(), params)
	if err != nil || outcomes[0] != nil {
		f.t.Fatalf("Acknowledge = %v, %v; want success", outcomes, err)
	}
}

func compress(text string) string {
	var compressed strings.Builder
	w := gzip.NewWriter(&compressed)
	w.Write([]byte(text))
	w.Close()
	return encode(compressed.String())
}

func wantSampled(t *testing.T, s *Sampler, queue engine.QueueID, want int) {
	t.Helper()
	if got := len(s.messagesOf(queue)); got != want {
		t.Errorf("the sample has %d messages, want %d", got, want)
	}
}

func TestQueueWithoutDeadLetterQueueIsNotSampled(t *testing.T) {
	f := newFixture(t)
	f.sendAndDelete("q", "{}", engine.AcknowledgeHandlesParams{})
	wantSampled(t, f.sampler, f.open(engine.ActionPeek, "q").ID, 0)
}

func TestDeletesByFiltersAndOperatorsAreNotSampled(t *testing.T) {
	f := newFixture(t)
	f.sendAndDelete("source", "{}", engine.AcknowledgeHandlesParams{Filtered: true})
	f.sendAndDelete("source", "{}", engine.AcknowledgeHandlesParams{ByOperator: true})
	wantSampled(t, f.sampler, f.open(engine.ActionPeek, "source").ID, 0)
}

func TestAnyBodyIsDeletedAndSampledWithBoundedWork(t *testing.T) {
	bomb := compress(`[` + strings.Repeat(`1,`, 1<<20) + `1]`)
	for name, body := range map[string]string{
		"Malformed":     `{"a":[{"b":"\u12`,
		"DeeplyNested":  strings.Repeat("[", 5000) + strings.Repeat("]", 5000),
		"Huge":          encode(`["` + strings.Repeat("x", 700_000) + `"]`),
		"GzipBomb":      bomb,
		"TruncatedGzip": bomb[:100],
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.process(1, body)
			wantSampled(t, f.sampler, f.open(engine.ActionPeek, "source").ID, 1)

			_, cost := fingerprintOf(engine.Message{Body: body})
			if decoded := cost - len(body); decoded > maxExaminedBytes+1 {
				t.Errorf("decoded %d bytes, want at most %d", decoded, maxExaminedBytes+1)
			}
		})
	}
}

// fakeStore counts the reads of a sampler.
type fakeStore struct {
	engine.Store
	body  string
	reads int
	// onRead may be nil.
	onRead func() error
}

func (s *fakeStore) Received(_ context.Context, _ engine.QueueID, _ engine.Ref) (engine.Message, error) {
	s.reads++
	if s.onRead != nil {
		return engine.Message{}, s.onRead()
	}
	return engine.Message{Body: s.body}, nil
}

func newSampler(maxWait time.Duration) (*Sampler, *storetest.ManualClock) {
	clock := storetest.NewManualClock(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	return NewSampler(SamplerOptions{Clock: clock, Log: slog.New(slog.DiscardHandler), MaxWait: maxWait}), clock
}

func queueID(n int) engine.QueueID { return engine.QueueID{byte(n), byte(n >> 8)} }

func TestReadsOfAQueueAreLimitedWhateverTheirOutcome(t *testing.T) {
	for name, c := range map[string]struct {
		onRead func() error
		want   int
	}{
		"Success": {want: maxProcessed},
		"Error":   {onRead: func() error { return errors.New("the disk failed") }},
		"Panic":   {onRead: func() error { panic("a bug") }},
	} {
		t.Run(name, func(t *testing.T) {
			s, clock := newSampler(time.Minute)
			store := &fakeStore{onRead: c.onRead}
			for range 1000 {
				s.Sample(store, queueID(0), make([]engine.Ref, 100))
				clock.Advance(10 * time.Millisecond)
			}

			if store.reads > 750 {
				t.Errorf("read %d of 100,000 messages, want about 540 or fewer", store.reads)
			}
			wantSampled(t, s, queueID(0), c.want)
		})
	}
}

func TestSampleDoesNotFavorTheStartOfABurst(t *testing.T) {
	for name, c := range map[string]struct {
		bursts int
		size   int
	}{
		"ManyShortBursts": {bursts: 200, size: 10},
		"OneLongBurst":    {bursts: 1, size: 1000},
	} {
		t.Run(name, func(t *testing.T) {
			s, clock := newSampler(time.Minute)
			for range c.bursts {
				for i := range c.size {
					store := &fakeStore{body: fmt.Sprintf(`{"early":%t}`, i < c.size/10)}
					s.Sample(store, queueID(0), make([]engine.Ref, 1))
				}
				clock.Advance(1200 * time.Millisecond)
			}

			field := SharedField{Kind: KindBody, Path: "early", Values: []SharedValue{{Value: "false"}}}
			field.compare(s.messagesOf(queueID(0)))
			if got := field.Values[0].Processed; got < maxProcessed/2 {
				t.Errorf("%d of %d sampled messages came after the first tenth of their burst, want about 90%%", got, field.Compared)
			}
		})
	}
}

func TestReadsOfANodeAreLimited(t *testing.T) {
	s, _ := newSampler(time.Minute)
	store := &fakeStore{body: strings.Repeat("x", 1_000_000)}
	for i := range 100 {
		s.Sample(store, queueID(i), make([]engine.Ref, 1))
	}

	if store.reads != 30 {
		t.Errorf("read %d bodies of 1 MB at once, want 30", store.reads)
	}
}

func TestStuckReadsDelayAFewDeletesBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newSampler(0)
		stuck := make(chan error)
		defer close(stuck)

		start := time.Now()
		for i := range 100 {
			store := &fakeStore{onRead: func() error { return <-stuck }}
			s.Sample(store, queueID(i), make([]engine.Ref, 10))
		}
		if got, want := time.Since(start), maxReaders*defaultMaxWait; got != want {
			t.Errorf("100 deletes waited for %v in total, want %v", got, want)
		}
	})
}

func TestForgetAllDiscardsAMessageThatIsBeingRead(t *testing.T) {
	s, _ := newSampler(time.Minute)
	store := &fakeStore{onRead: func() error {
		s.ForgetAll()
		return nil
	}}
	s.Sample(store, queueID(0), make([]engine.Ref, 1))

	wantSampled(t, s, queueID(0), 0)
	if s.bytes != 0 {
		t.Errorf("the sampler counts %d bytes, want 0", s.bytes)
	}
}

func TestFullSamplerDiscardsTheIdlestQueue(t *testing.T) {
	s, clock := newSampler(time.Minute)
	busy := queueID(0)
	for i := range maxSamplerBytes / (maxProcessed * fingerprint{}.memorySize()) {
		s.Sample(&fakeStore{}, queueID(i), make([]engine.Ref, maxProcessed))
		clock.Advance(time.Second)
		s.Sample(&fakeStore{}, busy, make([]engine.Ref, 1))
		wantSampled(t, s, busy, maxProcessed)
	}

	wantSampled(t, s, queueID(1), 0)
}
