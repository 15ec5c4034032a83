package cli

import (
	"context"
	"errors"
	"fmt"

	"queues/cmd/queues/server"
	"queues/engine/store/postgres"
)

// postgresCommand is "queues admin postgres".
type postgresCommand struct {
	Migrate postgresMigrateCommand `cmd:"" help:"Create or upgrade the database schema, and grant privileges to roles."`
	Move    postgresMoveCommand    `cmd:"" help:"Move the contents of a data directory into PostgreSQL."`
	Renew   postgresRenewCommand   `cmd:"" help:"Prepare a database for use after restoring it from a backup."`
}

// postgresMigrateCommand creates or upgrades the database schema.
type postgresMigrateCommand struct {
	Database server.Database `embed:""`
	jsonFlag
	ServeRole string `env:"QUEUES_SERVE_ROLE" placeholder:"ROLE" help:"Role that servers connect as. It can read and write the tables, but not alter them."`
}

func (postgresMigrateCommand) Help() string {
	return "Connect as the role that owns the schema. The serving role must already exist. " +
		"The command is safe to repeat, and refuses to change the data format while servers are running." +
		examples("queues admin postgres migrate --store postgres://owner@db/queues --serve-role node")
}

func (c postgresMigrateCommand) AfterApply() error { return c.Database.Check("--store") }

func (c postgresMigrateCommand) Run(ctx context.Context, env Env) error {
	if err := postgres.Migrate(ctx, c.Database.Options(commandLog(env.Err)), c.ServeRole); err != nil {
		return fmt.Errorf("%s: %w", c.Database, err)
	}
	return c.report(env.Out, map[string]any{"store": c.Database.String()}, "%s: up to date\n", c.Database)
}

// postgresRenewCommand marks a database as restored to an earlier state.
type postgresRenewCommand struct {
	Database server.Database `embed:""`
	jsonFlag
	Resume bool `help:"Leave subscriptions, alarm channels and migrations active instead of pausing them."`
}

func (postgresRenewCommand) Help() string {
	return "This prevents sequence numbers and receipt handles issued after the backup from being reused, and pauses subscriptions, alarm channels and migrations. " +
		"Run it before starting a node, because an unpaused copy calls your real endpoints and takes production messages from AWS." +
		examples("queues admin postgres renew --store postgres://owner@db/queues")
}

func (c postgresRenewCommand) AfterApply() error { return c.Database.Check("--store") }

func (c postgresRenewCommand) Run(ctx context.Context, env Env) error {
	o := c.Database.Options(commandLog(env.Err))
	if err := postgres.Renew(ctx, o); err != nil {
		return fmt.Errorf("%s: %w", c.Database, err)
	}
	paused, err := c.prepare(ctx, o)
	if err != nil {
		return fmt.Errorf("%s: cannot prepare the subscriptions and migrations; run this command again before starting a node: %w", c.Database, err)
	}
	return c.report(env.Out, map[string]any{"store": c.Database.String(), "paused": paused}, "%s: marked as restored\n%s", c.Database, pausedLine(paused, c.Resume))
}

// prepare opens the database and calls [server.PrepareRestored].
func (c postgresRenewCommand) prepare(ctx context.Context, o postgres.Options) (server.PausedCounts, error) {
	o.ExpiryGrace = server.ExpiryGrace // as at the start of a node
	store, err := postgres.Open(ctx, o)
	if err != nil {
		return server.PausedCounts{}, err
	}
	paused, err := server.PrepareRestored(ctx, store, store.Identity(), store.Clock().Now(), c.Resume)
	return paused, errors.Join(err, store.Close())
}
