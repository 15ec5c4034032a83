package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine/base/realtime"
)

const (
	// propagationTimeout is longer than a heartbeat, so that it is enough for a node that gets no
	// notifications.
	propagationTimeout = 2 * heartbeatInterval

	knowRevisionSQL = `update nodes set revision = $2 where id = $1`
	nodeLagsSQL     = `select exists (select from nodes where id > 0 and id <> $1 and revision < $2 and expires > clock_timestamp())`
)

// awaitPropagation waits up to propagationTimeout until all other nodes have loaded a catalog revision. A
// client that changed or deleted a queue then sees the change on every node. Errors are ignored, because
// the change is already durable.
func (d *driver) awaitPropagation(ctx context.Context, revision int64) {
	if d.options.NoListen {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, propagationTimeout)
	defer cancel()

	for pause := 2 * time.Millisecond; ; pause = min(2*pause, 100*time.Millisecond) {
		var lags bool
		err := d.withConn(ctx, func(ctx context.Context, c *conn) error {
			return c.QueryRow(ctx, nodeLagsSQL, d.node.id, revision).Scan(&lags)
		})
		if err != nil {
			return
		}
		if !lags {
			return
		}

		realtime.Sleep(ctx, pause)
	}
}

// followCatalog refreshes the queue registry and records its revision in the node's row, where
// [driver.awaitPropagation] on other nodes looks for it.
func (h *heartbeat) followCatalog(ctx context.Context, c *conn) error {
	// Behind a pooler another server may have taken over without a new connection.
	if c.pooler {
		if err := h.driver.verifyDatabase(ctx, c); err != nil {
			return err
		}
	}

	if err := h.driver.refreshRegistry(ctx, c); err != nil {
		return err
	}

	revision := h.driver.store.Registry().Revision()
	if revision == h.revision || len(h.peers) == 0 {
		return nil
	}

	var b pgx.Batch
	b.Queue(knowRevisionSQL, h.id, revision)
	b.Queue(asyncCommitSQL)
	if err := c.SendBatch(ctx, &b).Close(); err != nil {
		return err
	}

	h.revision = revision
	return nil
}
