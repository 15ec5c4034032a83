//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// fileLimit is how many files a server may open.
const fileLimit = 400

// setUp sets up the server's disk and memory limit, as far as the machine
// allows.
func (trial *environmentTrial) setUp(ctx context.Context) (err error) {
	if err := os.MkdirAll(trial.dir, 0o700); err != nil {
		return err
	}
	if trial.page, err = os.Create(filepath.Join(trial.dir, "page")); err != nil {
		return err
	}

	trial.data = filepath.Join(trial.dir, "data")
	if trial.disk, err = newDisk(ctx, trial.dir, diskSize); err != nil {
		trial.skip("surroundings", "a full disk, a hanging disk and a noisy neighbor", err)
	} else {
		trial.data = filepath.Join(trial.disk.dir, "data")
		if trial.filler, err = startDiskFiller(ctx, trial.disk.dir, trial.random.Uint64()); err != nil {
			return err
		}
	}

	if trial.memory, err = newCgroup(); err != nil {
		trial.skip("surroundings", "a container's memory", err)
	}
	return nil
}

// skip reports that a check is skipped because the machine does not support it. In CI that is a
// violation.
func (t *torture) skip(part, what string, why error) {
	if os.Getenv("CI") != "" {
		t.violated("%s: this machine does not allow %s: %v", part, what, why)
		return
	}
	t.reportf("%s: WITHOUT %s: %v", part, what, why)
}

// tearDown kills the server and releases its disk and cgroup.
func (trial *environmentTrial) tearDown() error {
	var errs []error
	if trial.page != nil {
		errs = append(errs, trial.page.Close())
	}
	if trial.disk != nil {
		_ = trial.disk.thaw() // which fails unless it is frozen
	}
	if trial.server != nil {
		trial.server.Kill()
	}
	if trial.filler != nil {
		errs = append(errs, trial.filler.end())
	}
	if trial.disk != nil {
		errs = append(errs, trial.disk.close())
	}
	if trial.memory != nil {
		errs = append(errs, trial.memory.close())
	}
	return errors.Join(errs...)
}

// confine starts a program, as "$@", in a cgroup and with a low limit of open
// files.
const confine = `echo $$ >"$0" && ulimit -Sn 128 && ulimit -Hn %d && exec "$@"`

// start starts the server under its resource limits, with a log reader that behaves as m specifies.
func (trial *environmentTrial) start(m logMode) error {
	group := os.DevNull
	if trial.memory != nil {
		group = trial.memory.members()
	}
	level := "debug" // the more there is to read
	if m == reads {
		level = "info"
	}

	next := newServer(trial.torture.server, trial.data, nil, "--admin=localhost:0", "--log-level="+level)
	next.Args = append([]string{"/bin/sh", "-c", fmt.Sprintf(confine, fileLimit), group}, next.Args...)
	trial.logReader = &logReader{manner: m, server: next}
	next.watchLog(trial.logReader.read)

	if err := next.Start(); err != nil {
		return err
	}
	trial.server = next
	if err := trial.server.Await(); err != nil {
		return err
	}
	trial.load.Client.Use(trial.server.URL())
	return nil
}
