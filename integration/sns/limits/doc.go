// Package limits measures a real server under the most expensive SNS requests, and with the most
// queues, policies, tags and subscriptions. It uses the settings that the server derives
// from the Helm chart's 512 MiB. It needs Linux and takes about three minutes:
//
//	make test PKG=./integration/sns/limits ARGS="-short=false -bench . -benchtime 1x"
//
// Each benchmark reports the server's peak resident memory, and fails above 512 MiB. Those that
// load the CPU or the store also report the latency of another account's sends, on the idle server
// and under the load. Use -binary to measure another build.
package limits
