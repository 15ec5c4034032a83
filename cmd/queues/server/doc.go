// Package server wires the server together: configuration, the store, the engine, the
// doors and their ports. It owns the order in which they start and stop.
//
// The ports are bound first, and serve once the store is open. Shutdown closes the API
// port, drains requests, stops the engine and closes the store.
package server
