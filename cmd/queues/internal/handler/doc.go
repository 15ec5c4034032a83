// Package handler starts the program of a Lambda function, and watches its source files.
//
// A program is either a command that includes its own Lambda runtime, or a Node or Python handler.
// Handlers run on the small, dependency-free Runtime API clients in the runtimes directory, because
// installing AWS's clients requires a compiler. These runtimes do not support response streaming or
// extensions.
//
// In Node, an export named queue is called like a Cloudflare Workers queue handler. The runtime adapts the
// SQS event, so the server needs no special case. As a result, a Lambda handler cannot be named queue, and
// a batch with retries makes extra calls to the API port.
//
// If _QUEUES_DEV_ENDPOINT is set to a server's URL, the Node runtime sends HTTP requests for AWS's hosts to
// that server, and the Python runtime fails them.
//
// Each process gets a private temporary directory with a copy of the runtime. The runtime's arguments are
// the handler's file and export name. If loading the handler fails with an error that the user must fix,
// the runtime writes the reason to the file load-error and exits.
package handler
