package sqlite

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"queues/engine"
)

// BenchmarkWriterLimit measures how many unbatched messages of 1 KiB the only writer can handle in one standard
// queue, with a sync before every response. It calls the store directly, so HTTP, signatures and validation
// cost nothing. TMPDIR selects the disk.
func BenchmarkWriterLimit(b *testing.B) {
	for _, callers := range []int{64, 512} {
		b.Run(fmt.Sprint("Send/Callers", callers), func(b *testing.B) { saturateWriter(b, callers, sendSingle) })
		b.Run(fmt.Sprint("RoundTrip/Callers", callers), func(b *testing.B) { saturateWriter(b, callers, roundTrip) })
	}
}

// saturateWriter repeats step b.N times. It does not use RunParallel, whose number of callers depends on the CPUs.
func saturateWriter(b *testing.B, callers int, step func(context.Context, *Store, *engine.Queue) error) {
	f := open(b, func(o *Options) { o.Sync = Full })
	q := f.create("q")

	var started atomic.Int64
	var group sync.WaitGroup
	b.ResetTimer()
	for range callers {
		group.Go(func() {
			for started.Add(1) <= int64(b.N) {
				if err := step(b.Context(), f.Store, q); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	group.Wait()
	b.StopTimer()

	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "messages/s")
}

func sendSingle(ctx context.Context, s *Store, q *engine.Queue) error {
	_, err := s.Send(ctx, engine.SendParams{Queue: q.ID, Messages: messages(1, benchBody)})
	return err
}

// roundTrip sends, receives and deletes a message, in three calls.
func roundTrip(ctx context.Context, s *Store, q *engine.Queue) error {
	if err := sendSingle(ctx, s, q); err != nil {
		return err
	}

	received, err := s.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 1})
	if err != nil {
		return err
	}
	if len(received.Messages) != 1 {
		return fmt.Errorf("received %d messages, want 1", len(received.Messages))
	}

	results, err := s.Acknowledge(ctx, engine.AcknowledgeParams{Queue: q.ID, Refs: refs(received.Messages)})
	if err != nil {
		return err
	}
	return results[0]
}
