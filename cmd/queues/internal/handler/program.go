package handler

import (
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"queues/cmd/queues/internal/procgroup"
)

//go:embed runtimes
var runtimes embed.FS

// tempPrefix begins the name of each process's temporary directory.
const tempPrefix = "queues-runtime-"

// Program is the code of a function. It has either a Handler or a Command.
type Program struct {
	// Handler is FILE.EXPORT, as on Lambda: index.handler, src/app.handler or shop.orders.handler.
	Handler string
	// Runtime is node, esbuild or python. If it is empty, the extension of the handler's file decides.
	Runtime string
	// Command is the command line of an executable that includes its own Lambda runtime.
	Command []string
	// Dir is the absolute path of the working directory, where Handler and Command are looked up.
	Dir string
}

// LoadError is a startup failure that retrying cannot fix. Its text tells the user what to change.
type LoadError struct{ Text string }

func (e *LoadError) Error() string { return e.Text }

func loadError(format string, args ...any) error {
	return &LoadError{Text: fmt.Sprintf(format, args...)}
}

// String names the program without its arguments, which may hold secrets.
func (p Program) String() string {
	if p.Handler != "" {
		return p.Handler
	}
	return filepath.Base(p.Command[0])
}

// Check returns an error if the program's directory, file or interpreter is missing. It does not start the
// program.
func (p Program) Check() error {
	_, err := p.commandLine("")
	return err
}

// IsQueueModule reports whether the handler is a Node module's queue(batch, env, ctx).
func (p Program) IsQueueModule() bool {
	entry, err := p.findEntry()
	return err == nil && strings.HasSuffix("."+entry.export, ".queue") && filepath.Ext(entry.file) != ".py"
}

// Process is a running program.
type Process struct {
	*procgroup.Process
	// temp is the directory with the copy of the runtime. It is empty for a Command.
	temp string
}

// Start starts the program with an environment of NAME=VALUE. The caller must call
// [Process.Wait]. A later try may succeed, unless the error is a [*LoadError].
func (p Program) Start(env []string, output io.Writer) (*Process, error) {
	process := &Process{}
	if err := process.start(p, env, output); err != nil {
		return nil, errors.Join(err, os.RemoveAll(process.temp))
	}
	return process, nil
}

func (proc *Process) start(p Program, env []string, output io.Writer) (err error) {
	if p.Handler != "" {
		env = slices.Concat(env, []string{"_HANDLER=" + p.Handler})
		if proc.temp, err = os.MkdirTemp("", tempPrefix); err != nil {
			return err
		}
		if err := os.CopyFS(proc.temp, runtimes); err != nil {
			return err
		}
	}

	args, err := p.commandLine(filepath.Join(proc.temp, "runtimes"))
	if err != nil {
		return err
	}
	proc.Process, err = procgroup.Start(p.Dir, args, env, output)
	return err
}

// Wait waits for the process to exit and removes its temporary directory. It always returns an error: a
// [*LoadError] if the runtime could not load the handler, and otherwise the exit status.
func (proc *Process) Wait() error {
	exitErr := errors.New(proc.Exit())
	if proc.temp == "" {
		return exitErr
	}
	if reason, err := os.ReadFile(filepath.Join(proc.temp, "runtimes", "load-error")); err == nil {
		exitErr = &LoadError{Text: strings.TrimSpace(string(reason))}
	}
	return errors.Join(exitErr, os.RemoveAll(proc.temp))
}

// commandLine returns the executable and arguments that start the program, given the directory that
// contains the runtimes.
func (p Program) commandLine(runtimesDir string) ([]string, error) {
	if info, err := os.Stat(p.Dir); err != nil || !info.IsDir() {
		return nil, loadError("cannot find the directory %s: correct the function's directory or its CodeUri", p.Dir)
	}
	if p.Handler == "" {
		return p.resolveCommand()
	}

	entry, err := p.findEntry()
	if err != nil {
		return nil, err
	}

	if filepath.Ext(entry.file) == ".py" {
		python, err := findPython(p.Dir)
		if err != nil {
			return nil, err
		}
		// -B keeps Python from creating __pycache__ in the user's directory.
		return []string{python, "-B", "-u", filepath.Join(runtimesDir, "python", "main.py"), entry.file, entry.export}, nil
	}

	node, err := exec.LookPath("node")
	if err != nil {
		return nil, loadError("%s needs node, which is not in PATH: install Node.js 20 or newer", p.Handler)
	}

	args := []string{node, "--enable-source-maps", filepath.Join(runtimesDir, "node", "main.mjs"), entry.file, entry.export}
	if p.Runtime == "esbuild" || slices.Contains(typeScript, filepath.Ext(entry.file)) {
		args = append(args, "bundle")
	}
	return args, nil
}

// resolveCommand returns Command with the path of its executable resolved.
func (p Program) resolveCommand() ([]string, error) {
	path, err := exec.LookPath(p.resolvePath(p.Command[0]))
	switch {
	case errors.Is(err, exec.ErrNotFound) && strings.Contains(p.Command[0], "."):
		return nil, loadError("%s was not found in PATH: to run a handler, write --handler FILE.EXPORT, such as --handler index.handler", p.Command[0])
	case errors.Is(err, exec.ErrNotFound):
		return nil, loadError("the function cannot be started: %v", err)
	case err != nil: // a build may be replacing the file
		return nil, fmt.Errorf("the function cannot be started: %w", err)
	}
	return append([]string{path}, p.Command[1:]...), nil
}

// resolvePath resolves a relative path against the program's directory. A bare name is unchanged, so that it
// is looked up in PATH.
func (p Program) resolvePath(name string) string {
	if filepath.IsAbs(name) || filepath.Base(name) == name {
		return name
	}
	return filepath.Join(p.Dir, name)
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode()&fs.ModeType == 0
}
