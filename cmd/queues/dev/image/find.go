package image

import (
	"bufio"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"queues/gateway/awsapi"
)

// hook is an init script.
type hook struct {
	path string
	// shell runs a shell script. If it is empty, the script's "#!" line decides.
	shell string
	// err is why the hook cannot run, or nil.
	err   error
	state string
}

// hookDirectory is a directory in which LocalStack or Floci looks for the hooks of one stage.
type hookDirectory struct {
	path      string
	shell     string
	recursive bool
	// overridable is true if a script in an earlier directory replaces a script of the same name.
	overridable bool
}

// directoriesOf returns the directories of a stage, in order of precedence.
//
// https://docs.localstack.cloud/aws/capabilities/config/initialization-hooks/
// https://github.com/floci-io/floci/blob/main/docs/configuration/initialization-hooks.md
func directoriesOf(stage string) []hookDirectory {
	name := "/" + strings.ToLower(stage) + ".d"
	floci := cmp.Or(os.Getenv("FLOCI_INIT_HOOKS_DIR"), "/etc/floci/init")
	flociShell := cmp.Or(os.Getenv("FLOCI_INIT_HOOKS_SHELL_EXECUTABLE"), "bash")
	directories := []hookDirectory{{path: floci + name, shell: flociShell}}
	if stage == awsapi.StageShutdown {
		directories = append(directories, hookDirectory{path: floci + "/stop.d", shell: flociShell})
	}

	directories = append(directories, hookDirectory{path: "/etc/localstack/init" + name, recursive: true, overridable: true})
	if stage == awsapi.StageReady {
		// Before version 2, LocalStack ran these scripts with bash regardless of their "#!" line.
		path := cmp.Or(os.Getenv("INIT_SCRIPTS_PATH"), os.Getenv("LOCALSTACK_INIT_SCRIPTS_PATH"), "/docker-entrypoint-initaws.d")
		directories = append(directories, hookDirectory{path: path, shell: "bash"})
	}
	return directories
}

// FirstHook returns the path of the first mounted init hook, or "" if there is none. root is as in
// [HookOptions].
func FirstHook(root string) string {
	for _, stage := range awsapi.Stages {
		if hooks := findHooks(root, stage); len(hooks) > 0 {
			return hooks[0].path
		}
	}
	return ""
}

// findHooks returns the hooks of a stage in the order in which they run.
func findHooks(root, stage string) []*hook {
	var top, nested []*hook
	for _, directory := range directoriesOf(stage) {
		path := filepath.Join(root, directory.path)
		for _, h := range directory.list(path) {
			if filepath.Dir(h.path) != path {
				nested = append(nested, h)
			} else if !directory.isDuplicate(h, top) {
				top = append(top, h)
			}
		}
	}

	slices.SortStableFunc(top, func(a, b *hook) int { return strings.Compare(filepath.Base(a.path), filepath.Base(b.path)) })
	return append(top, nested...)
}

// isDuplicate reports whether one of the earlier hooks overrides h or is the same file. Projects
// mount a script twice to support several versions of LocalStack.
func (d hookDirectory) isDuplicate(h *hook, earlier []*hook) bool {
	return slices.ContainsFunc(earlier, func(other *hook) bool {
		if filepath.Base(other.path) != filepath.Base(h.path) {
			return false
		}
		a, _ := os.Stat(h.path) // SameFile is false for a missing file
		b, _ := os.Stat(other.path)
		return d.overridable || os.SameFile(a, b)
	})
}

var errEmptyMount = errors.New("it is an empty directory, which Docker creates if the source of a mount does not exist: check the path on the host")

// list returns the scripts in path, followed by the scripts in its subdirectories.
func (d hookDirectory) list(path string) []*hook {
	entries, err := os.ReadDir(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return []*hook{{path: path, err: err}}
	}
	if len(entries) == 0 && isScript(path) {
		return []*hook{{path: path, err: errEmptyMount}}
	}

	var hooks, nested []*hook
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") { // Kubernetes keeps copies of mounted files in hidden directories
			continue
		}
		name := filepath.Join(path, entry.Name())
		if entry.IsDir() && d.recursive {
			nested = append(nested, d.list(name)...)
		} else if isScript(name) {
			hooks = append(hooks, &hook{path: name, shell: d.shell})
		}
	}
	return append(hooks, nested...)
}

func isScript(path string) bool { return filepath.Ext(path) == ".sh" || isPython(path) }

func isPython(path string) bool { return filepath.Ext(path) == ".py" }

// command returns the hook's command line. It names the interpreter, because many hooks are
// mounted without permission to execute them.
func (h *hook) command() ([]string, error) {
	switch {
	case h.err != nil:
		return nil, h.err
	case isPython(h.path):
		return []string{"python3", "-u", h.path}, nil
	case h.shell != "":
		return []string{h.shell, h.path}, nil
	}

	file, err := os.Open(h.path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()                 // it is only read
	firstLine, _, _ := bufio.NewReader(file).ReadLine() // bash reports a file that cannot be read

	interpreter, hasInterpreter := strings.CutPrefix(string(firstLine), "#!")
	if !hasInterpreter || strings.TrimSpace(interpreter) == "" {
		interpreter = "bash"
	}
	return append(strings.Fields(interpreter), h.path), nil
}
