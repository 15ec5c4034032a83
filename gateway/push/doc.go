// Package push hands the batches of a subscription to an HTTP endpoint. It is a
// [consumer.Target]: when to claim, retry and pause is the consumer's business.
//
// Decisions:
//
//   - An address is checked on the socket, just before it connects. A name that
//     later resolves elsewhere gains nothing. The check at creation only makes
//     the error come early.
//   - Redirects are not followed and proxies of the environment are not used:
//     either would connect to an address that was not checked.
//   - Trusted and other subscriptions never share a connection, for the same reason.
//   - Only HTTP/1.1 is spoken. One request is one connection, so counting
//     requests bounds connections, and a stalled one holds up no other.
//   - Signatures carry the wall clock, not the engine's: receivers compare it
//     with theirs.
//   - A result repeats nothing of the answer or of the URL. Either may hold a
//     secret, and results are logged.
package push
