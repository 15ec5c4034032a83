package cli

import (
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/docs"
)

// withoutJSON lists the commands that print no data, or only a document in a fixed format.
var withoutJSON = []string{"dev", "serve", "help", "completion", "config schema", "admin manpage"}

func commandTree(t *testing.T) *kong.Node {
	t.Helper()
	parser, err := newParser(&commands{})
	noErrors(t, err)
	return parser.Model.Node
}

func flagNamed(command *kong.Node, name string) *kong.Flag {
	for _, flag := range command.Flags {
		if flag.Name == name {
			return flag
		}
	}
	return nil
}

func TestCommandsFollowConventions(t *testing.T) {
	t.Parallel()
	sentence := regexp.MustCompile(`^[A-Z].*\.$`)
	for _, command := range allCommands(commandTree(t)) {
		t.Run(command.Path(), func(t *testing.T) {
			if !sentence.MatchString(command.Help) {
				t.Errorf("the purpose is %q, want a sentence", command.Help)
			}
			if verbSynonyms[command.Name] != "" || slices.Contains(slices.Concat(slices.Collect(maps.Values(aliases))...), command.Name) {
				t.Error("want a singular noun, or the standard verb: list, create, show, update or delete")
			}
			if _, isPage := docs.Text(command.Path()); isPage {
				t.Error(`a documentation page has the same name, so "queues help" cannot show both`)
			}
			if len(command.Children) > 0 {
				checkNoun(t, command)
				return
			}
			checkFlags(t, command)
			checkExamples(t, command)
		})
	}
}

func checkNoun(t *testing.T, noun *kong.Node) {
	t.Helper()
	if !slices.Contains(subcommandNames(noun), "list") {
		return
	}
	if noun.DefaultCmd == nil || noun.DefaultCmd.Name != "list" {
		t.Error(`want "list" as the default subcommand`)
	}
	if noun.Name != "encryption" && !slices.Contains(aliases[noun.Name], noun.Name+"s") {
		t.Error("want the plural as an alias")
	}
}

func checkFlags(t *testing.T, command *kong.Node) {
	t.Helper()
	if flagNamed(command, "json") == nil && !slices.Contains(withoutJSON, command.Path()) {
		t.Error("no --json; embed Flags or jsonFlag")
	}
	if flagNamed(command, "yes") == nil && slices.Contains([]string{"delete", "purge", "redrive", "switch"}, command.Name) {
		t.Error("no --yes; embed confirmation")
	}
	for _, flag := range command.Flags {
		if flag.Help == "" && !flag.Hidden {
			t.Errorf("--%s has no help", flag.Name)
		}
		// Deriving the variable from the flag guarantees that no two flags share a variable.
		variable := "QUEUES_" + strings.ToUpper(strings.ReplaceAll(flag.Name, "-", "_"))
		if len(flag.Envs) > 0 && !slices.Equal(flag.Envs, []string{variable}) {
			t.Errorf("--%s has the variables %q, want %s", flag.Name, flag.Envs, variable)
		}
		switch flag.Name {
		case "admin", "listen", "strict":
			if !startsServer([]string{command.Path()}) {
				t.Errorf("--%s is reserved for the server", flag.Name)
			}
		case "yes":
			if !flag.IsBool() || flag.Short != 'y' {
				t.Error("want --yes to be a boolean with the short form -y")
			}
		case "confirm", "queues":
			t.Errorf("has --%s, want one of %q", flag.Name, flagSynonyms[flag.Name])
		}
	}
}

var (
	// exampleLine captures the arguments of an example, up to a pipe or redirection.
	exampleLine = regexp.MustCompile(`(?m)^\t.*?\bqueues ((?:'[^']*'|[^|<>)'\n])*)`)
	shellWord   = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|\S)+`)
)

// checkExamples requires an example of the command, and that all its examples can be parsed.
func checkExamples(t *testing.T, command *kong.Node) {
	t.Helper()
	_, text, _ := strings.Cut(strings.ReplaceAll(command.Detail, "\\\n", ""), "Examples:")
	if !strings.Contains(text, command.FullPath()) {
		t.Error("the help has no example")
	}
	for _, example := range exampleLine.FindAllStringSubmatch(text, -1) {
		args := shellWord.FindAllString(example[1], -1)
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], "'", "")
		}
		if _, err := parse(args, io.Discard, io.Discard); err != nil {
			t.Errorf("parse(%q) returned %v, want the help's example to be valid", example[1], err)
		}
	}
}

func TestAliasesWorkAtEveryLevel(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"ls":                      "list",
		"add jobs":                "create",
		"rm jobs":                 "delete",
		"topics":                  "topic list",
		"keys add worker":         "key create",
		"alarms channels rm team": "alarm channel delete",
		"admin encryption ls":     "admin encryption list",
		"queue create jobs --dlq dead --max-receives 1": "create",
		"topic view orders":                             "topic show",
		"inspect jobs":                                  "show",
		"restore - --data restored":                     "backup restore",
		"publish orders m":                              "topic publish",
	} {
		parsed, err := parse(strings.Fields(line), io.Discard, io.Discard)
		noErrors(t, err)
		removeAliases(parsed.Model.Node)
		if got := parsed.Selected().Path(); got != want {
			t.Errorf("%s runs %q, want %q", line, got, want)
		}
	}
}

func TestUsageErrors(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"sned jobs":                        `unknown command "sned"; did you mean "send"?`,
		"frobnicate":                       "unknown command \"frobnicate\".\nqueues: Run \"queues help\"",
		"silence late":                     `did you mean "alarm silence"?`,
		"function jobs":                    `did you mean "run"?`,
		"queues create jobs":               `did you mean "create"?`,
		"create alarm late":                `did you mean "alarm create"?`,
		"keys new worker":                  `unknown command "key new"; did you mean "key create"?`,
		"alarm silense late":               `did you mean "alarm silence"?`,
		"help alarm silense":               `did you mean "alarm silence"?`,
		"topics orders":                    `did you mean "topic show orders"?`,
		"backup":                           "needs a subcommand: create, verify, restore",
		"--log-level=debug serve":          "the command must come before its flags",
		"send jobs --file a.json":          "queues send QUEUE < FILE",
		"ls --regio x":                     `unknown flag --regio; did you mean "--region"?`,
		"alarms --admin x":                 `did you mean "--server"?`,
		"keys add":                         "missing argument <name>.\nqueues: usage: queues key create <name>",
		"create jobs --visibility-timeout": "--visibility-timeout needs a value",
		"consumer create jobs":             "missing flags: --url",
		"send jobs a --group 1 --group 2":  "--group takes one value",
		"serve --config a --config b":      "--config takes one value",
		"dev a.yaml --config b.yaml":       "either a project or --config",
		"redrive dead --first --yes":       "--first cannot be combined with --yes",
		"show jobs* --after 1h":            "name one queue",
		"send jobs body --from file":       "cannot be combined with a body",
		"run jobs --url x:1 --handler a.b": "exactly one of",
		"run jobs --url x:1 --filter {}":   "--filter applies only to functions",
		"run jobs --format sqsd -- true":   "--format requires --url",
		"consumer update jobs":             "no settings to change",
		"alarm update late":                "no settings to change",
		"key delete worker":                "pass --yes",
	} {
		wantExit(t, exitUsage, want, strings.Fields(line)...)
	}
}
