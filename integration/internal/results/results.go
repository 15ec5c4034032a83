// Package results writes the reports of the torture tests into their RESULTS.md.
//
// A page has an introduction, and then one section per command. So a partial run never replaces a full one.
package results

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

// Torture is the page of the torture tests, relative to the top of the repository.
const Torture = "integration/torture/RESULTS.md"

const sectionStart = "\n## `make "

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
	command string
	commit  string
	started time.Time
}

// Start notes the time and the commit of a run of "make target".
func Start(ctx context.Context, target string, args []string) Run {
	r := Run{command: target, commit: "unknown", started: time.Now()}
	if len(args) > 0 {
		r.command += ` ARGS="` + strings.Join(quoted(args), " ") + `"`
	}

	commit, err := exec.CommandContext(ctx, "git", "rev-parse", "--short", "HEAD").Output()
	if err != nil {
		return r
	}
	r.commit = strings.TrimSpace(string(commit))

	// The reports of earlier runs change no code.
	if exec.CommandContext(ctx, "git", "diff", "--quiet", "HEAD", "--", ":/", ":!"+Torture).Run() != nil {
		r.commit += "-dirty"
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

// Save writes report, which is Markdown, in place of the page's last report of the same
// command, or else at its end.
func (r Run) Save(page, report string) error {
	old, err := os.ReadFile(page)
	if err != nil {
		return err
	}

	title := r.command + "`\n"
	section := fmt.Sprintf("%s\nRun on %s at commit %s, on %d cores (%s/%s). It took %s.\n\n%s\n",
		title, r.started.UTC().Format(time.DateOnly), r.commit, runtime.NumCPU(), runtime.GOOS, runtime.GOARCH,
		time.Since(r.started).Round(time.Second), strings.TrimSpace(report))

	parts := strings.Split(string(old), sectionStart)
	last := slices.IndexFunc(parts, func(part string) bool { return strings.HasPrefix(part, title) })
	if last < 0 {
		parts = append(parts, section)
	} else {
		parts[last] = section
	}
	return os.WriteFile(page, []byte(strings.Join(parts, sectionStart)), 0o644)
}
