package server

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"

	"queues/engine"
	"queues/engine/auth/signout"
	"queues/engine/base/system"
	"queues/engine/store/transfer"
	"queues/engine/upstream"
)

// storeIdentity says in which file or database the data was last served.
type storeIdentity struct {
	// ID is empty if the data had no identity, or has been restored or moved since.
	ID string `json:"id"`
	// IsExact is false in a record from before format 4. Such a record stayed unchanged while the data was served
	// without an identity, and after a move to PostgreSQL.
	IsExact bool `json:"isExact,omitempty"`

	// IsDatabase and IsFollowed exist only in records from before format 4. Before format 3, IsFollowed is false, and
	// nodes noticed a pg_upgrade only during a migration.
	IsDatabase bool `json:"isDatabase,omitempty"`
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

// isCopyAt reports whether the data had an identity, and now has another identity or none.
func (recorded storeIdentity) isCopyAt(current string) bool {
	// Before format 5, and on old kernels, an identity on Btrfs lacks its subvolume.
	inode, _, _ := strings.Cut(current, system.InSubvolume)
	return recorded.ID != "" && recorded.ID != current && recorded.ID != inode
}

// mayBeOutdated reports whether an earlier release may have served the data at its current place without recording
// that. An upgrade must not pause such data.
func (recorded storeIdentity) mayBeOutdated(current string, isDatabase, isMigrating bool) bool {
	if recorded.IsExact {
		return false
	}
	missedUpgrades := recorded.IsDatabase && !recorded.IsFollowed && !isMigrating
	return current == "" || recorded.IsDatabase != isDatabase || missedUpgrades
}

func recordIdentity(ctx context.Context, records engine.RecordStore, id string) error {
	_, err := identities.Update(ctx, records, identityKey, func(storeIdentity) (*storeIdentity, error) {
		return &storeIdentity{ID: id, IsExact: true}, nil
	})
	return err
}

// pauseIfCopied treats a copy of the data like a restored backup, because the copy would call the original's
// endpoints, and take its messages from AWS. It runs before anything reads the upstreams or the consumers. One
// check is enough, because a store fails if its data is replaced while it is open.
func (s *Server) pauseIfCopied(ctx context.Context) error {
	ctx, cancel := engine.Detach(ctx) // a shutdown during startup must not be reported as a failure
	defer cancel()

	cannotCheck := func(err error) error {
		return fmt.Errorf("cannot check whether the data in %s is a copy: %w", s.dataLocation(), err)
	}
	recorded, err := identities.Get(ctx, s.store, identityKey)
	if err != nil {
		return cannotCheck(err)
	}

	// Data that only the development image has served gets no identity, because developers copy its volume freely.
	if s.config.Emulation.InImage && recorded == (storeIdentity{}) {
		return nil
	}

	isMigrating, err := upstream.AnyStored(ctx, s.store)
	if err != nil {
		return cannotCheck(err)
	}

	current := s.store.Identity()
	if !recorded.isCopyAt(current) || recorded.mayBeOutdated(current, s.config.Database.Given(), isMigrating) {
		if err := recordIdentity(ctx, s.store, current); err != nil { // the server must start even on a full disk
			s.log.LogAttrs(ctx, slog.LevelWarn, "cannot record the identity of the data", slog.Any("error", err))
		}
		return nil
	}

	// The original may have gone on, so the copy must not reuse its IDs, and the copy's archives may lack its deletes.
	if err := s.store.Renew(ctx); err != nil {
		return fmt.Errorf("the data in %s is a copy, and cannot be marked as restored: %w", s.dataLocation(), err)
	}

	cannotPause := func(err error) error {
		return fmt.Errorf("the data in %s is a copy, and its deliveries cannot be paused: %w", s.dataLocation(), err)
	}
	if err := signout.EndConsoleSessions(ctx, s.store); err != nil {
		return cannotPause(err)
	}

	consumers, err := outgoingConsumers(ctx, s.store)
	if err != nil {
		return cannotPause(err)
	}
	if len(consumers) > 0 || isMigrating {
		if _, err := pauseRestored(ctx, s.store, s.config.Clock.Now()); err != nil {
			return cannotPause(err)
		}
		s.log.LogAttrs(ctx, slog.LevelWarn, `the data is a copy, so the migration, push subscriptions and alarm channels are paused; `+
			`if this server replaces the original, run "queues admin resume", and for a migration "queues migrate resume"`,
			slog.String("original", recorded.ID), slog.String("copy", current))
	}

	// The identity is recorded last, so that the next start repeats an interrupted pause.
	if err := recordIdentity(ctx, s.store, current); err != nil {
		return cannotPause(err)
	}
	return nil
}

// PrepareMoved returns the rows to move from a data directory into a database. It clears the recorded identity of an
// original, so that its nodes keep running. A copy keeps the record, so that its first node pauses it. In that case,
// reading the rows calls onCopy.
func PrepareMoved(from transfer.Source, onCopy func()) transfer.Source {
	prepared := from
	prepared.Rows = func(yield func(transfer.Row) error) error {
		return from.Rows(func(row transfer.Row) (err error) {
			r, isRecord := row.(transfer.Record)
			if !isRecord || r.Kind != identities.Kind {
				return yield(row)
			}

			moved := storeIdentity{IsExact: true}
			if recorded := identities.Decode(r.Record); recorded.isCopyAt(from.Identity) {
				moved.ID = recorded.ID
				onCopy()
			}

			if r.Value, err = json.Marshal(moved); err != nil {
				return err
			}
			return yield(r)
		})
	}
	return prepared
}
