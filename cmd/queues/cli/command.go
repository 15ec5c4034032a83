package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/server"
	"queues/engine/auth/keyring"
	"queues/engine/store/sqlite"
)

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2
	exitUnseen = 3
)

// commands defines the command line.
type commands struct {
	Serve serveCommand `cmd:"" help:"Serve SQS, durably: data in ./data or in PostgreSQL, on disk before every answer."`
	Dev   devCommand   `cmd:"" help:"Serve SQS for development and tests: temporary data, no fsync, no 60-second rules."`
	Commands
	Export  exportCommand  `cmd:"" help:"Print the queues of a running server as a queues file, without secrets."`
	Schema  schemaCommand  `cmd:"" help:"Print the JSON Schema of the queues file, for editors."`
	Import  importCommand  `cmd:"" help:"Convert an ElasticMQ configuration, a CloudFormation or SAM template, or LocalStack init scripts to a queues file."`
	Backup  backupCommand  `cmd:"" help:"Copy the data of a running server: once, to a pipe, or by schedule."`
	Check   checkCommand   `cmd:"" help:"Look for damage in a copy, in the data folder of a server that is stopped, or in PostgreSQL."`
	Restore restoreCommand `cmd:"" help:"Make a data folder from a copy."`
	Migrate migrateCommand `cmd:"" help:"Create or upgrade the schema in PostgreSQL, and grant privileges to roles."`
	Move    moveCommand    `cmd:"" help:"Move the queues and messages of a data folder into PostgreSQL."`
	Renew   renewCommand   `cmd:"" help:"Mark a PostgreSQL database as restored to an earlier state."`
	Keys    keysCommand    `cmd:"" help:"Make, list, disable and remove access keys and tokens."`

	Encryption encryptionCommand `cmd:"" help:"Make, rotate, disable and list the keys that encrypt messages at rest."`

	Policy  policyCommand  `cmd:"" help:"Explain who may do what, and why."`
	Guide   guideCommand   `cmd:"" help:"List the built-in guides, or print one."`
	Bench   benchCommand   `cmd:"" help:"Put load on a server that speaks SQS and measure how fast it answers."`
	Version versionCommand `cmd:"" help:"Print the version."`

	Health     healthCommand     `cmd:"" help:"Exit with 0 if a server is ready, and with 1 if it is not."`
	Completion completionCommand `cmd:"" help:"Print the completion script for a shell."`
	Complete   completeCommand   `cmd:"" hidden:""`
	Manpage    manCommand        `cmd:"" help:"Print the man page. To read it: queues manpage | man -l -"`

	ShowVersion kong.VersionFlag `name:"version" help:"Print the version."`
}

type (
	serveCommand struct{ server.Config }
	devCommand   struct {
		server.Config
		BadDay server.BadDay `embed:""`
		Skip   bool          `name:"skip-time" env:"QUEUES_SKIP_TIME" help:"Skip the delay of a message while a receive waits for it, no other call is under way and no message is in flight."`
		From   string        `name:"snapshot" env:"QUEUES_SNAPSHOT" placeholder:"FILE" help:"Start with the queues and messages of a snapshot file. Its subscriptions are paused."`
	}
	versionCommand struct{}
)

// command is a parsed subcommand.
type command interface {
	// run writes results to stdout and progress to stderr. The caller prints the error.
	run(ctx context.Context, stdout, stderr io.Writer) error
}

// Execute runs the program until it finishes or ctx ends. It returns the exit code: 0
// for success, 1 for a failure or damaged data, 2 for an invalid command line or
// environment, and 3 if a check could not run.
func Execute(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var warnings bytes.Buffer
	c, err := parse(args, stdout, &warnings)
	if _, serves := c.(serveCommand); serves || err != nil {
		// A blocked log must not hang the server, even on a startup error, and a closed one
		// must not kill it.
		signal.Ignore(syscall.SIGPIPE)
		log, flush := server.BufferLog(stderr)
		defer flush()
		stderr = log
	}
	_, _ = warnings.WriteTo(stderr) // nowhere to report an error
	switch {
	case err != nil:
		complain(stderr, err)
		return exitUsage
	case c == nil:
		return exitOK
	}
	if err := c.run(ctx, stdout, stderr); err != nil {
		complain(stderr, err)
		if e, ok := errors.AsType[*exitError](err); ok {
			return e.code
		}
		return exitFailed
	}
	return exitOK
}

func (c serveCommand) run(ctx context.Context, stdout, stderr io.Writer) error {
	c.Output, c.Stdout = stderr, stdout
	if c.DryRun {
		return server.DryRun(ctx, c.Config, stdout)
	}
	return server.Serve(ctx, c.Config)
}

func (versionCommand) run(_ context.Context, stdout, _ io.Writer) error {
	_, err := fmt.Fprintln(stdout, versionLine())
	return err
}

// complain prints each line of err with the program's name.
func complain(w io.Writer, err error) {
	for line := range strings.Lines(err.Error()) {
		// There is nowhere to report a write error.
		_, _ = fmt.Fprintf(w, "queues: %s\n", strings.TrimSuffix(line, "\n"))
	}
}

