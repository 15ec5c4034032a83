package server

import (
	"cmp"

	"queues/gateway/rest"
)

// restAPI makes the door of the Queues API.
func (a *App) restAPI() *rest.Door {
	var limits rest.Limits
	if a.config.APILimits != off {
		limits = rest.DefaultLimits()
	}
	limits.MaxQueues = cmp.Or(a.config.MaxProjectQueues, limits.MaxQueues)
	return rest.New(rest.Options{Engine: a.engine, Subscriptions: a.subscriptions, Limits: limits})
}
