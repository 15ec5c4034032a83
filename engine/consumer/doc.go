// Package consumer hands the messages of a queue to a [Target] in batches, and settles
// what comes back. It knows no HTTP. Push and functions are two targets.
//
// A batch takes these steps: wait until it is due (gauge.go), reserve a slot of the
// target (shift.go), claim (claim.go), deliver, settle (settle.go).
//
// Decisions:
//
//   - The claim comes last. A window or a busy target costs no receive and no
//     visibility, and pull receives compete for the messages meanwhile.
//   - A window is an upper bound. It goes by the queue's counts, so a batch may leave
//     early, for example while messages wait in a locked FIFO group.
//   - What nobody saw costs no receive, and neither does a failed probe. An endpoint
//     that answers every batch with an error looks like bad messages at first, so the
//     failures before the breaker opens do count.
//   - Bad messages must not stop a healthy endpoint. The same messages failing again do
//     not open the breaker, a message that has failed twice goes alone, and probes try
//     different messages. If only bad ones are in reach of the probes, nothing tells the
//     two cases apart, and the consumer stays failing until somebody resumes it.
//   - A stopped FIFO group is a first message that stays in flight. So every node and
//     every pull receive respects it, and no redrive moves it. Stopping takes a write after
//     the last try, so it survives a kill only if the redrive allows one receive more.
//   - All consumers that any node could run share one lease, so the renewals do not grow
//     with their number. The lease bounds concurrency; it is the claim that keeps a
//     message from being held twice.
//   - Three things make no news, and are looked for: a send to a FIFO group that is ready,
//     the removal of a stopped group's first message, and a lease that runs out.
//   - The store is told of changes of state, never of single deliveries.
//
// Locks are taken in the order registry, consumer, then lease or budget. None is held
// over a call of the store or of a target.
package consumer
