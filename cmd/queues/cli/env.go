package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"runtime"
	"slices"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/gateway/admin/apitypes"
)

// shells has, for each shell, the format of a variable and the line that applies the output.
var shells = map[string]struct {
	format string
	apply  string
}{
	"sh":         {"export %s='%s'\n", `eval "$(queues env)"`},
	"fish":       {"set -gx %s '%s'\n", "queues env --shell fish | source"},
	"powershell": {"$env:%s = '%s'\n", "queues env --shell powershell | Invoke-Expression"},
}

// envCommand is "queues env".
type envCommand struct {
	Flags
	Shell string `enum:",sh,fish,powershell" default:"" placeholder:"NAME" help:"Shell syntax: sh (also for bash and zsh), fish or powershell (default: sh, or powershell on Windows)."`
}

func (*envCommand) Help() string {
	return "The variables set the endpoint and the region, and dummy credentials if the server has no access keys. Secrets are never printed.\n\n" +
		"Version 1 of the AWS CLI ignores the endpoint variables for SQS and calls AWS, so pass --endpoint-url to it.\n\n" +
		"Do not deploy from that shell, because Terraform or Pulumi would replace your real queues in its state." +
		examples(`eval "$(queues env)"`, "queues env --shell fish | source", "queues env --shell powershell | Invoke-Expression")
}

func (c *envCommand) Run(ctx context.Context, s *session) error {
	at, err := s.Server(ctx)
	if err != nil {
		return err
	}

	values, err := awsVariables(&at)
	if err != nil {
		return err
	}

	if at.Keys {
		s.errOut.Say(terminal.Warn, "The server requires an access key. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and unset AWS_SESSION_TOKEN.")
	}

	if c.JSON { // not s.json: a shell reads from a pipe
		s.out.JSON(values)
		return nil
	}

	shell := shells[cmp.Or(c.Shell, defaultShell())]
	for _, name := range slices.Sorted(maps.Keys(values)) {
		s.out.Write(fmt.Sprintf(shell.format, name, values[name]))
	}
	if s.out.Columns() > 0 {
		s.out.Say(terminal.Dim, "# To set them, run: %s", shell.apply)
	}
	return nil
}

func defaultShell() string {
	if runtime.GOOS == "windows" && os.Getenv("SHELL") == "" { // Git Bash sets SHELL
		return "powershell"
	}
	return "sh"
}

// quotable matches what is safe between single quotes in every shell.
var quotable = regexp.MustCompile(`^[\w:./\[\]%-]+$`)

// awsVariables returns the environment variables that point AWS clients at a server. It rejects values
// that could break out of single quotes, because a shell evaluates them.
func awsVariables(at *apitypes.Server) (map[string]string, error) {
	values := variableSet{
		defaultEndpointVariable: at.Endpoint,
		sqsEndpointVariable:     at.Endpoint, // earlier values of these two would override the default
		snsEndpointVariable:     at.Endpoint,
		ignoreEndpointsVariable: "false",
		"AWS_REGION":            at.Region,
		"AWS_DEFAULT_REGION":    at.Region,
	}
	if !at.Keys {
		values.add(dummyCredentials(at.Account))
	}

	for name, value := range values {
		if !quotable.MatchString(value) {
			return nil, fmt.Errorf("the server's value for %s is not safe for a shell: %q", name, value)
		}
	}
	return values, nil
}
