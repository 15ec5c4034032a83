// Package clock is the clock of "queues dev". Tests advance and freeze it, and a
// [Skipper] moves it over delays.
//
// Decisions:
//
//   - An advance stops at each timer and lets the server finish that moment's work. One
//     jump would give a 20 s poll a message that is delayed by 60 s, and would let a
//     paced task take a single step.
//   - Rounds of idle checks find out when the work is finished. Every goroutine that acts
//     on time is an actor of [engine.SteppedClock]. Counting the actors that wait is not
//     enough, because a signal may be on its way to one. So each checks its channels and
//     reports. If all are idle and none has worked in this round, nothing is left.
//   - An advance waits for endpoints and functions, or their claims would run out and
//     every batch would come twice. That wait is bounded: the caller may be the endpoint.
//   - A receive that would wait starts after an advance, not during it. A client that
//     polls in a loop could otherwise keep the server from ever being idle.
//   - A skip never passes the end of the receive that it is for. A receive that is empty
//     in real time stays empty, so a test has the same result.
package clock
