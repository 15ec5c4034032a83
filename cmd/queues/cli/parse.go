package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/server"
	"queues/engine/auth/keyring"
)

// parse reads the command line and the environment. It returns nil and no error if it
// printed help.
func parse(args []string, stdout, stderr io.Writer) (*kong.Context, error) {
	var c commands
	helped := false
	parser, err := kong.New(&c,
		kong.Name("queues"),
		kong.Description("A message-queue server that speaks Amazon SQS. Every flag of the server can be set in the environment too: --log-level is QUEUES_LOG_LEVEL."),
		kong.Writers(stdout, stderr),
		durationsWithDays(),
		kong.Exit(func(int) { helped = true }),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true}),
		kong.Vars{
			"version":         versionLine(),
			"max_memory":      server.DefaultMaxMemory().String(),
			"max_connections": strconv.Itoa(server.DefaultMaxConnections()),
		},
	)
	if err != nil {
		return nil, err
	}
	names := slices.Concat(variables(parser), []string{tokenVariable}, keyring.Variables())
	warnOfUnknown(names, stderr)
	if err := dropEmpty(names); err != nil {
		return nil, err
	}
	// Set these before parsing, because the check of --listen depends on them.
	c.Serve.KeyInEnvironment = keyInEnvironment()
	c.Dev.KeyInEnvironment = c.Serve.KeyInEnvironment

	line, err := parser.Parse(joinNegative(args))
	switch {
	case helped:
		return nil, nil
	case err != nil:
		return nil, cmp.Or(rejectPasswords(args), withUsage(err)) // the parser quotes arguments
	case clientFlagsOf(line) != nil: // a message may look like a password
		return line, nil
	}
	return line, rejectPasswords(args)
}

// negative matches a number below zero.
var negative = regexp.MustCompile(`^-[0-9]`)

// joinNegative rewrites "--flag -1" as "--flag=-1", so that the error reports a bad
// value instead of an unknown flag.
func joinNegative(args []string) []string {
	joined := make([]string, 0, len(args))
	for i, arg := range args {
		if arg == "--" {
			return append(joined, args[i:]...)
		}
		last := len(joined) - 1
		if i > 0 && negative.MatchString(arg) && strings.HasPrefix(args[i-1], "--") && !strings.Contains(args[i-1], "=") {
			joined[last] += "=" + arg
			continue
		}
		joined = append(joined, arg)
	}
	return joined
}

// withUsage adds a usage hint to err if the command is missing.
func withUsage(err error) error {
	var wrong *kong.ParseError
	if errors.As(err, &wrong) && wrong.Context != nil && wrong.Context.Selected() == nil {
		return fmt.Errorf("%w: write \"queues serve\" or \"queues dev\" and then the flags", err)
	}
	return err
}

// rejectPasswords rejects a command line with a database's password in it.
func rejectPasswords(args []string) error {
	return require(!slices.ContainsFunc(args, server.HasPassword),
		"every user of this machine can read a password on the command line: put it into ~/.pgpass or the file that PGPASSFILE names, "+
			"or into PGPASSWORD, or put the whole URL into QUEUES_STORE")
}
