package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// install makes a client ready to run. It returns an unavailableError if the
// client cannot be fetched here, and another error if it is broken.
func (run *runner) install(ctx context.Context, c client, home string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, installDeadline, fmt.Errorf("not installed within %v", installDeadline))
	defer cancel()

	if len(c.probe) > 0 {
		if missing(c.probe[0]) {
			return unavailable("this machine has no %s", c.probe[0])
		}
		if _, err := output(ctx, "", c.probe...); err != nil {
			return unavailable("this machine has no such version: %v", err)
		}
	}

	if err := run.debian.ensureInstalled(ctx, c.apt); err != nil {
		return err
	}
	if err := run.installOnce(home, fmt.Sprint(c.suites), func() error { return run.debian.unpack(ctx, c.suites, filepath.Join(home, "root")) }); err != nil {
		return err
	}

	switch {
	case len(c.npm) > 0:
		return run.installNPM(ctx, c, home)
	case len(c.pip) > 0:
		return run.installPyPI(ctx, c, home)
	case c.maven != "":
		return run.buildJava(ctx, c, home)
	case c.cargo:
		return run.buildRust(ctx, home)
	case c.module != "":
		return run.buildGo(ctx, c, home)
	}
	return nil
}

// installOnce empties the directory and runs work, unless a marker shows that the same
// spec was installed there. An empty spec needs no work.
func (run *runner) installOnce(home, spec string, work func() error) error {
	mark := filepath.Join(home, "installed")
	old, err := os.ReadFile(mark)
	if spec == "[]" || err == nil && string(old) == spec {
		return nil
	}

	if err := os.RemoveAll(home); err != nil {
		return err
	}
	if err := os.MkdirAll(home, 0o755); err != nil {
		return err
	}

	if err := work(); err != nil {
		return err
	}
	return os.WriteFile(mark, []byte(spec), 0o644)
}

// installNPM installs packages of npm, and copies the scripts next to them,
// where Node resolves imports.
func (run *runner) installNPM(ctx context.Context, c client, home string) error {
	if missing("node") || missing("npm") {
		return unavailable("this machine has no Node with npm")
	}

	err := run.installOnce(home, fmt.Sprint(c.npm), func() error {
		if err := os.WriteFile(filepath.Join(home, "package.json"), []byte(`{"private":true}`), 0o644); err != nil {
			return err
		}
		argv := append([]string{"npm", "install", "--ignore-scripts", "--legacy-peer-deps", "--no-audit", "--no-fund", "--loglevel=error"}, c.npm...)
		if _, err := output(ctx, home, argv...); err != nil {
			return unavailable("%v", err)
		}
		return nil
	})
	if err != nil {
		return err
	}

	to := filepath.Join(home, "js")
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return os.CopyFS(to, os.DirFS(filepath.Join(run.scripts, "js")))
}

// installPyPI installs packages for the machine's Python.
func (run *runner) installPyPI(ctx context.Context, c client, home string) error {
	return run.installOnce(home, fmt.Sprint(c.pip), func() error {
		argv := append([]string{"python3", "-m", "pip", "install", "--quiet", "--no-compile", "--only-binary=:all:", "--target=python"}, c.pip...)
		if _, err := output(ctx, home, argv...); err != nil {
			return unavailable("%v", err)
		}
		return nil
	})
}

// buildJava fetches a client's libraries with Maven, and compiles its script.
func (run *runner) buildJava(ctx context.Context, c client, home string) error {
	if missing("mvn") || missing("javac") {
		return unavailable("this machine has no JDK with Maven")
	}

	dir := filepath.Join(run.scripts, "java")
	pom, err := os.ReadFile(filepath.Join(dir, "pom.xml"))
	if err != nil {
		return err
	}

	lib := filepath.Join(home, "lib")
	err = run.installOnce(home, c.maven+string(pom), func() error {
		run.maven.Lock()
		defer run.maven.Unlock()
		if _, err := output(ctx, dir, "mvn", "--batch-mode", "--quiet", "-P"+c.maven, "dependency:copy-dependencies", "-DoutputDirectory="+lib); err != nil {
			return unavailable("%v", err)
		}
		return nil
	})
	if err != nil {
		return err
	}

	_, err = output(ctx, dir, "javac", "-parameters", "-proc:none", "-cp", lib+"/*", "-d", filepath.Join(home, "classes"), "Steps.java", c.class+".java")
	return err
}

// buildRust builds the crate in rust, at the versions of its lock file.
func (run *runner) buildRust(ctx context.Context, home string) error {
	if missing("cargo") {
		return unavailable("this machine has no cargo")
	}
	dir := filepath.Join(run.scripts, "rust")
	if _, err := output(ctx, dir, "cargo", "fetch", "--locked"); err != nil {
		return unavailable("%v", err)
	}
	_, err := output(ctx, dir, "cargo", "build", "--locked", "--target-dir="+filepath.Join(home, "target"))
	return err
}

// buildGo builds a module of this directory. go's own caches make it quick the
// second time. A failed download makes the client unavailable. A compile error
// is a failure.
func (run *runner) buildGo(ctx context.Context, c client, home string) error {
	folder, file := filepath.Split(c.module)
	dir := filepath.Join(run.scripts, folder)
	if err := os.MkdirAll(home, 0o755); err != nil {
		return err
	}

	if out, err := output(ctx, dir, "go", "mod", "download", "-modfile="+file); err != nil {
		return unavailable("%v: %s", err, strings.Join(lastLines(out, 3), " | "))
	}

	argv := []string{"go", "build", "-modfile=" + file, "-o", filepath.Join(home, "client"), "."}
	if c.test {
		argv = []string{"go", "test", "-c", "-modfile=" + file, "-o", filepath.Join(home, "client"), "."}
	}
	_, err := output(ctx, dir, argv...)
	return err
}

// lock creates and locks the cache: two runs at once would empty each other's
// directories. Closing the file unlocks it.
func lock(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	f, err := os.Create(filepath.Join(dir, "lock"))
	if err != nil {
		return nil, err
	}

	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		_ = f.Close() // nothing was written
		return nil, fmt.Errorf("%s is in use by another run (-cache takes another folder): %w", dir, err)
	}
	return f, nil
}
