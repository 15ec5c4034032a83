package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// firstScreen is the output of "queues help". With the list of commands, it fits 80 columns and 30 rows.
const firstScreen = `Queues is a message queue server compatible with Amazon SQS and SNS.

  queues dev                 Start a server (console: http://127.0.0.1:9325)
  queues create jobs         In another terminal, create a queue
  queues send jobs hello     Send a message
  queues receive jobs        Receive the message
  eval "$(queues env)"       Point the AWS CLI and SDKs at the server
  queues dev --demo --open   Explore the console with sample data

%s
  queues help COMMAND        Show a command's flags and examples
  queues help --all          Describe every command
  queues help api            Use the Queues API: plain HTTP and JSON, no SDK
  queues help pages          List the built-in documentation
`

// helpCommand is "queues help", and "queues" alone.
type helpCommand struct {
	Command []string `arg:"" name:"command-or-page" optional:"" help:"A command, such as \"key create\", a documentation page, or a subject such as \"sns\". Use \"pages\" to list the pages."`
	All     bool     `help:"Describe every command, or every flag of a command."`
}

func (helpCommand) Help() string {
	return "Pages are formatted on a terminal, and printed as Markdown otherwise." +
		examples("queues help key create", "queues help lambda", "queues help alerts.yml > alerts.yml")
}

func (c helpCommand) Run(env Env) error {
	if len(c.Command) == 1 {
		if found, err := printPage(env, c.Command[0]); found {
			return err
		}
	}

	if !c.All || len(c.Command) > 0 {
		args := append(c.Command, "--help")
		if c.All && args[0] == "dev" {
			args = append(args, "--all")
		}
		if _, err := parse(args, env.Out, io.Discard); err != nil {
			if found, err := searchPages(env, strings.Join(c.Command, " ")); found {
				return err
			}
			return usage("%w%s", err, suggestPages(c.Command[0]))
		}
		return nil
	}

	all, err := newParser(&commands{}, kong.Writers(env.Out, env.Err))
	if err != nil {
		return err
	}

	line, err := kong.Trace(all, nil)
	if err != nil {
		return err
	}
	return kong.DefaultHelpPrinter(kong.HelpOptions{Compact: true, ValueFormatter: kong.DefaultHelpValueFormatter}, line)
}

// commonDevFlags are the flags that "queues dev --help" shows without --all.
var commonDevFlags = []string{
	"all", "port", "admin", "like", "forward", "declare", "parameter", "trust", "region", "data",
	"run-functions", "watch", "log-level", "demo", "open", "bad-day",
}

// printHelp prints the help of the selected command, or the first screen if there is none.
func printHelp(options kong.HelpOptions, line *kong.Context) error {
	removeAliases(line.Model.Node)
	command := line.Selected()
	if command == nil {
		_, err := fmt.Fprintf(line.Stdout, firstScreen, commandOverview(line.Model.Node))
		return err
	}

	command.Detail = strings.TrimSpace(command.Detail)
	if command.Name == "dev" && !hasFlag(line, "all") {
		for _, flag := range command.Flags {
			flag.Hidden = !slices.Contains(commonDevFlags, flag.Name)
		}
	}
	return kong.DefaultHelpPrinter(options, line)
}

// commandOverview returns a line for each group of simple commands, followed by a line for each
// command that has subcommands.
func commandOverview(program *kong.Node) string {
	var groups, nouns strings.Builder
	var titles []string
	names := map[string][]string{}
	for _, command := range program.Children {
		if command.Hidden {
			continue
		}
		if len(command.Children) > 0 {
			fmt.Fprintf(&nouns, "  %-10s%s\n", command.Name, strings.Join(subcommandNames(command), " "))
			continue
		}

		title := command.Tag.Group
		if names[title] == nil {
			titles = append(titles, title)
		}
		names[title] = append(names[title], command.Name)
	}

	for _, title := range titles {
		fmt.Fprintf(&groups, "%-12s%s\n", title+":", strings.Join(names[title], " "))
	}
	return groups.String() + "\nMore commands, as in \"queues topic create\":\n" + nouns.String()
}

func subcommandNames(parent *kong.Node) (names []string) {
	for _, command := range parent.Children {
		names = append(names, command.Name)
	}
	return names
}

// examples formats command lines for the end of a command's help.
func examples(lines ...string) string {
	return "\n\nExamples:\n\n\t" + strings.Join(lines, "\n\t")
}
