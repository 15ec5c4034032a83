// Package server builds a server from a [Config]: the store, the engine, the APIs and
// their ports. It owns the order in which they start (open.go) and stop (run.go).
//
// [New] and [Server.Run] run a server inside another program, such as a test. [Serve]
// runs one as the whole process.
//
// The ports are bound first, and serve once the store is open. Shutdown closes the API
// port, drains requests, stops the engine and closes the store.
package server
