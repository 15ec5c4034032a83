package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/dev/project"
	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

type configConvertCommand struct {
	jsonFlag
	Path           string            `arg:"" help:"Project directory, CloudFormation or SAM template, serverless.yml or ElasticMQ configuration."`
	Parameter      map[string]string `mapsep:"none" placeholder:"NAME=VALUE" help:"Parameter for a template or serverless.yml. Can be repeated."`
	Account        string            `env:"QUEUES_ACCOUNT" placeholder:"DIGITS" help:"Account ID to use if the source does not specify one."`
	Region         string            `env:"QUEUES_REGION" placeholder:"NAME" help:"Region to use if the source does not specify one."`
	FailOnWarnings bool              `help:"Fail if anything had to be skipped or changed."`
	Trust          bool              `help:"Allow the source to read environment variables, hidden files and files outside its directory, whose values may then be printed."`
}

func (configConvertCommand) Help() string {
	return "The result is printed as YAML, and no server is changed. Anything that cannot be converted is reported on standard error." +
		examples("queues config convert template.yaml > queues.yaml")
}

func (c configConvertCommand) Run(env Env) error {
	r, _, err := readSource(terminal.New(env.Err, env.ErrWidth, env.Color), c.Path, project.Options{
		Account:    c.Account,
		Region:     c.Region,
		Parameters: c.Parameter,
		Scope:      scopeUnlessTrusted(project.Preview, c.Trust),
	})
	if r.Server != nil {
		r.Notes = append(r.Server.Notes, r.Notes...)
	}
	writeNotes(env.Err, r.Notes) // they are valid after an error too, and may explain it
	if err != nil {
		return err
	}

	switch {
	case len(r.File.Queues)+len(r.File.Topics)+len(r.File.Namespaces) == 0:
		return fmt.Errorf("%s: no queue found", c.Path)
	case c.FailOnWarnings && len(r.Notes) > 0:
		return errors.New("the conversion produced warnings, and --fail-on-warnings is set")
	}

	r.File.Account = cmp.Or(r.File.Account, c.Account)
	r.File.Region = cmp.Or(r.File.Region, c.Region)
	if err := writeConfigFile(env.Out, r.File, c.JSON); err != nil {
		return err
	}

	adviseOnFunctions(env.Err, r.File)
	return nil
}

// scopeUnlessTrusted returns which files and environment variables an imported project may read:
// [project.Trusted] if --trust is set, and otherwise scope.
func scopeUnlessTrusted(scope project.Scope, trust bool) project.Scope {
	if trust {
		return project.Trusted
	}
	return scope
}

// readSource imports a file in any supported format, or detects the project in a directory and prints
// which file it chose.
func readSource(stderr *terminal.Screen, path string, o project.Options) (project.Result, project.Detection, error) {
	found, err := project.Detect(path, o)
	if err != nil {
		return project.Result{}, found, err
	}
	if found.Chosen.Path != path {
		stderr.Say(terminal.Plain, "Reading %s", found.Chosen)
	}

	o.Directory = found.Directory
	r, err := project.Read(found.Chosen.Path, o)
	if r.Server != nil { // the caller prints the notes even after an error
		r.Notes = append(r.Notes, r.Server.Storage...)
	}
	if err != nil {
		return r, found, found.Explain(err)
	}

	if others := found.Unused(r); len(others) > 0 {
		stderr.Say(terminal.Plain, "Also found, but not read: %s", others)
	}
	return r, found, nil
}

func writeNotes(stderr io.Writer, notes []configfile.Problem) {
	for _, note := range notes {
		_, _ = fmt.Fprintln(stderr, terminal.Escape(fmt.Sprint(note))) // there is nowhere else to report
	}
}

// writeConfigFile prints a configuration file, and then returns an error if the file is invalid.
func writeConfigFile(stdout io.Writer, file *queuefile.File, asJSON bool) error {
	data, err := queuefile.Marshal(file)
	if err != nil {
		return err
	}
	if err := printConfig(terminal.New(stdout, terminal.Columns(stdout), noColor), string(data), asJSON); err != nil {
		return err
	}
	// Flags and AWS can supply invalid values. Report them now instead of when a server starts.
	_, err = queuefile.Parse("output", data)
	return err
}
