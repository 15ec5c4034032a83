// Package policy decides whether a principal may do something to a queue, by
// policies in the language of AWS and by the rules that AWS follows for SQS.
//
// Principles:
//
//   - A document is compiled once, when it is written or loaded ([CompileQueue]).
//     A decision ([Decide]) then compares, and mostly allocates nothing.
//   - Nothing is allowed unless a statement allows it, and a statement that
//     denies wins over all that allow.
//   - An unknown construct is rejected when it is written. If it is stored
//     already, it never allows and always denies.
//   - The package knows no HTTP and no clock. The time is part of the request;
//     other condition values are computed on demand ([Values]).
//   - Each API writes its own error texts. A [Decision] has the facts for them.
package policy
