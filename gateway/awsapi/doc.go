// Package awsapi is the door of the SQS API: it speaks AWS JSON and AWS Query over
// HTTP, and hands what it has decoded to package compat.
//
// Principles:
//
//   - One way. Every request goes through the same steps in the same order: detect
//     the protocol, read the body, decode, dispatch, encode, write. No action has a
//     step of its own here.
//   - Every answer is in the protocol that was asked, refusals and panics included,
//     and carries a request id. Only a browser that opens "/" gets a page.
//   - The path means nothing but the name of a queue, where an old client has it
//     there: any path will do, as it was sent.
package awsapi
