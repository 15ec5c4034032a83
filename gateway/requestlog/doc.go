// Package requestlog remembers what clients did on this node: the latest calls, the
// callers of each queue, and the receives that did not end in a delete.
//
// It is memory only. A restart empties it, another node has its own, and no rule
// depends on it. Every part has a bound. It keeps no bodies, receipt handles or
// secrets, and no string that shares memory with a request.
//
// The server gives each request a [Trace], which the engine fills in, so
// every API is covered alike. A successful call of a known caller allocates
// nothing. Sorting, filtering and wording are left to the reader.
package requestlog
