package server

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"queues/engine"
	"queues/engine/auth/signout"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor/alarm"
	"queues/engine/topic"
	"queues/engine/upstream"
)

// PausedCounts counts the subscriptions and upstreams that were paused after a restore.
type PausedCounts struct {
	Subscriptions int `json:"subscriptions"`
	Upstreams     int `json:"upstreams"`
}

// PrepareRestored prepares restored data for its first start. Unless resume is set, it pauses everything that
// calls other systems. It removes the recorded identity, so that the server does not treat the data as a copy.
// It also ends all console sessions.
func PrepareRestored(ctx context.Context, records engine.RecordStore, now time.Time, resume bool) (paused PausedCounts, err error) {
	if err := signout.EndConsoleSessions(ctx, records); err != nil {
		return paused, err
	}

	if !resume {
		if paused, err = pauseRestored(ctx, records, now); err != nil {
			return paused, err
		}
	}
	return paused, engine.DeleteRecord(ctx, records, identities.Kind, identityKey)
}

// pauseRestored pauses the push subscriptions and upstreams of queues, the endpoints and functions of
// topics, and the channels of alarms.
func pauseRestored(ctx context.Context, records engine.RecordStore, now time.Time) (PausedCounts, error) {
	ofQueues, err := subscription.RestoredConsumers(ctx, records)
	if err != nil {
		return PausedCounts{}, err
	}

	ofTopics, err := topic.RestoredConsumers(ctx, records)
	if err != nil {
		return PausedCounts{}, err
	}

	ofAlarms, err := alarm.RestoredConsumers(ctx, records)
	if err != nil {
		return PausedCounts{}, err
	}

	var paused PausedCounts
	paused.Upstreams, err = upstream.PauseRestored(ctx, records)
	if err != nil {
		return PausedCounts{}, err
	}

	paused.Subscriptions, err = consumer.PauseRestored(ctx, records, slices.Concat(ofQueues, ofTopics, ofAlarms), now)
	if err != nil {
		return PausedCounts{}, err
	}
	return paused, nil
}

// storeIdentity says in which file or database the data was last served.
type storeIdentity struct {
	IsDatabase bool `json:"isDatabase"`
	// ID is empty if the identity is unknown.
	ID string `json:"id"`
	// IsFollowed is false in a database's record from before format 3, whose nodes ran [Server.followIdentity] only
	// during a migration. Otherwise that record may be older than a pg_upgrade under running nodes.
	IsFollowed bool `json:"isFollowed,omitempty"`
}

const identityKey = "served"

var identities = engine.Records[storeIdentity]{
	Kind: engine.StoreIdentityRecord,
	Decode: func(r engine.Record) (id storeIdentity) {
		_ = json.Unmarshal(r.Value, &id) // a missing or corrupt record is an unknown identity
		return id
	},
}

// isCopyOf reports whether both identities are known and differ. Data gets from a file into a database only
// through "queues admin postgres move", which retires the file.
func (id storeIdentity) isCopyOf(recorded storeIdentity) bool {
	return id.ID != "" && recorded.ID != "" && id.IsDatabase == recorded.IsDatabase && id.ID != recorded.ID
}

func (s *Server) currentIdentity(ctx context.Context) (storeIdentity, error) {
	id, err := s.store.Identity(ctx)
	if err != nil {
		return storeIdentity{}, err
	}
	isDatabase := s.config.Database.Given()
	return storeIdentity{IsDatabase: isDatabase, ID: id, IsFollowed: isDatabase}, nil
}

// recordIdentity stores an identity, unless it is unknown or already stored.
func (s *Server) recordIdentity(ctx context.Context, id storeIdentity) error {
	if id.ID == "" {
		return nil
	}
	_, err := identities.Update(ctx, s.store, identityKey, func(storeIdentity) (*storeIdentity, error) { return &id, nil })
	return err
}

// pauseIfCopied treats a copy of the data like a restored backup, because the copy would call the original's
// endpoints, and take its messages from AWS. It runs before anything reads the upstreams or the consumers, and again
// as [upstream.Options].PauseIfCopied.
func (s *Server) pauseIfCopied(ctx context.Context) error {
	ctx, cancel := engine.Detach(ctx) // a shutdown during startup must not be reported as a failure
	defer cancel()

	cannotCheck := func(err error) error {
		return fmt.Errorf("cannot check whether the data in %s is a copy: %w", s.dataLocation(), err)
	}
	current, err := s.currentIdentity(ctx)
	if err != nil {
		return cannotCheck(err)
	}

	recorded, err := identities.Get(ctx, s.store, identityKey)
	if err != nil {
		return cannotCheck(err)
	}

	isMigrating, err := upstream.AnyStored(ctx, s.store)
	if err != nil {
		return cannotCheck(err)
	}

	mayBeOutdated := recorded.IsDatabase && !recorded.IsFollowed && !isMigrating
	if mayBeOutdated || !current.isCopyOf(recorded) {
		if err := s.recordIdentity(ctx, current); err != nil { // the server must start even on a full disk
			s.log.LogAttrs(ctx, slog.LevelWarn, "cannot record the identity of the data", slog.Any("error", err))
		}
		return nil
	}

	cannotPause := func(err error) error {
		return fmt.Errorf("the data in %s is a copy, and its deliveries cannot be paused: %w", s.dataLocation(), err)
	}
	if err := signout.EndConsoleSessions(ctx, s.store); err != nil {
		return cannotPause(err)
	}
	if _, err := pauseRestored(ctx, s.store, s.config.Clock.Now()); err != nil {
		return cannotPause(err)
	}
	// The identity is recorded last, so that the next start repeats an interrupted pause.
	if err := s.recordIdentity(ctx, current); err != nil {
		return cannotPause(err)
	}

	s.log.LogAttrs(ctx, slog.LevelWarn, `the data is a copy, so the migration, push subscriptions and alarm channels are paused; `+
		`if this server replaces the original, run "queues admin resume", and for a migration "queues migrate resume"`,
		slog.String("original", recorded.ID), slog.String("copy", current.ID))
	return nil
}

// identityInterval is how often a node checks whether its database has a new identity.
const identityInterval = 5 * time.Second

// followIdentity keeps the recorded identity up to date until stop is called. A database can be replaced under
// running nodes, for example by pg_upgrade. Nodes that were already serving it are the originals, so their next
// restart must not pause. A paused migration is the exception, because the new database may be another server's.
func (s *Server) followIdentity(ctx context.Context) (stop func()) {
	if !s.config.Database.Given() {
		return func() {}
	}

	var recorded storeIdentity
	update := func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()

		// Errors are ignored, because the next update tries again, and the store reports outages.
		current, err := s.currentIdentity(ctx)
		if err != nil || current == recorded {
			return
		}
		if !s.upstreams.IsActive() {
			if isMigrating, err := upstream.AnyStored(ctx, s.store); err != nil || isMigrating {
				return
			}
		}
		if s.recordIdentity(ctx, current) == nil {
			recorded = current
		}
	}

	stopped := make(chan struct{})
	var following sync.WaitGroup
	following.Go(func() {
		for {
			select {
			case <-time.After(identityInterval):
				update()
			case <-stopped:
				update()
				return
			}
		}
	})

	return func() {
		close(stopped)
		following.Wait()
	}
}
