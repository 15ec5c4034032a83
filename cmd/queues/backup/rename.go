package backup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"queues/engine/base/system"
)

// Install durably installs the closed file from at path, and fails if path already exists. The caller must
// remove from afterwards.
func Install(from, path string) error {
	// A link fails where a rename would overwrite.
	if err := os.Link(from, path); err != nil {
		if _, err := os.Lstat(path); err == nil {
			return fmt.Errorf("%s was created in the meantime and was not overwritten; choose another name", path)
		}
		// Not every file system has links.
		if err := claimAndRename(from, path); err != nil {
			return err
		}
	}

	return system.SyncDirectory(filepath.Dir(path))
}

// claimAndRename creates path exclusively and then renames from onto it. If the process is killed between
// the two steps, an empty file remains at path.
func claimAndRename(from, path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := file.Close(); err != nil {
		return err
	}

	if err := system.Rename(from, path); err != nil {
		return errors.Join(err, os.Remove(path))
	}

	// The caller removes from, so it must exist.
	return os.WriteFile(from, nil, 0o600)
}
