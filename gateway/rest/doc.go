// Package rest serves the Queues API, the native HTTP and JSON API. openapi.yaml is
// the contract, and the tests validate every call against it.
//
// Decisions:
//
//   - Package compat validates all stored data, so that SQS can show every queue and
//     message. Where the two APIs behave differently, the engine call has an explicit
//     field.
//   - A path names a queue by id or slug, never by name. A late request cannot reach a
//     new queue that has taken the name.
//   - Under /live/v1 the receipt handle is the credential, and tokens are ignored. A handle
//     carries its receiver's permissions from the time of the receive. So a receiver that
//     loses access can still settle its messages, but gains no permission.
//   - Errors never repeat a body or a handle, because the recent calls keep their text.
//   - Content-Type is ignored, so that "curl -d" works. The server keeps other sites'
//     pages out.
package rest
