// Package migration moves queues under load between the built server and its upstream: a second
// server, one that is not ours, or AWS. Run it with make check STEP=migration-long, or make check STEP=aws.
package migration
