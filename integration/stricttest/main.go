// Command stricttest runs go test with its arguments, and fails if a test silently does not run:
//   - Each package must run a test or a benchmark. If an argument ends in "...", one package is enough.
//   - Each alternative of a -run pattern, such as TestB/Case in "TestA|TestB/Case", must match a test.
//   - If the variable CI is set, a test may be skipped only with a reason in .ci/skips.
//
// Run it in the repository's root. If TEST_EVENTS names a file, the output of go test -json is saved
// there.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
)

const skipsFile = ".ci/skips"

func main() {
	if err := run(context.Background(), os.Args[1:], os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "stricttest:", err)
		os.Exit(1)
	}
}

// run runs go test with these arguments.
func run(ctx context.Context, args []string, out, errOut io.Writer) (err error) {
	text, err := os.ReadFile(skipsFile)
	if err != nil {
		return err
	}
	allowed, err := readSkips(string(text))
	if err != nil {
		return err
	}

	kept, err := os.Create(cmp.Or(os.Getenv("TEST_EVENTS"), os.DevNull))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, kept.Close()) }()

	test := exec.CommandContext(ctx, "go", append([]string{"test", "-json"}, args...)...)
	test.Stderr = errOut
	events, err := test.StdoutPipe()
	if err != nil {
		return err
	}
	if err := test.Start(); err != nil {
		return err
	}

	r := &report{
		out:     out,
		verbose: slices.Contains(args, "-v"),
		maySkip: func(name string) bool { return os.Getenv("CI") == "" || allowed[name] },
	}
	err = r.read(io.TeeReader(events, kept))
	if err != nil {
		_, _ = io.Copy(io.Discard, events) // or go test could not end
	}

	if err := errors.Join(err, test.Wait()); err != nil {
		if len(r.failed) > 0 {
			return fmt.Errorf("tests failed in %s: %w", strings.Join(r.failed, ", "), err)
		}
		return err
	}
	return checkSelection(args, r.started)
}

// readSkips returns the tests that may be skipped, as "PACKAGE TEST". Each line
// has these two and the reason.
func readSkips(text string) (map[string]bool, error) {
	allowed := map[string]bool{}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}

		fields := strings.Fields(line)
		if len(fields) < 3 {
			return nil, fmt.Errorf("%s: %q is not PACKAGE TEST REASON", skipsFile, line)
		}
		allowed[fields[0]+" "+fields[1]] = true
	}
	return allowed, nil
}
