package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/dev/project/aws"
	"queues/compat/queuefile"
	"queues/compat/queuefile/reconcile"
)

type configExportCommand struct {
	Server  serverExport `embed:""`
	AWS     bool         `name:"aws" group:"From AWS" help:"Export one region of an AWS account, using the AWS CLI's credentials."`
	Profile string       `group:"From AWS" placeholder:"NAME" help:"AWS profile to use."`
	Prefix  string       `group:"From AWS" placeholder:"TEXT" help:"Export only queues and topics whose names start with this text, and their dead-letter queues."`
}

func (configExportCommand) Help() string {
	return "The output is YAML unless you pass --json. It omits secrets, except any in the path of a URL, and names upstreams only in a comment." +
		examples("queues config export > queues.yaml", "queues config export --aws --region eu-west-1 > queues.local.yaml")
}

// Validate rejects --profile or --prefix without --aws, and --all with --aws.
func (c configExportCommand) Validate() error {
	return errors.Join(
		require(c.AWS || c.Profile+c.Prefix == "", "--profile and --prefix require --aws"),
		require(!c.AWS || !c.Server.All, "--all cannot be combined with --aws, which exports one region at a time"),
	)
}

func (c configExportCommand) Run(ctx context.Context, env Env) error {
	if !c.AWS {
		return withSession(ctx, &c.Server.Flags, env, func(s *session) error { return c.Server.print(ctx, s) })
	}

	file, notes, err := aws.Export(ctx, aws.Options{Profile: c.Profile, Region: c.Server.Region, Prefix: c.Prefix})
	writeNotes(env.Err, notes) // they are valid after an error too
	if err != nil {
		return err
	}

	if want := c.Server.Account; want != "" && file.Account != "" && want != file.Account {
		return fmt.Errorf("--account: the credentials belong to %s, not to %s", file.Account, want)
	}
	return writeConfigFile(env.Out, file, c.Server.JSON)
}

type configSchemaCommand struct{}

func (configSchemaCommand) Help() string {
	return "Editors can use the schema for completion and validation." +
		examples("queues config schema > queues.schema.json")
}

func (configSchemaCommand) Run(env Env) error {
	schema, err := queuefile.Schema()
	if err != nil {
		return err
	}

	_, err = env.Out.Write(schema)
	return err
}

// serverExport is "queues config export" without --aws.
type serverExport struct {
	Flags
	All bool `help:"Export every account and region on the server that you have permission to list."`
}

func (e *serverExport) print(ctx context.Context, s *session) error {
	var file reconcile.Exported
	if err := s.Get(ctx, "/file", url.Values{"all": {strconv.FormatBool(e.All)}}, &file); err != nil {
		return err
	}
	for _, note := range file.Notes {
		s.errOut.Say(terminal.Warn, "%s", note)
	}
	return printConfig(s.out, file.Text, e.JSON) // not s.json: the file is YAML even in a pipe
}

// printConfig prints the YAML text of a configuration file, optionally converted to JSON.
func printConfig(out *terminal.Screen, text string, asJSON bool) error {
	if asJSON {
		var document yaml.Node
		if err := yaml.Unmarshal([]byte(text), &document); err != nil {
			return err
		}
		out.JSON(jsonValueOf(&document))
		return out.Err()
	}

	for line := range strings.Lines(text) {
		if out.Columns() > 0 {
			line = terminal.Escape(strings.TrimSuffix(line, "\n")) + "\n"
		}
		out.Write(line)
	}
	return out.Err()
}

// jsonValueOf converts YAML that [queuefile.Marshal] wrote. Numbers keep their digits, because a filter policy
// that says 1.10 would otherwise differ from the server's.
func jsonValueOf(n *yaml.Node) any {
	switch n.Kind {
	case yaml.DocumentNode:
		return jsonValueOf(n.Content[0])
	case yaml.MappingNode:
		object := map[string]any{}
		for pair := range slices.Chunk(n.Content, 2) {
			object[pair[0].Value] = jsonValueOf(pair[1])
		}
		return object
	case yaml.SequenceNode:
		list := []any{}
		for _, item := range n.Content {
			list = append(list, jsonValueOf(item))
		}
		return list
	}

	// Marshal quotes every string that is valid JSON.
	if n.Style == 0 && json.Valid([]byte(n.Value)) {
		return json.RawMessage(n.Value)
	}
	return n.Value
}
