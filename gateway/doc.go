// Package gateway is the HTTP server that all APIs share. Each [API] has its own package.
//
// A [Server] handles everything on one port that is not specific to an API: connections,
// limits, memory, proxies, cross-site requests, authentication, shutdown and logging.
// It passes each request to the API as an [Exchange].
//
// Principles:
//
//   - One way in. Every request takes the same steps: identify the caller, apply the
//     cheap checks, call the API, release resources, log. A panic fails only that
//     request.
//   - The API writes every response, even for rejections and panics, so the client gets
//     the format it expects. Requests that net/http cannot parse never get here.
//   - Everything is limited: connections, headers, each body, the total memory of
//     bodies and responses, and the time a peer may take to send or read. No limit cuts
//     a long poll short.
//   - If a response cannot be written, the received messages are released. Receives
//     watch for a disconnect. Short requests complete regardless.
//   - Paths are never cleaned or redirected. Clients put whole URLs, double slashes and
//     trailing slashes into them, and sign what they send.
//   - The caller is identified once, here, by the request's signature. Checks that do
//     not need the body run before it is read. A server without access keys trusts
//     every request, so it listens on loopback by default and rejects cross-site
//     requests.
package gateway
