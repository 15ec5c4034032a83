package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const noticesHeader = `Queues is under the Apache License 2.0, which is in the file LICENSE. It contains the
software below. Not every part is in the program of every platform.

SQLite is in the public domain. GCC's runtime library is under the GCC Runtime Library
Exception, which asks for no notice.
`

var (
	licenseName = regexp.MustCompile(`(?i)^(licen[cs]e|copying)([-.](md|txt|mit|bsd|apache.*))?$`)
	noticeName  = regexp.MustCompile(`(?i)^(notice|patents)(\.(md|txt))?$`)
)

// notices maps each third-party component to the paths of its license and notice files.
type notices map[string][]string

func writeNotices(w io.Writer, targets []string) error {
	n := notices{
		"Preact":        {"gateway/admin/console/preact/LICENSE"},
		"uPlot":         {"gateway/admin/console/uplot/LICENSE"},
		"IBM Plex Mono": {"gateway/admin/console/assets/plex-mono-license.txt"},
		"IBM Plex Sans": {"gateway/admin/console/assets/plex-sans-license.txt"},
	}
	for _, target := range targets {
		goErr := n.addGo(target)
		libraryErr := n.addCLibrary(target)
		if err := errors.Join(goErr, libraryErr); err != nil {
			return fmt.Errorf("%s: %w", target, err)
		}
	}

	text := []byte(noticesHeader)
	for _, part := range slices.Sorted(maps.Keys(n)) {
		text = fmt.Appendf(text, "\n==== %s\n", part)
		slices.Sort(n[part])
		for _, path := range slices.Compact(n[part]) {
			data, err := os.ReadFile(path)
			if err != nil {
				return fmt.Errorf("the license of %s: %w", part, err)
			}
			text = fmt.Appendf(text, "\n%s", data)
		}
	}

	_, err := w.Write(text)
	return err
}

// addGo adds the licenses of the standard library and of all Go dependencies for target, an OS/ARCH pair.
func (n notices) addGo(target string) error {
	const format = `{{if .Standard}}Go|{{.Root}}|{{.Root}}` +
		`{{else if not .Module.Main}}{{.Module.Path}} {{.Module.Version}}|{{.Module.Dir}}|{{.Dir}}{{end}}`
	list, err := goFor(target, "list", "-deps", "-f", format, "./cmd/queues")
	if err != nil {
		return err
	}

	for line := range strings.SplitSeq(list, "\n") {
		fields := strings.Split(line, "|")
		if len(fields) != 3 {
			return fmt.Errorf("go list printed %q", line)
		}
		if err := n.addPackage(fields[0], fields[1], fields[2]); err != nil {
			return err
		}
	}
	return nil
}

// addPackage adds the license and notice files from a package's directory and its parents up to the
// module's root, because vendored code has its own license. It fails if it finds no license.
func (n notices) addPackage(module, root, directory string) error {
	licensed := false
	for ; strings.HasPrefix(directory, root); directory = filepath.Dir(directory) {
		entries, err := os.ReadDir(directory)
		if err != nil {
			return err
		}
		for _, entry := range entries {
			isLicense := licenseName.MatchString(entry.Name())
			licensed = licensed || isLicense
			if isLicense || noticeName.MatchString(entry.Name()) {
				n[module] = append(n[module], filepath.Join(directory, entry.Name()))
			}
		}
	}

	if !licensed {
		return fmt.Errorf("%s has no license file in %s", module, root)
	}
	return nil
}

// addCLibrary adds the licenses of the C runtime that is linked into the binary for target.
func (n notices) addCLibrary(target string) error {
	system, processor, _ := strings.Cut(target, "/")
	license := os.Getenv("LIBC_LICENSE")
	switch {
	case system == "darwin":
		n["Zig's compiler runtime"] = []string{crossDir + "zig-license.txt"}
		return nil
	case system == "windows":
		return n.addDebianPackage("The MinGW-w64 runtime", "mingw-w64-x86-64-dev")
	case license != "":
		n["The musl C library"] = []string{license}
		return nil
	}

	if err := n.addDebianPackage("The musl C library", "musl-dev:"+processor); err != nil {
		return fmt.Errorf("%w. Outside Debian and Ubuntu, set LIBC_LICENSE to musl's license file", err)
	}
	return nil
}

// addDebianPackage adds the copyright file of an installed package, which is NAME or NAME:ARCHITECTURE.
func (n notices) addDebianPackage(title, pkg string) error {
	version, err := output(nil, "dpkg-query", "--show", "--showformat=${Version}", pkg)
	if err != nil {
		return fmt.Errorf("cannot find the package %s: %w", pkg, err)
	}

	name, _, _ := strings.Cut(pkg, ":")
	heading := fmt.Sprintf("%s, from the package %s %s", title, name, version)
	n[heading] = []string{"/usr/share/doc/" + name + "/copyright"}
	return nil
}

// goFor runs the go command with the cross-compiler for target, and returns its output.
func goFor(target string, args ...string) (string, error) {
	system, processor, _ := strings.Cut(target, "/")
	return output([]string{"GOOS=" + system, "GOARCH=" + processor}, crossDir+"go", args...)
}

func output(env []string, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(context.Background(), name, args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", err
	}
	return strings.TrimSpace(string(out)), nil
}
