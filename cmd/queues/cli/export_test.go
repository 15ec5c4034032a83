package cli

import (
	"context"

	"github.com/alecthomas/kong"
)

// ParseClientCommand parses a command that runs in a session, and returns a function that
// runs it and returns its exit code. Unlike [Execute], it takes any Env.
func ParseClientCommand(args []string) (run func(context.Context, Env) int, err error) {
	line, err := kong.Must(&clientCommands{}, durationsWithDays()).Parse(args)
	return func(ctx context.Context, env Env) int { return runCommand(ctx, line, env) }, err
}
