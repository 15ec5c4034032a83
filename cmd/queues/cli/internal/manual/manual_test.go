package manual_test

import (
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/cli/internal/manual"
)

func model() *kong.Node {
	var c struct {
		Keys struct {
			File string `help:".fifo \\ ends"`
			Size string `default:"${size}" env:"SIZE" help:"Size (${default})."`
			List struct {
				Order string `short:"o" enum:",name,age" default:""`
				All   bool
			} `cmd:""`
		} `cmd:""`
		Secret struct{} `cmd:"" hidden:""`
	}
	return kong.Must(&c, kong.Name("queues"), kong.Vars{"size": "7GiB"}).Model.Node
}

func TestComplete(t *testing.T) {
	for line, want := range map[string]string{
		"":                      "keys",
		"keys --file ":          "",
		"keys --file list ":     "list",
		"keys list --all --f":   `--file .fifo \ ends`,
		"keys list -o ":         "name age",
		"keys list --order=n":   "--order=name",
		"keys list --order =":   "name age",
		"keys list --order = a": "age",
		"keys list --unknown=":  "",
		"keys list -- --":       "",
	} {
		got := strings.Fields(strings.Join(manual.Complete(model(), strings.Split(line, " ")), " "))
		if strings.Join(got, " ") != want {
			t.Errorf("Complete(%q) = %q, want %q", line, got, want)
		}
	}
}

func TestPage(t *testing.T) {
	page := manual.Page(model(), "v1")
	for text, want := range map[string]bool{
		".SS queues keys list":              true,
		`\&.fifo \e ends`:                   true,
		"Size (automatic). Variable: SIZE.": true,
		"secret":                            false,
	} {
		if strings.Contains(page, text) != want {
			t.Errorf("Page() contains %q: %t, want %t:\n%s", text, !want, want, page)
		}
	}
}
