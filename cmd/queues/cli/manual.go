package cli

import (
	"context"
	"fmt"
	"io"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/internal/manual"
	"queues/cmd/queues/server"
)

type completionCommand struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
}

func (completionCommand) Help() string {
	return "In ~/.bashrc: eval \"$(queues completion bash)\"\n\n" +
		"In ~/.zshrc, after compinit: eval \"$(queues completion zsh)\"\n\n" +
		"In config.fish: queues completion fish | source"
}

func (c completionCommand) run(_ context.Context, stdout, _ io.Writer) error {
	script, err := manual.Script(c.Shell)
	if err == nil {
		_, err = stdout.Write(script)
	}
	return err
}

// completeCommand is what the completion scripts call.
type completeCommand struct {
	Words []string `arg:"" optional:"" sep:"none"`
	model *kong.Node
}

func (c completeCommand) run(_ context.Context, stdout, _ io.Writer) error {
	for _, line := range manual.Complete(c.model, c.Words) {
		if _, err := fmt.Fprintln(stdout, line); err != nil {
			return err
		}
	}
	return nil
}

type manCommand struct{ model *kong.Node }

func (c manCommand) run(_ context.Context, stdout, _ io.Writer) error {
	_, err := io.WriteString(stdout, manual.Page(c.model, server.Version()))
	return err
}