// parse reads the command line and the environment. It returns a nil command if it
// printed help. Both serve and dev yield a serveCommand.
func parse(args []string, stdout, stderr io.Writer) (command, error) {
	var c commands
	helped := false
	parser, err := kong.New(&c,
		kong.Name("queues"),
		kong.Description("A message-queue server that speaks Amazon SQS. Every flag of the server can be set in the environment too: --log-level is QUEUES_LOG_LEVEL."),
		kong.Writers(stdout, stderr),
		durationsWithDays(),
		kong.Exit(func(int) { helped = true }),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true}),
		kong.Vars{
			"version": versionLine(), "max_memory": server.DefaultMaxMemory().String(), "max_connections": strconv.Itoa(server.DefaultMaxConnections()),
		},
	)
	if err != nil {
		return nil, err
	}
	names := append(append(variables(parser), tokenVariable), keyring.Variables()...)
	warnOfUnknown(names, stderr)
	if err := dropEmpty(names); err != nil {
		return nil, err
	}
	keyed := keyInEnvironment()
	c.Serve.KeyInEnvironment, c.Dev.KeyInEnvironment = keyed, keyed // the parser validates
	parsed, err := parser.Parse(joinNegative(args))
	switch {
	case helped:
		return nil, nil
	case err != nil:
		return nil, cmp.Or(refusePasswords(args), withUsage(err)) // the parser quotes arguments
	}
	if chosen, ok := parsed.Selected().Target.Addr().Interface().(Command); ok {
		return remoteCommand{chosen}, nil
	}
	if err := refusePasswords(args); err != nil {
		return nil, err
	}
	name, _, _ := strings.Cut(parsed.Command(), " ") // its arguments follow
	switch name {
	case "backup":
		return c.Backup, c.Backup.validate()
	case "check":
		return c.Check, c.Check.validate()
	case "restore":
		return c.Restore, c.Restore.validate()
	case "import":
		return c.Import, nil
	case "migrate":
		return c.Migrate, c.Migrate.Database.Check("--store")
	case "move":
		return c.Move, c.Move.validate()
	case "renew":
		return c.Renew, c.Renew.Database.Check("--store")
	case "keys":
		chosen, _ := parsed.Selected().Target.Interface().(command)
		return chosen, c.Keys.validate(chosen)
	case "encryption":
		chosen, _ := parsed.Selected().Target.Interface().(command)
		return chosen, c.Encryption.New.key().Validate()
	case "export":
		return c.Export, nil
	case "schema":
		return c.Schema, nil
	case "health":
		return c.Health, nil
	case "completion":
		return c.Completion, nil
	case "complete":
		return completeCommand{c.Complete.Words, parser.Model.Node}, nil
	case "manpage":
		return manCommand{parser.Model.Node}, nil
	case "policy":
		return c.Policy.Explain, nil
	case "guide":
		return c.Guide, c.Guide.validate()
	case "bench":
		return c.Bench, c.Bench.validate()
	case "version":
		return c.Version, nil
	case "dev":
		c.Serve.Config = c.Dev.Config
		c.Serve.Dev, c.Serve.TestBench = true, true
		c.Serve.BadDay = c.Dev.BadDay
		c.Serve.SkipTime, c.Serve.Snapshot = c.Dev.Skip, c.Dev.From
	}
	return c.Serve, errors.Join(c.Serve.RejectZeros(), c.Serve.Validate())
}

// negative matches a number below zero.
var negative = regexp.MustCompile(`^-[0-9]`)

// joinNegative rewrites "--flag -1" as "--flag=-1", so that the error reports a bad
// value instead of an unknown flag.
func joinNegative(args []string) []string {
	joined := make([]string, 0, len(args))
	for i, arg := range args {
		if arg == "--" {
			return append(joined, args[i:]...)
		}
		if last := len(joined) - 1; i > 0 && negative.MatchString(arg) && strings.HasPrefix(args[i-1], "--") && !strings.Contains(args[i-1], "=") {
			joined[last] += "=" + arg
			continue
		}
		joined = append(joined, arg)
	}
	return joined
}

// withUsage adds a usage hint to err if the command is missing.
func withUsage(err error) error {
	var wrong *kong.ParseError
	if errors.As(err, &wrong) && wrong.Context != nil && wrong.Context.Selected() == nil {
		return fmt.Errorf("%w: write \"queues serve\" or \"queues dev\" and then the flags", err)
	}
	return err
}

// versionLine identifies the build, for bug reports.
func versionLine() string {
	return fmt.Sprintf("queues %s, schema %d, %s %s/%s", server.Version(), sqlite.SchemaVersion(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

// refusePasswords refuses a command line with a database's password in it.
func refusePasswords(args []string) error {
	return require(!slices.ContainsFunc(args, server.HasPassword),
		"every user of this machine can read a password on the command line: put it into ~/.pgpass or the file that PGPASSFILE names, "+
			"or into PGPASSWORD, or put the whole URL into QUEUES_STORE")
}

// off is the value of --admin that disables the admin port.
const off = "off"

// commandLog returns the logger for commands other than the server.
func commandLog(to io.Writer) *slog.Logger { return slog.New(slog.NewTextHandler(to, nil)) }

// require returns the formatted error unless ok.
func require(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}

// StopSignals returns the signals that stop the program when run with args. SIGHUP
// normally means a closed terminal, but a server without one reloads its files instead.
func StopSignals(args []string) []os.Signal {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	serves := len(args) > 0 && slices.Contains([]string{"serve", "dev"}, args[0])
	if signal.Ignored(syscall.SIGHUP) || serves && server.ReloadsOnSIGHUP() {
		return signals
	}
	return append(signals, syscall.SIGHUP)
}
