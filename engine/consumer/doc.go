// Package consumer delivers the messages of a queue to a [Target] in batches, and settles
// them according to the result. It does not use HTTP. Push endpoints and functions are
// targets.
//
// The dispatcher (dispatcher.go) waits until a batch is due (batcher.go) and allowed
// (limiter.go), and reserves a slot of the target. An attempt (attempt.go) then claims
// (claim.go), delivers and settles (settle.go) the batch.
//
// Decisions:
//
//   - Messages are claimed last. Waiting for a window or a busy target uses no receive and
//     no visibility time, and pull receives can take the messages meanwhile.
//   - A window is an upper bound. It relies on the queue's counts, so a batch may be sent
//     early, for example while messages wait in a locked FIFO group.
//   - A batch that never reached the target does not count as a receive, nor does a failed
//     probe. Failures before the circuit breaker opens do count: at first a broken endpoint
//     looks the same as bad messages.
//   - Bad messages must not stop a healthy endpoint. Repeated failures of the same messages
//     do not open the breaker, a message that failed twice is delivered alone, and probes
//     try different messages. If all candidates for a probe are bad, the consumer stays
//     failing until it is resumed.
//   - A FIFO group is stopped by keeping its first message in flight. All nodes and pull
//     receives respect that, and no redrive moves the message. Stopping needs a write after
//     the last attempt, so it survives a kill only if the redrive allows one more receive.
//   - All consumers that can run on any node share one lease, so renewals do not grow with
//     their number. The lease only limits concurrency. The claim prevents two holders of
//     one message.
//   - Three events cause no notification and are polled: a send to a ready FIFO group, the
//     removal of a stopped group's first message, and the expiry of a lease.
//   - State changes are stored. The delivery history is not.
//
// The lock order is registry, consumer, then lease or budget. No lock is held during a call
// to the store or a target.
package consumer
