package cli

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/base/shell"
)

// adviseOnFunctions says that a strict server refuses the functions of a converted file, and prints the commands that
// replace them. It prints nothing if the file has no functions.
func adviseOnFunctions(stderr io.Writer, file *queuefile.File) {
	functions := file.FunctionEntries(engine.Namespace{})
	if len(functions) == 0 {
		return
	}

	lines := []string{`"queues serve --strict" refuses a file with functions. For such a server, remove each "functions" key, and run:`}
	for _, f := range functions {
		lines = append(lines, "  "+terminal.Escape(runCommandOf(f)))
	}
	_, _ = fmt.Fprintln(stderr, strings.Join(lines, "\n")) // there is nowhere else to report
}

// runCommandOf returns the shell command that runs a function with the same settings, without its declaration.
func runCommandOf(f queuefile.FunctionEntry) string {
	args := []string{"queues", "run", cmp.Or(f.Queue.Name, f.Name)}
	if f.Queue.Name == "" {
		args = append(args, "--topics")
	}

	flags := [][2]string{
		{"--account", f.Queue.Account},
		{"--region", f.Queue.Region},
		{"--handler", f.Handler},
		{"--runtime", f.Runtime},
		{"--batch-size", wholeNumber(float64(f.BatchSize), "")},
		{"--batch-timeout", wholeNumber(f.BatchTimeoutSeconds, "s")},
		{"--timeout", wholeNumber(f.RequestTimeoutSeconds, "s")},
		{"--max-concurrency", wholeNumber(float64(f.MaxConcurrency), "")},
		{"--filtered", strings.Replace(f.Filtered, "deadLetter", "dead-letter", 1)},
	}
	for _, filter := range f.Filters {
		flags = append(flags, [2]string{"--filter", string(filter)})
	}
	if f.ItemFailures != nil {
		flags = append(flags, [2]string{"--item-failures", map[bool]string{true: "on", false: "off"}[*f.ItemFailures]})
	}
	for _, flag := range flags {
		if flag[1] != "" {
			args = append(args, flag[0], shell.Quote(flag[1]))
		}
	}

	if f.KeepOrder != nil && !*f.KeepOrder {
		args = append(args, "--no-keep-order")
	}
	if f.Handler == "" {
		args = append(args, "--")
		for _, word := range f.Command {
			args = append(args, shell.Quote(word))
		}
	}
	if !f.CanRun() {
		args = append(args, "COMMAND")
	}

	command := strings.Join(args, " ")
	if f.Directory != "" && f.Directory != "." {
		command = "(cd " + shell.Quote(f.Directory) + " && " + command + ")"
	}
	if len(f.Environment) > 0 { // the values may be secret, and the file has them
		command += " # also set " + strings.Join(slices.Sorted(maps.Keys(f.Environment)), ", ")
	}
	return command
}

// wholeNumber returns n rounded up and followed by unit, or "" if n is zero.
func wholeNumber(n float64, unit string) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(int(math.Ceil(n))) + unit
}
