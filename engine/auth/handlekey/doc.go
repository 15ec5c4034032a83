// Package handlekey keeps the keys that sign receipt handles, on a server that has access
// keys or an encryption key file.
//
// The keys are random. One record of the store holds them, wrapped under secrets from those
// files. So every node has the same keys, and a copy of the data alone has none.
//
// The engine's DESIGN.md has the reasons.
package handlekey
