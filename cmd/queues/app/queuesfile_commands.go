package app

import (
	"context"
	"io"

	"queues/cmd/queues/queuefile"
	"queues/cmd/queues/remote"
)

type exportCommand struct {
	Server remote.Export `embed:""`
}

func (c exportCommand) run(ctx context.Context, stdout, stderr io.Writer) error {
	return remoteCommand{&c.Server}.run(ctx, stdout, stderr)
}

type schemaCommand struct{}

func (schemaCommand) run(_ context.Context, stdout, _ io.Writer) error {
	schema, err := queuefile.Schema()
	if err == nil {
		_, err = stdout.Write(schema)
	}
	return err
}
