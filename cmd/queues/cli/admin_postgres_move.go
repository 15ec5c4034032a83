package cli

import (
	"context"
	"errors"
	"fmt"

	"queues/cmd/queues/server"
	"queues/engine"
	"queues/engine/store/postgres"
	"queues/engine/store/sqlite"
	"queues/engine/store/transfer"
)

// postgresMoveCommand copies a data directory into PostgreSQL.
type postgresMoveCommand struct {
	jsonFlag
	Data        string `required:"" placeholder:"DIR" help:"Data directory of a stopped server. Its messages are copied, not deleted."`
	Store       string `required:"" env:"QUEUES_STORE" placeholder:"URL" help:"Destination database, as postgres://USER@HOST/DATABASE. A remote host needs a verified TLS certificate, unless you set sslmode. Put the password in PGPASSFILE or PGPASSWORD."`
	StoreSchema string `env:"QUEUES_STORE_SCHEMA" placeholder:"NAME" help:"PostgreSQL schema, which must have no queues or running nodes (default: queues)."`
}

func (postgresMoveCommand) Help() string {
	return "Messages keep their IDs, order, deadlines and receipt handles. Everything is moved in a single transaction." +
		examples("queues admin postgres move --data /var/lib/queues --store postgres://owner@db/queues")
}

func (c postgresMoveCommand) database() server.Database {
	return server.Database{Store: c.Store, StoreSchema: c.StoreSchema}
}

func (c postgresMoveCommand) AfterApply() error {
	return errors.Join(require(c.Data != "", "--data is empty; specify the data directory to move"), c.database().Check("--store"))
}

func (c postgresMoveCommand) Run(ctx context.Context, env Env) error {
	if hasNoData(c.Data) {
		return fmt.Errorf("there is no data in %s", c.Data)
	}
	_, _ = fmt.Fprintf(env.Err, "checking %s\n", c.Data) // progress output is best effort
	return sqlite.Export(ctx, c.Data, func(from transfer.Source) error {
		// Mark the directory first, because this process could die right after the commit.
		unmark, err := sqlite.MarkMoved(c.Data, c.database().String())
		if err != nil {
			return fmt.Errorf("nothing was moved: %s cannot be marked as moved: %w", c.Data, err)
		}

		var isCopy bool
		from = server.PrepareMoved(from, func() { isCopy = true })

		progress := newByteProgress(env.Err, from.Bytes)
		moved, err := postgres.Import(ctx, c.database().Options(nil), from, func(done postgres.Imported) { progress.update(done.Bytes) })
		progress.end()
		switch {
		case err != nil && engine.ErrorCode(err) == engine.OutcomeUnknown:
			return fmt.Errorf("%w\nthe move may have completed; run this command again, and if it reports that the schema has queues, everything was moved", err)
		case err != nil:
			unmarkErr := unmark()
			return fmt.Errorf("nothing was moved to %s: %w", c.database(), errors.Join(err, unmarkErr))
		}

		var advice string
		if isCopy {
			advice = "The directory is a copy, so its subscriptions, alarm channels and migrations start paused. " +
				`If the nodes replace the original, run "queues admin resume", and for a migration "queues migrate resume".` + "\n"
		}

		result := map[string]any{"store": c.database().String(), "queues": moved.Queues, "messages": moved.Messages, "sizeBytes": moved.Bytes}
		return c.report(env.Out, result, "moved to %s, and checked: queues %d, messages %d, %s\n"+
			"Start the nodes with --store. Servers will no longer open %s, because its messages would be delivered twice.\n%s",
			c.database(), moved.Queues, moved.Messages, megabytes(moved.Bytes), c.Data, advice)
	})
}
