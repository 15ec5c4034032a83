package server

import (
	"net/http"

	"queues/engine"
	"queues/gateway/admin/metrics"
)

// onCommit returns the hook that measures commits, or nil without an admin port.
func (a *App) onCommit() engine.CommitFunc {
	if a.config.Admin == off {
		return nil
	}
	a.commits = metrics.NewCommits()
	return a.commits.Observe
}

// metrics returns the handler for /metrics.
func (a *App) metrics() http.Handler {
	return metrics.New(metrics.Options{
		Survey: a.survey, MaxQueues: a.config.MetricsQueues, Front: a.gateway, Calls: a.calls,
		Store: a.store.Status, Commits: a.commits, Version: Version(), Log: a.log, FileTrouble: a.fileTrouble,
		Encryption: a.encrypted.Status,
	})
}
