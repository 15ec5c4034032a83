// Package results writes the RESULTS.md files of the measuring tools.
//
// A file has one section per command, so a partial run never replaces a full one.
package results

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

// Usage is the help text of the flag -record.
const Usage = "save the report in this tool's RESULTS.md"

const (
	head = "# Results\n\n" +
		"The tool in this folder writes this file when you run it with `-record`. Do not edit it.\n" +
		"Each recorded command has one section below. [EARLIER.md](EARLIER.md) has older figures, copied by hand.\n"
	sectionStart = "\n## `make "
)

// Transcript collects a tool's output. It is safe for concurrent use.
type Transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

// Write appends p.
func (t *Transcript) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.Write(p)
}

// String returns everything written so far.
func (t *Transcript) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.String()
}

// Run is one run of a tool.
type Run struct {
	command, commit string
	started         time.Time
}

// Start notes the time and the commit of a run of "make target".
func Start(ctx context.Context, target string, args []string) Run {
	r := Run{command: target, commit: "unknown", started: time.Now()}
	if len(args) > 0 {
		r.command += ` ARGS="` + strings.Join(quoted(args), " ") + `"`
	}
	if out, err := exec.CommandContext(ctx, "git", "describe", "--always", "--dirty").Output(); err == nil {
		r.commit = strings.TrimSpace(string(out))
	}
	return r
}

// quoted protects patterns such as a|b from the shell that make starts.
func quoted(args []string) []string {
	args = slices.Clone(args)
	for i, arg := range args {
		if strings.ContainsAny(arg, " |()*?[") {
			args[i] = "'" + arg + "'"
		}
	}
	return args
}

// Save writes report, which is Markdown, to RESULTS.md in folder. It replaces
// the last report of the same command.
func (r Run) Save(folder, report string) error {
	file := filepath.Join(folder, "RESULTS.md")
	old, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	title := r.command + "`\n"
	sections := strings.Split(string(old), sectionStart)[1:]
	sections = slices.DeleteFunc(sections, func(s string) bool { return strings.HasPrefix(s, title) })
	sections = append(sections, fmt.Sprintf("%s\nRun on %s at commit %s, on %d cores (%s/%s). It took %s.\n\n%s\n",
		title, r.started.UTC().Format(time.DateOnly), r.commit, runtime.NumCPU(), runtime.GOOS, runtime.GOARCH,
		time.Since(r.started).Round(time.Second), strings.TrimSpace(report)))
	slices.Sort(sections)
	return os.WriteFile(file, []byte(head+sectionStart+strings.Join(sections, sectionStart)), 0o644)
}
