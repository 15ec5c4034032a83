package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/dev"
	"queues/cmd/queues/internal/handler"
	"queues/cmd/queues/server"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/gateway/admin/relay"
)

// devGrace is the default of --grace in "queues run".
const devGrace = 2 * time.Second

// runFunctionsFlags have no environment variables: only the command line may make the server run programs.
type runFunctionsFlags struct {
	RunFunctions bool `help:"Run the project's functions. This executes the project's code, and implies --trust."`
	Watch        bool `help:"With --run-functions, restart a function when its source files change."`
}

func (f runFunctionsFlags) check(c server.Config) error {
	if !f.RunFunctions {
		return require(!f.Watch, "--watch requires --run-functions; the configuration file is always watched")
	}
	if c.ConfigFile == "" {
		return errors.New("--run-functions requires a project or --config that defines the functions")
	}
	return require(c.Admin != off, "--run-functions requires the admin port; remove --admin off")
}

// runner returns the hook that runs the project's functions alongside the server, or nil without
// --run-functions.
func (f runFunctionsFlags) runner(c server.Config, env Env) dev.FunctionRunner {
	if !f.RunFunctions {
		return nil
	}

	if c.AuditLog == "-" { // standard output is reserved for the audit log
		env.Out = env.Err
		env.OutWidth = env.ErrWidth
	}

	return func(ctx context.Context, s *server.Server, files <-chan *queuefile.File) {
		d := &devFunctions{
			admin:     server.Reachable(s.AdminAddr(), "127.0.0.1"),
			endpoint:  s.LocalURL(),
			directory: filepath.Dir(s.ConfigPath()),
			watch:     f.Watch,
			env:       env,
			output:    terminal.NewShared(env.Out),
			running:   map[string]*runningFunction{},
		}
		for {
			select {
			case file := <-files:
				d.apply(ctx, declaredFunctions(file, s.Home()))
			case <-ctx.Done():
				d.apply(ctx, nil)
				return
			}
		}
	}
}

// devFunctions runs the functions of the configuration file. Each is a worker on the server's own
// admin port, as it is in "queues run".
type devFunctions struct {
	admin    string
	endpoint string
	// directory contains the configuration file.
	directory string
	watch     bool
	env       Env
	output    *terminal.Shared
	running   map[string]*runningFunction
}

type declaredFunction struct {
	queuefile.Function
	queue engine.QueueName
}

type runningFunction struct {
	declared declaredFunction
	stop     context.CancelFunc
	// directory is the function's working directory when it started, or nil if that did not exist.
	directory fs.FileInfo
	// done is closed when the function has stopped or failed.
	done chan struct{}
}

func declaredFunctions(file *queuefile.File, home engine.Namespace) map[string]declaredFunction {
	all := map[string]declaredFunction{}
	for _, e := range file.FunctionEntries(home) {
		all[e.Name] = declaredFunction{Function: e.Function, queue: e.Queue}
	}
	return all
}

// apply stops the functions that were changed or removed, and starts the declared functions that are not
// running.
func (d *devFunctions) apply(ctx context.Context, declared map[string]declaredFunction) {
	var stopping []*runningFunction
	for name, f := range d.running {
		// A clean build, such as "cdk synth" after deleting cdk.out, leaves the process in a deleted directory.
		isReplaced := !os.SameFile(f.directory, d.statDirectory(f.declared))
		if f.hasEnded() || isReplaced || !reflect.DeepEqual(f.declared, declared[name]) {
			f.stop()
			stopping = append(stopping, f)
			delete(d.running, name)
		}
	}

	for _, f := range stopping {
		<-f.done
	}

	names := slices.Sorted(maps.Keys(declared))
	labels := d.output.Align(names)
	for _, name := range names {
		if d.running[name] == nil {
			d.running[name] = d.start(ctx, name, labels[name], declared[name])
		}
	}
}

// statDirectory returns the file information of a Lambda function's directory, or nil on any error. A
// missing directory is reported later, when the function starts.
func (d *devFunctions) statDirectory(declared declaredFunction) fs.FileInfo {
	program, err := d.program(declared.Program)
	if err != nil {
		return nil
	}
	// A directory that cannot be examined counts as missing, and info is then nil.
	info, _ := os.Stat(program.Dir)
	return info
}

func (f *runningFunction) hasEnded() bool {
	select {
	case <-f.done:
		return true
	default:
		return false
	}
}

func (d *devFunctions) start(ctx context.Context, name, label string, declared declaredFunction) *runningFunction {
	ctx, stop := context.WithCancel(ctx)
	f := &runningFunction{
		declared:  declared,
		stop:      stop,
		directory: d.statDirectory(declared),
		done:      make(chan struct{}),
	}

	env := d.env
	env.Out = d.output.Labelled(label)
	env.Err = env.Out
	env.OutWidth = d.output.Remaining(env.OutWidth)
	env.ErrWidth = env.OutWidth
	if label != name {
		_, _ = fmt.Fprintln(env.Out, "Function", name) // like the function's own output
	}

	flags := &Flags{
		serverFlag: serverFlag{Server: d.admin},
		Region:     declared.queue.Region,
		Account:    declared.queue.Account,
		Table:      true,
	}
	go func() {
		defer close(f.done)
		err := withSession(ctx, flags, env, func(s *session) error { return d.run(ctx, s, name, declared) })
		if unlessStopped(ctx, err) != nil {
			printError(env.Err, err, nil)
			printLines(env.Err, "The function has stopped. Its messages remain in the queue.")
		}
	}()
	return f
}

func (d *devFunctions) run(ctx context.Context, s *session, name string, declared declaredFunction) error {
	log := &deliveryLog{s: s}
	if !declared.CanRun() {
		log.say(terminal.Warn, "The function has no handler or command. Add one to the file, or run: queues run %s -- COMMAND", name)
		<-ctx.Done()
		return nil
	}

	program, err := d.program(declared.Program)
	if err != nil {
		return err
	}

	w, err := s.startWorker(ctx, log, &workerFlags{Grace: devGrace}, relay.Join{
		Name:           name,
		Format:         relay.Function,
		Target:         program.String(),
		MaxConcurrency: 1,
	})
	if err != nil {
		return err
	}

	w.joined.Endpoint = d.endpoint // a public URL may name any host
	variables, err := functionVariables(ctx, w, &declared.Program)
	if err != nil {
		w.leave(ctx)
		return err
	}

	w.printIntro(ctx, "running "+program.String())
	f := &function{program: program, variables: variables, watch: d.watch, worker: w}
	return f.run(ctx)
}

// program converts a Lambda function's handler or command from the configuration file to a runnable
// program. It resolves a relative directory against the file's directory.
func (d *devFunctions) program(declared queuefile.Program) (handler.Program, error) {
	directory := filepath.FromSlash(declared.Directory)
	if !filepath.IsAbs(directory) {
		directory = filepath.Join(d.directory, directory)
	}

	directory, err := filepath.Abs(directory)
	if err != nil {
		return handler.Program{}, err
	}
	return handler.Program{
		Handler: declared.Handler,
		Runtime: declared.Runtime,
		Command: declared.Command,
		Dir:     directory,
	}, nil
}
