// Package rest serves the Queues API, the native HTTP and JSON API. openapi.yaml is
// the contract, and the tests validate every call against it.
//
// Decisions:
//
//   - Package compat validates all stored data, so that SQS can show every queue and
//     message. Where the two APIs behave differently, the engine call has an explicit
//     field.
//   - A path names a queue by id, slug or name, and the text's form decides which. So a late
//     request by id or slug cannot reach another queue. The price: a queue whose name has
//     such a form needs its own id or slug.
//   - A content type is stored as a message attribute, so it goes wherever its message goes,
//     and no store knows of it. The price: it takes one of the ten attributes, and SQS
//     senders can set it, so a receive checks it again.
//   - Binary bodies are kept in chunks, however short, because all that reads a plain body
//     takes it for text. The price is one more store call for each, in a send and a receive.
//     They go inline only if their sender named the type: a receiver that knows no
//     contentType would take base64 for the body.
//   - Under /live/v1 the receipt handle is the credential, and tokens are ignored. A handle
//     carries its receiver's permissions from the time of the receive. So a receiver that
//     loses access can still settle its messages, but gains no permission.
//   - Errors never repeat a body or a handle, because the recent calls keep their text.
//   - Content-Type is ignored, so that "curl -d" works. The server keeps other sites'
//     pages out.
package rest
