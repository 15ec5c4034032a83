// Package metrics serves the server's statistics in Prometheus' formats.
//
// A scrape reads existing counters from the store and the request log. It never uses the store's writer,
// so it works even if writes hang. Cardinality is bounded: actions and error codes are fixed sets, and at
// most MaxQueues queues and MaxQueues topics have their own series.
//
// # Add a metric
//
//  1. Define it in gateway/admin/metrics/definitions.go, with a name that starts with queues_. Report
//     its value in queues.go, consumers.go or server.go.
//  2. Take a total from "all" in queues.go. "shown" and consumers.go have only the queues within
//     --metrics-queues.
//  3. Run "make generate" to update the reference page.
//  4. Test its value in integration/metrics, and run "make test PKG=./integration/metrics".
//  5. If you use it in alerts.yml or dashboard.json in cmd/queues/deploy, run
//     "make check SUITE=console/metrics" too.
package metrics
