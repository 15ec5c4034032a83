// Package lambda serves the Lambda Runtime API, by which an unchanged function consumes
// a queue. A [Server] is the port of one function, and [Functions] runs those of a node.
// Batching, claiming and settling are the business of package consumer.
//
// Most decisions follow from what AWS's clients do:
//
//   - An open "next" is a free worker. It gets a batch or a closed connection, never an
//     error for a server that stops: clients exit on an error, and some connect again
//     after a close.
//   - Every answer is application/json. Without a type the Node and Python clients die
//     of a segmentation fault.
//   - A result always gets 202, also a late, unknown or too large one. Anything else
//     ends a Go or Python process.
//   - A closed connection is a dead worker, if its client is known to keep connections.
//     Others, such as a shell script with curl, have until the deadline to answer.
//   - AWS kills a function at its deadline, and we cannot. So the batch stays with the
//     worker a little longer, and a late answer counts.
//   - Clients cannot sign, and a plain GET takes messages. So the port hears only listed
//     networks, by the real peer, and no browser. It also checks Host, because over plain
//     HTTP a page on a rebound name need not look like a browser.
package lambda
