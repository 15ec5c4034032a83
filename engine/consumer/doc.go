// Package consumer delivers the messages of a queue to a [Target], such as a push endpoint or a function,
// in batches. It knows nothing about HTTP.
//
// To claim a message is to receive it on behalf of the target. To settle it is to apply the result of the
// delivery: delete it, schedule a retry or move it to the dead-letter queue. To release it is to make it
// visible again without counting the receive.
//
// The dispatcher (dispatcher.go) waits until a batch is due (batcher.go) and allowed (limiter.go), and
// reserves a slot of the target. An attempt (attempt.go) then claims (claim.go), delivers and settles
// (settle.go) the batch.
//
// # Design
//   - Messages are claimed as late as possible. Waiting for a full batch or a busy target uses up neither
//     receives nor visibility time, and other clients can receive the messages meanwhile.
//   - The batch timeout is an upper bound. Batching relies on the queue's counts, so a batch may be sent
//     early, for example while messages wait in a locked FIFO group.
//   - A FIFO group is stopped by keeping its first message in flight, which blocks the group for all nodes
//     and clients. A consumer that stops groups bypasses the redrive policy when it claims, so order is
//     preserved even if the server is killed before the group is stopped.
//   - Consumers that can run on any node are hashed into 16 leases, which the nodes divide among
//     themselves (lease.go). The number of renewals is therefore constant. A lease keeps a consumer's
//     concurrency, rate and backoff state on one node; exclusive delivery and FIFO order come from the
//     claim. In return, nodes get equal numbers of leases rather than equal work, and a lease moves only
//     if its batches finish within five seconds.
//   - Targets with workers need a lease only to enforce a cluster-wide limit or to stop groups.
//   - Three events cause no notification and are polled: a send to a ready FIFO group, the removal of a
//     stopped group's first message, and the expiry of a lease.
//   - State changes are stored, but the delivery history is kept only in memory.
//   - The error of a failure that counts as a receive is stored with its message (last_error.go).
//
// # Failures
//
// A broken endpoint and a run of bad messages look the same, so the consumer does not try to
// tell them apart. It follows three rules that are right for both:
//
//  1. A message that fails waits for its retry, longer each time. After two failed batches it
//     is delivered alone. A batch that was throttled or never arrived costs no receive.
//  2. While nothing succeeds, the consumer slows down, until it sends one message a second.
//     Without a connection it tries once a minute. A message that fails alone may move to the
//     back of a standard queue (see retryPosition).
//  3. While nothing succeeds, only the messages that were in flight at first may run out of
//     retries, and one more a minute. For the others the last receive does not count.
//
// As a result, a long outage leaves many messages with only one receive left.
//
// Rule 1 has one exception: a 502 or 504 counts as a receive if the message keeps failing while nearly all
// others succeed (gateway_errors.go). Otherwise a message that always crashes its handler behind a proxy
// would be retried until it expires.
//
// The reported state does distinguish the two cases. A consumer stays Active, and so never pauses
// itself, while it only retries messages that already failed when others succeeded (bad_messages.go).
//
// # Locks
//
// The lock order is registry, consumer, then lease, budget or pool. No lock is held during a call
// to the store or a target.
package consumer
