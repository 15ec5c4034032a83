// Clients makes a round trip through the SQS and SNS clients that people use, each as
// it comes from its registry, against the built server: `make clients`.
//
//   - A client is a row of the table in table.go, with a script of ours in the
//     folder of its language, and what it takes to install it. Nothing of a
//     client is kept in this repository.
//   - Every client has a server of its own, with fresh data on a port of the
//     system's choosing, so that none meets what another left.
//   - That server verifies signatures, and the client's policy names the actions,
//     queues and topics that it needs. An action that it does not use fails the client.
//   - A script prints a line for each step: `ok send`, `not ok send: why`, or
//     `skip send: why` where the client does not support it; before them
//     `version 1.2.3`, and `done` at the end. A client that covers the whole
//     API of SQS, or makes the tour of SNS, reports all their steps in steps.go,
//     or it has failed.
//   - A client that cannot be installed is skipped, with the reason. Any other
//     passes or fails. It also fails if its server logs an error or does not
//     stop cleanly.
//   - Installations go to a cache and are used again. Registries are those
//     that the machine's own npm, go and apt-get are set up for.
//
// # Add a real client to the tests
//
//  1. Write a script under integration/clients. It gets QUEUES_ENDPOINT and QUEUES_BODY.
//  2. Print "version V" first and "done" last. For each step, print "ok NAME", "not ok NAME: why" or
//     "skip NAME: why". Skip only features that the client lacks.
//  3. Add a row to integration/clients/table.go. "may" must list exactly the permissions that the
//     script uses. Set "full: true" if the client covers the whole API of SQS, and "topics: true" if it
//     makes the tour of SNS.
//  4. Run 'make clients ARGS="-only NAME"'. If it finds a server bug, add a test to integration/ with
//     the fix.
//
// Go clients are separate modules. go-v2 has two module files, so run "go mod tidy" with each.
package main
