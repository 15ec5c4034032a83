package cli

import (
	"fmt"
	"io"

	"queues/cmd/queues/guide"
)

type guideCommand struct {
	Name string `arg:"" optional:"" help:"The guide to print. Leave it out to list the guides."`
}

func (c guideCommand) AfterApply() error {
	_, found := guide.Text(c.Name)
	return require(found || c.Name == "", "there is no guide %q: \"queues guide\" lists them", c.Name)
}

func (c guideCommand) Run(env Env) error {
	text, found := guide.Text(c.Name)
	if !found {
		index, err := guide.Index()
		if err == nil {
			_, err = fmt.Fprintf(env.Out, "To read a guide: queues guide NAME | less\n\n%s", index)
		}
		return err
	}
	_, err := fmt.Fprintln(env.Out, text)
	if err == nil && c.Name == "flags" {
		// The parser prints the list, so it cannot go stale.
		_, err = parse([]string{"serve", "--help"}, env.Out, io.Discard)
	}
	return err
}
