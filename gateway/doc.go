// Package gateway is the HTTP server that all APIs share. Each [API] has its own package.
//
// A [Server] handles everything on one port that is not specific to an API: connections,
// limits, memory, proxies, cross-site requests, authentication, shutdown and logging.
// It passes each request to the API as an [Exchange].
//
// Principles:
//
//   - Every request takes the same steps: identify the caller, apply the cheap checks, call the API,
//     release resources and log. A panic fails only that request.
//   - The API writes every response, even for rejections and panics, so the client gets the format that it
//     expects. The exception is a request that net/http cannot parse.
//   - There are limits on connections, headers, each body, the total memory of bodies and responses, and
//     the time that a client may take to send or read. Only the connection limit ends a long poll early.
//   - If a response cannot be written, the received messages are released. Receives are canceled when the
//     client disconnects, while short requests run to completion.
//   - Paths are never cleaned or redirected, because clients put whole URLs, double slashes and trailing
//     slashes into them, and sign what they send.
//   - This package authenticates the caller once for all APIs. Checks that do not need the body run before
//     it is read. A server without access keys trusts every request, so it listens on loopback by default
//     and rejects cross-site requests.
//
// # Add an API
//
// gateway/awsapi/sts.go is a small example, and gateway/awsapi/sqs.go is a complete one.
//
//  1. Implement gateway.API in a new package. Serve handles a request. Reject writes the server's
//     errors in your format.
//  2. Call Exchange.Body for every request, because the gateway times its work from there.
//  3. Set Exchange.Undo to release messages if the response cannot be sent. Put log fields in
//     Exchange.Entry.
//  4. Leave queue rules to the engine, and translate its error codes as compat/errors.go does. Do
//     reject bodies that are empty or fail protocol.ValidText: SQS clients could not receive them.
//  5. Route to it in cmd/queues/server/routing.go, or give it a port with gateway.New.
//  6. Test it through gateway.Server, which is an http.Handler.
//
// Another AWS service needs no codec and no route of its own:
//
//  1. Describe it with a protocol.Model in a package under protocol/, as protocol/sts does.
//  2. Implement gateway.API in a file of gateway/awsapi, and add a case to Router.Choose in router.go.
//  3. If policies apply to it, add it to service.go and its actions to action.go in engine/auth/policy.
package gateway
