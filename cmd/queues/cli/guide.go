package cli

import (
	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/docs"
)

type guideCommand struct {
	Name string `arg:"" optional:"" help:"The guide to print, alerts.yml or dashboard.json. Leave it out to list them."`
}

// Help appears below the usage.
func (guideCommand) Help() string {
	return "On a terminal a guide is laid out to fit. In a pipe or file it is Markdown.\n\nExample: queues guide alerts.yml > alerts.yml"
}

func (c guideCommand) Run(env Env) error {
	out := terminal.New(env.Out, env.OutWidth, env.Color)
	file, isFile := docs.Attachment(c.Name)
	text, isGuide := docs.Text(c.Name)
	switch {
	case isFile:
		out.Write(file)
	case isGuide:
		out.Markdown(text + "\n")
	case c.Name != "":
		return usage("there is no guide %q: \"queues guide\" lists them", c.Name)
	default:
		index, err := docs.Index()
		if err != nil {
			return err
		}
		out.Write("To read a guide: queues guide NAME\n\n" + index)
	}
	return out.Err()
}
