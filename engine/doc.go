// Package engine implements queues and messages independently of HTTP and of any wire protocol. Every API
// translates its requests into calls on an [Engine], which keeps its data in a [Store].
//
// # Using the engine
//
// A request starts with [Engine.Open], which looks up a queue, authorizes one [Action] and returns a
// [Grant]. The queue operations, such as [Grant.Send], [Grant.Receive] and [Grant.Acknowledge], are
// methods of the grant, so an API cannot skip authorization. A failure is an [Error] with a [Code]. Where
// a comment says that a function "returns QueueNotFound", it means an Error with that code. Invalid input
// never changes anything.
//
// # The life of a message
//
// A new message is visible, or delayed until it becomes visible. A receive delivers the message with a
// receipt handle and hides it for the visibility timeout, during which it is in flight. The consumer then
// acknowledges (deletes) the message. Otherwise the message becomes visible again, and moves to the
// dead-letter queue after too many receives. Expiry, a purge and the deletion of the queue remove a
// message in any state.
//
// # Terms
//   - A node is one server process. Several nodes can share a PostgreSQL store.
//   - A delivery is one receive of one message. Its deadline is the end of its visibility timeout.
//   - A [Record] is a small versioned value in which a feature, such as alarms, keeps its state.
//   - An upstream is the queue on AWS, or on another server, from which a local queue is being migrated.
//   - A hidden queue is an internal queue that no API exposes, such as the queue that represents a topic.
//
// # Design rules
//   - A rule that needs a transaction is implemented entirely inside one [Store] call. The [Engine] does
//     the rest: authorization, long polling, signing receipt handles and scheduling background work.
//   - Memory only caches the store. No node keeps state that another node would need.
//   - Time comes from one [Clock], which the store reads once per commit.
//   - The engine does not poll. After each commit, the store sends a [Report] that wakes waiting receives.
//
// DESIGN.md explains the reasons and the trade-offs.
//
// # Add a message field
//
// Several packages copy a [Message] field by field, and drop a field that they do not know.
//
//  1. engine/message.go: add the field. Set it in FullMessage in engine/store/storetest/message.go, which makes the
//     tests of steps 2 to 5 fail until the field is copied. The exception is the request to an upstream, so extend
//     TestSendPassesEachField yourself.
//  2. engine/internal/codec/message.go: encode and decode it under a new flag, because stored messages are not
//     rewritten. Put it between the attributes and the digest, because both ends are read by position. An older
//     release cannot read the result, so raise the format number, as "Stored data" in CONTRIBUTING.md describes.
//  3. engine/store/encryption/envelope.go: copy it in seal. If it can hold a user's data, encrypt it instead, in a
//     new version of the envelope, and clear it in clearContent. Keep opening the earlier versions, and add the
//     new version number to the authenticated data, so that one version cannot be read as another.
//  4. gateway/admin/relay/batch.go: pack and unpack it for remote workers.
//  5. engine/upstream/return.go and gateway/upstream/messages.go: pass it to and from an upstream.
//  6. Add it, with tests, to the APIs, to edits and exports in gateway/admin/api, and to a topic's copies in
//     engine/topic/route.go. The uses of the field Trace show all these places. If the field holds no user's
//     data, also keep it in redact in engine/peek.go.
package engine
