// Package protocol decodes the requests of an AWS service into one typed input per
// operation, and encodes typed outputs and errors. A [Model] describes the service. The
// packages sqs, sns and sts below this one have one each.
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
// A member of an input or output is a *string, *int32, *int64, *bool or []byte, a slice of
// strings, blobs or structs, or a map from strings to strings or to [MessageAttributeValue].
// Only in an output may it be a pointer to a struct. Its tags are:
//
//	json:"Name"             its name in AWS's model; required
//	query:"Item"            its name in Query and XML, if that differs
//	query:"Item,Key,Value"  for a map, also the names of an entry's halves; by default "key" and "value"
//	item:"entry"            for a wrapped list, the name of its items; by default "member"
//	queryjson:"name"        its name in the format QueryJSON, if that differs
//	alias:"Other"           a second name that requests may use
//	wire:"strict"           JSON must give a string, not a number or boolean
//
// The package knows neither HTTP nor queues. It imports only the standard library, and
// not net/http.
package protocol
