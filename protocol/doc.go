// Package protocol decodes SQS requests into one typed input per operation, and encodes
// typed outputs and errors.
//
// Principles:
//
//   - Two protocols, one set of types. AWS JSON 1.0 and AWS Query share their inputs,
//     outputs and errors, so later layers cannot differ by protocol.
//   - The types are the description. A plan is built from their struct tags at startup,
//     and every codec walks that plan. A new member is one line in one struct.
//   - This package checks syntax, not meaning. It rejects wrong types, broken escapes
//     and unknown actions. It does not know which values are allowed or required.
//   - Absent and empty are two things. A nil pointer, slice or map was not given; an
//     empty one was given empty.
//   - Bad input is an *Error, never a panic, and costs memory in proportion to its
//     size. Nesting, list lengths and parameter counts are limited. A list index in a
//     parameter name is only ever compared.
//
// The package knows neither HTTP nor queues. It imports only the standard library, and
// not net/http.
package protocol
