package datafile

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"queues/engine/system"
)

// keptSuffix matches what the name of a file from before an upgrade adds to the data file's:
// the schema version and, if that name was taken, a number.
var keptSuffix = regexp.MustCompile(`\.schema-\d+(\.\d+)?$`)

// keep gives the old file a second name, and returns it. It overwrites nothing: a file that
// is there may be all that is left of an earlier upgrade's data.
func (u *upgrade) keep(ctx context.Context) (string, error) {
	old, err := os.Stat(u.from)
	if err != nil {
		return "", err
	}
	first := fmt.Sprintf("%s.schema-%d", u.from, u.version)
	path := first
	for n := 2; ; n++ {
		there, err := os.Lstat(path)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return path, u.linkOrCopy(ctx, path)
		case err != nil:
			return "", err
		case os.SameFile(there, old): // an earlier attempt got this far
			return path, nil
		}
		path = fmt.Sprintf("%s.%d", first, n)
	}
}

// linkOrCopy copies where the file system has no hard links. Renaming would be cheaper, but
// a kill after it would leave a folder that looks empty.
func (u *upgrade) linkOrCopy(ctx context.Context, path string) error {
	err := u.folder.fault("upgrade:link")
	if err == nil {
		err = os.Link(u.from, path)
	}
	if err == nil {
		return nil
	}
	old, err := os.Open(u.from)
	if err != nil {
		return err
	}
	defer func() { _ = old.Close() }() // it was only read
	info, err := old.Stat()
	if err != nil {
		return err
	}
	u.need += info.Size()
	staged := u.to + "-old"
	if err := writeFile(ctx, old, staged); err != nil {
		return err
	}
	return system.Rename(staged, path)
}

// inheritOwner keeps the data usable for its owner when root upgrades it.
func inheritOwner(file *os.File, from string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	user, group, known := system.Owner(info)
	if known && os.Geteuid() == 0 {
		_ = file.Chown(user, group) // not every root may, and it can use the file anyway
	}
	return nil
}

// findKept notes the files from before an upgrade, and reminds of them.
func (f *File) findKept() error {
	for _, path := range filesIn(filepath.Dir(f.path)) {
		if strings.HasPrefix(filepath.Base(path), filepath.Base(f.path)+".schema-") && keptSuffix.MatchString(path) {
			f.kept = append(f.kept, path)
			f.folder.o.Log.Warn("the data from before the upgrade is still there; remove the file once you need no way back", slog.String("file", path))
		}
	}
	return nil
}

// Kept returns the path of a file from before an upgrade; empty once all are removed.
func (f *File) Kept() string {
	for _, path := range f.kept {
		if _, err := os.Lstat(path); err == nil {
			return path
		}
	}
	return ""
}
