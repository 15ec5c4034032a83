package cli

import (
	"context"
	"errors"
	"fmt"
	"io"

	"queues/compat/queuefile"
	"queues/compat/queuefile/importer/aws"
)

type exportCommand struct {
	Server  Export `embed:""`
	AWS     bool   `name:"aws" group:"From AWS" help:"Read one region of an AWS account, with the credentials of the AWS CLI."`
	Profile string `group:"From AWS" placeholder:"NAME" help:"Profile in the AWS configuration."`
	Prefix  string `group:"From AWS" placeholder:"TEXT" help:"Only queues whose names begin with this, and their dead-letter queues."`
}

// Validate is called by the parser.
func (c exportCommand) Validate() error {
	return errors.Join(
		require(c.AWS || c.Profile+c.Prefix == "", "--profile and --prefix need --aws"),
		require(!c.AWS || !c.Server.All, "--all: --aws reads one region at a time"),
	)
}

func (c exportCommand) run(ctx context.Context, stdout, stderr io.Writer) error {
	if !c.AWS {
		return remoteCommand{&c.Server}.run(ctx, stdout, stderr)
	}
	file, notes, err := aws.Export(ctx, aws.Options{Profile: c.Profile, Region: c.Server.Region, Prefix: c.Prefix})
	writeNotes(stderr, notes)
	if err != nil {
		return err
	}
	if want := c.Server.Account; want != "" && file.Account != "" && want != file.Account {
		return fmt.Errorf("--account: the credentials belong to %s, not to %s", file.Account, want)
	}
	return writeQueuesFile(stdout, file)
}

type schemaCommand struct{}

func (schemaCommand) run(_ context.Context, stdout, _ io.Writer) error {
	schema, err := queuefile.Schema()
	if err == nil {
		_, err = stdout.Write(schema)
	}
	return err
}
