package server

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"queues/engine/base/system"
	"queues/engine/store/sqlite"
)

const (
	// tempDirPrefix begins the names of the data directories of "queues dev".
	tempDirPrefix = "queues-dev-"
	// staleAge is the minimum age of a directory to remove. A newer directory may belong to a server
	// that has not locked it yet.
	staleAge = time.Hour
	// maxStaleDirs and maxNames limit the directories removed and the names scanned per
	// start.
	maxStaleDirs = 100
	maxNames     = 10_000
)

// tempDirName matches the names that [os.MkdirTemp] makes of the prefix.
var tempDirName = regexp.MustCompile(`^` + tempDirPrefix + `[0-9]+$`)

// removeStaleDirs removes the data directories of killed "queues dev" processes. They must
// be old, unlocked and owned by this user. Errors are ignored.
func removeStaleDirs(parent string, now time.Time) {
	dir, err := os.Open(parent)
	if err != nil {
		return
	}
	// The cleanup is best effort, so it continues with the names that were read before an error.
	names, _ := dir.Readdirnames(maxNames)
	_ = dir.Close()

	removed := 0
	for _, name := range names {
		if removed == maxStaleDirs {
			return
		}
		if tempDirName.MatchString(name) && removeStaleDir(filepath.Join(parent, name), now) == nil {
			removed++
		}
	}
}

// errNotStale means that a directory must be kept.
var errNotStale = errors.New("not a stale directory")

// removeStaleDir removes dir if it is an abandoned temporary data directory, and otherwise returns an
// error.
func removeStaleDir(dir string, now time.Time) error {
	info, err := os.Lstat(dir) // do not follow symbolic links
	if err != nil {
		return err
	}
	owner, _, hasOwner := system.Owner(info) // on Windows each user has a temporary directory
	foreign := hasOwner && owner != os.Geteuid()
	if !info.IsDir() || foreign || now.Sub(info.ModTime()) < staleAge {
		return errNotStale
	}

	lock, err := os.OpenFile(filepath.Join(dir, sqlite.LockName), os.O_RDWR|system.NoFollow, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return os.Remove(dir) // only when it is empty
	}
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }()
	if err := system.TryLock(lock); err != nil {
		return err
	}

	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if !entry.Type().IsRegular() { // a server creates only regular files
			return errNotStale
		}
	}

	return system.RemoveLocked(func() error { return os.RemoveAll(dir) }, lock.Close)
}
