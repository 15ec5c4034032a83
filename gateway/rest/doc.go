// Package rest is the door of the Queues API: the domain in its own words, as plain
// HTTP and JSON. openapi.yaml is the contract, and every call of the tests is held to it.
//
// Decisions:
//
//   - What may be stored is compat's rule, so that SQS can show every queue and message.
//     Where the two APIs behave differently, an engine call has a named field for it.
//   - A path names a queue by id or slug, never by name. A late request cannot reach a
//     new queue that has taken the name.
//   - Under /live/v1 the receipt handle is the credential, and a token is not looked at.
//     It carries what its receiver was allowed at the receive. So one that has lost its
//     access can still finish what it holds, and none gains a right.
//   - Errors never repeat a body or a handle, because the recent calls keep their text.
//   - Content-Type is ignored, so that "curl -d" works. The front keeps other sites'
//     pages out.
package rest
