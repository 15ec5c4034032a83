// Package compat maps the SQS API onto the engine.
//
// Principles:
//
//   - Each action has a file named after it. [Service.Do] dispatches to them.
//   - The package sees only typed inputs, so JSON and Query cannot differ in meaning.
//   - Names, limits, defaults and texts follow AWS and live in tables. The engine owns
//     the rules.
//   - errors.go translates engine errors to wire errors. An error with no translation
//     becomes InternalFailure, and its text is not sent.
//   - A request is fully validated before it takes effect.
//
// Each action cites its page in AWS's API reference, which has its members, limits and error
// codes. AWS documents neither the order of its checks nor most of its error texts. Those
// follow its observed responses, and the facts in package integration test them.
package compat
