// Package requestlog records recent client activity on this node: the latest calls, the calls that keep
// failing, the callers of each queue and topic, and the receives that were not followed by a timely delete.
//
// The data is only for diagnosis. It is bounded, kept in memory, lost on restart and not shared between
// nodes. It includes no message bodies, receipt handles or secrets, and no string that shares memory with
// a request.
//
// The server gives each request a [Trace], which the engine fills in, so all APIs are recorded in the same
// way. Recording a successful call of a known caller does not allocate, because sorting, filtering and
// formatting happen when the log is read.
package requestlog
