// Package testbench serves /test/ on the admin port of "queues dev": what a test needs
// and production must not have. openapi.yaml is the contract.
//
// # A run of the clock
//
// Problem: a step must wait for a polling consumer that works on a message, and must not
// wait for one that has failed. SQS has no call that tells them apart.
//
// Choice: a consumer is done when it polls again and finds nothing. Until then the clock
// takes no step. So a slow handler is safe, and a consumer that has died makes the run
// fail. A caller who knows better gives handlerTime, which replaces what the polls tell.
// The state is in the history, because a delivery often comes before the run begins.
//
// Price: a consumer that polls while its handlers work looks like one that has failed.
// Only the quiet period protects it, unless the caller gives handlerTime. Each change of
// a queue costs a run that period.
package testbench
