// Package server builds a server from a [Config]: the store, the engine, the APIs and
// their ports. It owns the order in which they start (open.go) and stop (run.go).
//
// [New] and [Server.Run] run a server inside another program, such as a test. [Serve]
// runs one as the whole process. The server reads only our own configuration format. Package dev adds
// projects, other emulators' settings and the test bench through [Hooks].
//
// The ports are bound first, and serve once the store is open. Shutdown closes the API
// port, drains requests, stops the engine and closes the store.
//
// # Add a server flag
//
//  1. cmd/queues/server/config.go: add a field to Config, with the tags "group", "env" and "help".
//     "queues serve" and "queues dev" then have it. A flag of "queues dev" alone goes in cmd/queues/dev/config.go.
//  2. Set a default other than zero in WithDefaults, because programs that embed the server skip the
//     tags. Use a pointer if zero or false must differ from the default, as BackupKeep does.
//  3. cmd/queues/server/validate.go: reject wrong values in Validate. Name the flag and the remedy.
//  4. cmd/queues/cli/serve_test.go: add a row to "settings". If the field has a "default" tag, add its
//     value to "defaults".
//  5. Test its effect in cmd/queues/server. "run(t, onFreePorts(t))" starts a server.
//  6. Run "make generate" to update the reference page.
package server
