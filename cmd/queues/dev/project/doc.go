// Package project reads queues and topics from our own file and from the files of other tools.
//
// [Detect] chooses the file that describes the project in a directory, and [Read] reads it.
//
// Each subpackage reads one format into a draft.Draft, which validates it with package queuefile. Invalid
// input is an error. Valid input that is not supported causes only a warning, called a note, so that a
// stack with tables and buckets still yields its queues. Errors and notes have line numbers.
//
// Importers do not run code. Variables, substitutions and intrinsic functions can loop or expand
// without limit, so all evaluation is charged to one budget.
package project
