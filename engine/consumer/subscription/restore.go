package subscription

import (
	"context"
	"encoding/json"

	"github.com/google/uuid"

	"queues/engine"
)

// RestoredConsumers returns the IDs of the consumers that must pause in a store that was restored
// from a backup. It needs no running engine, and no encryption key.
func RestoredConsumers(ctx context.Context, store engine.RecordStore) ([]string, error) {
	records, err := engine.AllRecords(ctx, store, recordKind)
	if err != nil {
		return nil, err
	}

	var ids []string
	for _, r := range records {
		queue, err := uuid.Parse(r.Key)
		if err != nil {
			// A record whose key or JSON is corrupt identifies no consumer to pause.
			continue
		}

		// Read only the slug: a record that this version cannot decode may work in another.
		var stored struct {
			Slug string `json:"slug"`
		}
		if err := json.Unmarshal(r.Value, &stored); err != nil {
			continue
		}
		ids = append(ids, Subscription{Queue: engine.QueueID(queue), Slug: stored.Slug}.ConsumerID())
	}
	return ids, nil
}

// Changes returns the engine channel that is notified when any subscription changes.
func Changes() engine.Channel { return engine.RecordsOf(recordKind) }
