package server

import (
	"queues/cmd/queues/dev/state"
	"queues/engine"
	"queues/engine/store/sqlite"
)

// openTestState creates the service with which tests reset, snapshot and restore the server's state. It
// does nothing if the test API is disabled.
func (s *Server) openTestState(wakeups *engine.Wakeups) {
	if s.bench == nil {
		return
	}
	embedded, _ := s.store.(*sqlite.Store)
	s.bench.state = &state.State{
		Recent:        s.recent,
		Embedded:      embedded,
		Encrypted:     s.encrypted,
		Wakeups:       wakeups,
		Consumers:     s.consumers,
		Subscriptions: s.subscriptions,
		Topics:        s.topics,
		Alarms:        s.alarms,
	}
}
