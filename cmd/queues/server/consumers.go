package server

import (
	"context"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"queues/compat/eventsource"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
)

const (
	// consumersStop is how long a stopping server waits for the batches in flight.
	consumersStop = 10 * time.Second
	// leastConsumerMemory has room for a few of the largest batches.
	leastConsumerMemory = 32 << 20
)

// openConsumers sets up subscriptions and functions. Nothing runs before startConsumers.
func (a *App) openConsumers(functions []eventsource.Function) (err error) {
	if a.pusher, err = a.newPusher(); err != nil {
		return err
	}
	a.consumers = consumer.New(a.engine, consumer.Options{
		Log: a.log, AutoPause: *a.config.PushAutoPause, Memory: max(leastConsumerMemory, int64(a.config.MaxMemory)/4),
		BaseURL: a.endpoint("localhost"),
	})
	a.subscriptions = subscription.New(a.engine, subscription.Options{
		Consumers: a.consumers, Pusher: a.pusher, Operates: a.operates, Log: a.log,
	})
	return a.openFunctions(functions)
}

// operates reports whether a principal holds queue:Operate. Without keys, all callers do
// except those from the internet: --insecure exposes the queues, not the private network.
func (a *App) operates(ctx context.Context, who engine.Principal) bool {
	if a.authorizer == nil {
		return !fromInternet(who.Request)
	}
	id, known := who.Identity.(*auth.Identity)
	return known && who.Request != nil && a.authorizer.MayOperate(ctx, id, who.Request) == nil
}

func fromInternet(r engine.RequestInfo) bool {
	if r == nil {
		return false
	}
	text, _ := r.Value("aws:SourceIp")
	from, err := netip.ParseAddr(text)
	return err == nil && from.IsGlobalUnicast() && !from.IsPrivate()
}

// startConsumers runs before the ports serve, so that every response sees all
// subscriptions. If the store is unavailable, it retries until giveUp is called.
func (a *App) startConsumers(ctx context.Context) (giveUp func()) {
	ctx, cancel := context.WithCancel(ctx)
	var trying sync.WaitGroup
	if err := a.consumers.Start(ctx); err != nil && ctx.Err() == nil {
		a.log.LogAttrs(ctx, slog.LevelWarn, "subscriptions and functions wait for the store", slog.Any("error", err))
		trying.Go(func() {
			for err != nil {
				select {
				case <-ctx.Done():
					return
				case <-time.After(time.Second):
					err = a.consumers.Start(ctx)
				}
			}
		})
	}
	a.subscriptions.Start()
	return func() {
		cancel()
		trying.Wait()
	}
}

// stopConsumers stops claiming, and waits up to wait for the batches in flight. It runs
// before the ports close, because handlers may call this server to finish their work. That
// also keeps slow endpoints from delaying clients during a restart.
func (a *App) stopConsumers(wait time.Duration) {
	if a.consumers == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	if a.follower != nil {
		_ = a.follower.Close() // it only gives up watches
	}
	a.subscriptions.Close()
	a.consumers.Stop(ctx)
	a.pusher.Close()
}
