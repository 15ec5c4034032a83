package cli

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"queues/cmd/queues/internal/awsenv"
	"queues/gateway/admin/apitypes"
)

// shellSyntax is how "queues env" writes for one shell.
type shellSyntax struct {
	// set formats a name and a value.
	set string
	// unset formats a name. It is empty for fish, which cannot unset a universal variable for only one shell.
	unset string
	// escaper escapes a value between single quotes. A value may be a path in the user's home directory.
	escaper *strings.Replacer
	// fail makes the shell report that the script has failed.
	fail string
	// apply is the command line that runs the script.
	apply string
}

var shells = map[string]shellSyntax{
	"sh": {
		set:     "export %s='%s'\n",
		unset:   "unset %s\n",
		escaper: strings.NewReplacer(`'`, `'\''`),
		fail:    "false\n",
		apply:   `eval "$(queues env)"`,
	},
	"fish": {
		set:     "set -gx %s '%s'\n",
		escaper: strings.NewReplacer(`\`, `\\`, `'`, `\'`),
		fail:    "false\n",
		apply:   "queues env --shell fish | source",
	},
	"powershell": {
		set:     "$env:%s = '%s'\n",
		unset:   "$env:%s = $null\n",
		escaper: strings.NewReplacer(`'`, `''`, "‘", "‘‘", "’", "’’"),
		fail:    "throw 'queues env failed'\n",
		apply:   "queues env --shell powershell | Invoke-Expression",
	},
}

// shellNamed returns the syntax of a shell, or of the system's usual shell if the name is empty or unknown.
func shellNamed(name string) shellSyntax {
	if shell, ok := shells[name]; ok {
		return shell
	}
	if runtime.GOOS == "windows" && os.Getenv("SHELL") == "" { // Git Bash sets SHELL
		return shells["powershell"]
	}
	return shells["sh"]
}

// shellVariableName matches the names that a shell can set. The environment may have others.
var shellVariableName = regexp.MustCompile(`^[A-Za-z]\w*$`)

// script returns the commands that point a shell's AWS clients at server, whose values must be [quotable].
func (s shellSyntax) script(server apitypes.Environment) string {
	changes := s.changes(server)

	var script strings.Builder
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if !shellVariableName.MatchString(name) {
			continue
		}

		if changes[name] == "" && s.unset != "" {
			fmt.Fprintf(&script, s.unset, name)
		} else {
			fmt.Fprintf(&script, s.set, name, s.escaper.Replace(changes[name]))
		}
	}
	return script.String()
}

// changes returns the variables for the script.
func (s shellSyntax) changes(server apitypes.Environment) awsenv.Variables {
	if s.unset == "" {
		return awsenv.Overlay(awsenv.Current(), server)
	}

	// This process does not see the shell's variables if it runs through "docker exec" or ssh.
	changes := awsenv.Changes(awsenv.Current(), server)
	for _, name := range awsenv.ProfileVariables {
		changes[name] = ""
	}
	return changes
}
