package cli

import (
	"fmt"
	"io"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/cli/internal/manual"
	"queues/cmd/queues/server"
)

type completionCommand struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
}

func (completionCommand) Help() string {
	return "Add the line for your shell to ~/.bashrc, ~/.zshrc (after compinit) or config.fish." +
		examples(`eval "$(queues completion bash)"`, `eval "$(queues completion zsh)"`, "queues completion fish | source")
}

func (c completionCommand) Run(env Env) error {
	script, err := manual.Script(c.Shell)
	if err != nil {
		return err
	}

	_, err = env.Out.Write(script)
	return err
}

// completeCommand is what the completion scripts call.
type completeCommand struct {
	Words []string `arg:"" optional:"" sep:"none"`
}

func (c completeCommand) Run(env Env) error {
	all, err := newParser(&commands{}, kong.PostBuild(addAliases))
	if err != nil {
		return err
	}
	for _, candidate := range manual.Complete(all.Model.Node, c.Words) {
		if _, err := fmt.Fprintln(env.Out, candidate); err != nil {
			return err
		}
	}
	return nil
}

type manpageCommand struct{}

func (manpageCommand) Help() string {
	return examples("queues admin manpage | man -l -")
}

func (manpageCommand) Run(env Env) error {
	all, err := newParser(&commands{})
	if err != nil {
		return err
	}
	_, err = io.WriteString(env.Out, manual.Page(all.Model.Node, server.Version()))
	return err
}
