// Package queuestest runs a Queues server inside a Go test.
//
//	s := queuestest.Start(t)
//	orders := s.CreateQueue(t, "orders", nil)
//	orders.Send(t, "order 1")
//	go consume(t.Context(), s.Client, orders.URL)
//	orders.WaitEmpty(t)
//
// The server is that of "queues dev", with its own ports, data and clock. It changes no
// environment variable, signal handler or runtime setting, so parallel tests may each
// start one.
//
// The methods call the HTTP routes that every other language uses. Each takes the test
// that it fails on an error, so subtests can share a server. Like t.Fatal, they must run
// on that test's goroutine.
package queuestest
