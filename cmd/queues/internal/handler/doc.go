// Package handler starts the program of a Lambda function, and watches its source files.
//
// A program is a command that brings its own Lambda runtime, or a handler for Node or Python.
// For a handler, this package has a runtime: a small client of the Lambda Runtime API without
// dependencies, in the folder runtimes. AWS's own clients need a compiler. The price is
// that ours lack what no SQS function needs: streamed responses, layers and extensions.
//
// In Node, an export named queue is called as Cloudflare Workers call it. That is an adapter
// in the runtime, so the server needs no rule for it. The price is that a Lambda handler
// cannot have that name, and that a batch with retries takes calls to the API port.
//
// Each process gets a private temporary folder with a copy of the runtime, so a runtime
// may have any number of files. Its arguments are the handler's file and the name of the
// export. If it cannot load the handler until the user changes something, it writes the
// reason to the file load-error in that folder, and exits.
package handler
