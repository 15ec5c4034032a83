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

	"golang.org/x/sys/unix"
)

// diskSize is how many bytes a disk of our own has: room for the load and what
// the server needs beside it.
const diskSize = 448 << 20

// These requests of ioctl are not in package unix.
const (
	freezeDisk = 0xc0045877 // FIFREEZE
	thawDisk   = 0xc0045878 // FITHAW
)

// disk is a small file system of our own, in a file.
type disk struct {
	dir string
	// folder is the open mount point, for calls on the whole file system.
	folder *os.File
}

// newDisk makes and mounts one below dir. Only root can, and not everywhere.
func newDisk(ctx context.Context, dir string) (*disk, error) {
	d := &disk{dir: filepath.Join(dir, "disk")}
	image := filepath.Join(dir, "disk.ext4")
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return nil, err
	}
	file, err := os.Create(image)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(file.Truncate(diskSize), file.Close()); err != nil {
		return nil, err
	}
	for _, command := range [][]string{{"mkfs.ext4", "-q", "-F", "-m", "0", image}, {"mount", "-o", "loop", image, d.dir}} {
		if out, err := exec.CommandContext(ctx, command[0], command[1:]...).CombinedOutput(); err != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w: %s", command[0], err, bytes.TrimSpace(out)), os.Remove(image))
		}
	}
	d.folder, err = os.Open(d.dir)
	return d, err
}

// freeze blocks all writes until thaw. Not even SIGKILL ends a blocked process.
func (d *disk) freeze() error { return unix.IoctlSetInt(int(d.folder.Fd()), freezeDisk, 0) }

func (d *disk) thaw() error { return unix.IoctlSetInt(int(d.folder.Fd()), thawDisk, 0) }

// close takes the disk away; its image stays. No process may use it any more.
func (d *disk) close() error {
	return errors.Join(d.folder.Close(), unix.Unmount(d.dir, 0))
}
