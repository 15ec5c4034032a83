package cli

import (
	"regexp"
	"strings"
	"testing"
)

func TestFirstScreen(t *testing.T) {
	t.Parallel()
	code, screen, said := execute(t)
	if code != exitOK || said != "" {
		t.Fatalf("exit %d and %q, want a success", code, said)
	}
	for _, arg := range []string{"help", "--help", "-h"} {
		if _, got, _ := execute(t, arg); got != screen {
			t.Errorf("%s prints another screen:\n%s", arg, got)
		}
	}
	lines := strings.Split(strings.TrimSuffix(screen, "\n"), "\n")
	if len(lines) > 30 || regexp.MustCompile(`.{80}`).MatchString(screen) {
		t.Errorf("want at most 30 rows of under 80 columns:\n%s", screen)
	}
	if !strings.HasPrefix(lines[2], "  queues dev ") || !strings.Contains(lines[2], "console") {
		t.Errorf("the first step is %q, want the server and its console", lines[2])
	}
	all, err := newParser(&commands{})
	noErrors(t, err)
	for _, command := range all.Model.Children {
		listed := regexp.MustCompile(`(?m)^` + command.Tag.Group + ` .*\b` + command.Name + `\b`).MatchString(screen)
		if !command.Hidden && (command.Tag.Group == "" || !listed) {
			t.Errorf("%s is not in a group of\n%s", command.Name, screen)
		}
	}
}

func TestHelpOfCommands(t *testing.T) {
	t.Parallel()
	wantExit(t, exitOK, "Usage: queues receive <name>", "help", "receive")
	wantExit(t, exitOK, "Usage: queues keys new <name>", "help", "keys", "new")
	wantExit(t, exitOK, "postgres migrate", "help", "--all")
	wantExit(t, exitOK, "\nStorage\n", "help", "serve")
	wantExit(t, exitUsage, `did you mean "receive"?`, "help", "receiv")
}

func TestServerFlagsHaveGroups(t *testing.T) {
	t.Parallel()
	parser, err := newParser(&commands{}, onlyCommandOf([]string{"serve"}))
	noErrors(t, err)
	for _, flag := range parser.Model.Children[0].Flags {
		if flag.Group == nil && flag.Name != "dry-run" {
			t.Errorf("--%s has no group", flag.Name)
		}
	}
}

func TestCommandsOfTheFirstReleaseKeepTheirNames(t *testing.T) {
	t.Parallel()
	for command := range strings.FieldsSeq("serve dev backup check restore keys policy bench version") {
		wantExit(t, exitOK, "Usage: queues "+command, command, "--help")
	}
}

// The first line names the mistake, and the last says where to read on.
func TestMistakesInTheCommandLine(t *testing.T) {
	t.Parallel()
	const overview = `"queues help" lists the commands`
	for line, want := range map[string]struct{ first, last string }{
		"sendd jobs":              {`unknown command sendd, did you mean "send"?`, overview},
		"list":                    {`unknown command list, did you mean "ls"?`, overview},
		"migrate":                 {`unknown command migrate, did you mean "postgres migrate"?`, overview},
		"frobnicate":              {"unknown command frobnicate", overview},
		"--log-level=debug serve": {"write the command first, and then its flags", overview},
		"serve --frobnicate":      {"unknown flag --frobnicate", `"queues help serve" says more`},
		"ls --regio x":            {`unknown flag --regio, did you mean "--region"?`, `"queues help ls" says more`},
		"create":                  {"missing argument <name>", `"queues help create" says more`},
		"keys new":                {"missing argument <name>", `"queues help keys new" says more`},
		"listen jobs":             {"missing flags: --to=URL", `"queues help listen" says more`},
		"postgres":                {`expected one of "migrate", "move", "renew"`, `"queues help postgres" says more`},
	} {
		code, _, said := execute(t, strings.Fields(line)...)
		if code != exitUsage || !strings.HasPrefix(said, "queues: "+want.first+"\n") || !strings.HasSuffix(said, want.last+"\n") {
			t.Errorf("%s: exit %d and\n%swant %d and %q", line, code, said, exitUsage, want)
		}
	}
}
