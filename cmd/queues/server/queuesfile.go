package server

import (
	"context"
	"fmt"

	"queues/compat/eventsource"
	"queues/compat/queuefile/reconcile"
	"queues/engine"
)

func (c Config) queuesFile() reconcile.Source {
	beside, _, _ := c.functions() // they are validated
	return reconcile.Source{Path: c.Queues, Home: engine.Namespace{Account: c.Account, Region: c.Region}, Beside: beside}
}

// checkQueuesFile returns the functions of --lambda and --queues. They open together, so
// that each finds the port that a restart hands over.
func (c Config) checkQueuesFile() ([]eventsource.Function, error) {
	if c.Queues == "" {
		return c.queuesFile().Beside, nil
	}
	return c.queuesFile().Functions()
}

func (a *App) files() *reconcile.Service {
	return &reconcile.Service{Engine: a.engine, Subscriptions: a.subscriptions, Functions: a.functions.List}
}

// followQueuesFile comes before the ports serve, so the first request finds the queues.
func (a *App) followQueuesFile(ctx context.Context) error {
	if a.config.Queues == "" {
		return nil
	}
	f := &reconcile.Follower{Service: a.files(), Source: a.config.queuesFile(), SetFunctions: a.functions.Apply, Log: a.log}
	if err := f.Start(ctx); err != nil {
		return fmt.Errorf("--queues: %w", err)
	}
	a.follower = f
	return nil
}

func (a *App) fileTrouble() error {
	if a.follower == nil {
		return nil
	}
	return a.follower.Trouble()
}
