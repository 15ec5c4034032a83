//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// diskSize is the size of the server's disk image, in bytes.
const diskSize = 448 << 20

// These requests of ioctl are not in package unix.
const (
	freezeDisk   = 0xc0045877 // FIFREEZE
	thawDisk     = 0xc0045878 // FITHAW
	shutDownDisk = 0x8004587d // EXT4_IOC_SHUTDOWN
)

// shutdownUnflushed makes shutDownDisk write neither data nor the journal.
const shutdownUnflushed = 2 // EXT4_GOING_FLAGS_NOLOGFLUSH

// disk is a loop-mounted ext4 file system.
type disk struct {
	dir   string
	image string
	// options are those of mount.
	options string
	// folder is the open mount point, for calls on the whole file system.
	folder *os.File
}

// newDisk creates and mounts a disk below dir. It requires root and loop devices.
func newDisk(ctx context.Context, dir string, sizeBytes int64, options ...string) (*disk, error) {
	d := &disk{
		dir:     filepath.Join(dir, "disk"),
		image:   filepath.Join(dir, "disk.ext4"),
		options: strings.Join(append(options, "loop"), ","),
	}
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return nil, err
	}

	file, err := os.Create(d.image)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(file.Truncate(sizeBytes), file.Close()); err != nil {
		return nil, err
	}

	if err := runTool(ctx, "mkfs.ext4", "-q", "-F", "-m", "0", d.image); err != nil {
		return nil, errors.Join(err, os.Remove(d.image))
	}
	if err := d.mount(ctx); err != nil {
		return nil, errors.Join(err, os.Remove(d.image))
	}
	return d, nil
}

func (d *disk) mount(ctx context.Context) (err error) {
	if err := runTool(ctx, "mount", "-o", d.options, d.image, d.dir); err != nil {
		return err
	}
	d.folder, err = os.Open(d.dir)
	return err
}

func runTool(ctx context.Context, program string, args ...string) error {
	if out, err := exec.CommandContext(ctx, program, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", program, err, bytes.TrimSpace(out))
	}
	return nil
}

func (d *disk) sync() error { return unix.Syncfs(int(d.folder.Fd())) }

// cutPower drops every write that the kernel still holds in memory, and mounts the disk
// again. No process may use it any more.
func (d *disk) cutPower(ctx context.Context) error {
	const text = "not synced"
	canary := filepath.Join(d.dir, "canary")
	if err := os.WriteFile(canary, []byte(text), 0o600); err != nil {
		return err
	}

	if err := unix.IoctlSetPointerInt(int(d.folder.Fd()), shutDownDisk, shutdownUnflushed); err != nil {
		return err
	}
	if err := d.close(); err != nil {
		return err
	}
	if err := d.mount(context.WithoutCancel(ctx)); err != nil {
		return err
	}

	if kept, _ := os.ReadFile(canary); string(kept) == text { // it may be missing or empty
		return errors.New("a write that was not synced has survived the power loss")
	}
	return os.RemoveAll(canary)
}

// freeze blocks all writes until thaw. Not even SIGKILL ends a blocked process.
func (d *disk) freeze() error { return unix.IoctlSetInt(int(d.folder.Fd()), freezeDisk, 0) }

func (d *disk) thaw() error { return unix.IoctlSetInt(int(d.folder.Fd()), thawDisk, 0) }

// close unmounts the disk and keeps its image. No process may be using the disk.
func (d *disk) close() error {
	closed := d.folder.Close()
	var err error
	// A process that was killed holds its files for a moment longer.
	eventually(context.Background(), func() bool {
		err = unix.Unmount(d.dir, 0)
		return !errors.Is(err, unix.EBUSY)
	})
	return errors.Join(closed, err)
}
