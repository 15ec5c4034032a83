// Package migration moves queues under load between the built server and its upstream: a second
// server, one that is not ours, or AWS. Run it with make migration-test, or make aws-test.
package migration
