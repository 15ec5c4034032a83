// Package loadgen generates load on an SQS server and counts the results.
//
// Principles:
//
//   - The generator must not be the bottleneck. It prebuilds requests where it can,
//     parses as little as possible, and reports its own CPU time beside the server's.
//   - Only completed work counts. Error statuses, failed batch entries, missing results
//     and empty receives are failures, counted by kind.
//   - The loop is closed: each connection sends its next request only after a response.
//     Latencies hold for that number of clients, and omit requests that would have
//     arrived meanwhile.
//   - It works with any server: both protocols, TCP or TLS, fixed-length or chunked
//     bodies. It reconnects if the server closes connections.
//
// Server CPU time and memory are read on Linux only.
package loadgen
