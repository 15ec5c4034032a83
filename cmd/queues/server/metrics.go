package server

import (
	"net/http"

	"queues/engine"
	"queues/gateway/admin/metrics"
)

// onCommit returns the hook that measures commits, or nil without an admin port.
func (s *Server) onCommit() engine.CommitFunc {
	if s.config.Admin == off {
		return nil
	}
	s.commits = metrics.NewCommits()
	return s.commits.Observe
}

// metrics returns the handler for /metrics.
func (s *Server) metrics() http.Handler {
	return metrics.New(metrics.Options{
		Monitor:             s.monitor,
		MaxQueues:           s.config.MetricsQueues,
		Gateway:             s.gateway,
		Calls:               s.calls,
		Status:              s.status,
		Commits:             s.commits,
		Version:             Version(),
		Log:                 s.log,
		Encryption:          s.encrypted.Status,
		Upstreams:           s.upstreams,
		Alarms:              s.alarms,
		FilteredByListeners: s.consumers.FilteredByListeners,
	})
}
