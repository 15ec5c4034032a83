package configfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"queues/engine/base/shell"
	"queues/engine/base/system"
	"queues/engine/base/textfile"
)

// maxLinks is the maximum number of symlinks that a path may pass through.
const maxLinks = 40

// resolvedPath lists the symlinks that a path passes through, then the file.
// No entry has a symlink among its parents.
type resolvedPath []string

// file returns the final path after all symlinks have been followed. The file may not exist.
func (resolved resolvedPath) file() string { return resolved[len(resolved)-1] }

// resolve follows the links of a path, and rejects it if other users can redirect it.
func resolve(path string) (resolvedPath, error) { return resolveWith(path, checkDirectory) }

// resolveWith follows the symlinks in path, and calls check for each path component. The last component
// need not exist.
func resolveWith(path string, check func(dir, entry string, info fs.FileInfo) error) (resolvedPath, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}

	var resolved resolvedPath
	at, rest := split(path)
	for len(rest) > 0 {
		name := rest[0]
		rest = rest[1:]
		if name == ".." {
			at = filepath.Dir(at)
			continue
		}

		next := filepath.Join(at, name)
		info, err := os.Lstat(next)
		missing := errors.Is(err, fs.ErrNotExist) && len(rest) == 0
		if err != nil && !missing {
			if errors.Is(err, fs.ErrNotExist) {
				err = fmt.Errorf("%s: %w", next, fs.ErrNotExist)
			}
			return nil, err
		}
		if err := check(at, next, info); err != nil {
			return nil, err
		}

		if !missing && info.Mode()&fs.ModeSymlink != 0 {
			resolved = append(resolved, next)
			if len(resolved) > maxLinks {
				return nil, fmt.Errorf("%s goes through too many links", path)
			}

			target, err := os.Readlink(next)
			if err != nil {
				return nil, err
			}

			root, names := split(target)
			if filepath.IsAbs(target) {
				at = root
			}
			rest = append(names, rest...)
			continue
		}

		at = next
	}
	return append(resolved, at), nil
}

// split returns the root of a path's volume, such as / or C:\, and the names below it.
func split(path string) (root string, names []string) {
	volume := filepath.VolumeName(path)
	names = strings.FieldsFunc(filepath.ToSlash(path[len(volume):]), func(r rune) bool { return r == '/' })
	return volume + string(filepath.Separator), names
}

// checkDirectory returns an error if another user could replace entry in its directory. In a sticky
// directory, such as /tmp or a Kubernetes secret mount, users can replace only their own entries. info is
// nil if the entry does not exist.
func checkDirectory(dir, entry string, info fs.FileInfo) error {
	in, err := os.Stat(dir)
	switch {
	case err != nil:
		return err
	case !othersCanWrite(in):
		return nil
	case in.Mode()&fs.ModeSticky == 0:
		return fmt.Errorf("others can write the directory %s, and so replace its files: %s", dir, restrictAdvice(dir, in))
	case info != nil && isForeign(info):
		return fmt.Errorf("%s belongs to user %d, in a directory where any user can create files: move it to a private directory", entry, ownerOf(info))
	}
	return nil
}

// restrictAdvice says how to keep other users from writing a file or directory.
func restrictAdvice(path string, info fs.FileInfo) string {
	advice := `remove that permission with "chmod go-w ` + shell.Quote(path) + `"`

	// A file system without Unix permissions reports this mode for everything, and ignores chmod.
	if info.Mode().Perm() == fs.ModePerm {
		advice += " (if that has no effect, as on a Windows drive in WSL, keep the file in your Linux home directory instead)"
	}
	return advice
}

// othersCanWrite reports whether anyone but the owner can write a file or directory. A group with the same
// ID as a non-root owner counts as the owner, because Linux distributions create such a private group for
// each user.
func othersCanWrite(info fs.FileInfo) bool {
	owner, group, _ := system.Owner(info)
	isPrivateGroup := owner == group && owner != 0
	mode := system.Mode(info)
	worldWritable := mode&0o002 != 0
	groupWritable := mode&0o020 != 0 && !isPrivateGroup
	return worldWritable || groupWritable
}

// ownerOf returns the uid of a file's owner, or zero if it has none.
func ownerOf(info fs.FileInfo) int {
	owner, _, _ := system.Owner(info)
	return owner
}

// isForeign reports whether a file belongs neither to this user nor to root.
func isForeign(info fs.FileInfo) bool {
	owner := ownerOf(info)
	return owner != 0 && owner != os.Geteuid()
}

// Read reads a file without watching it. It fails if other users can write the file or redirect its path,
// and returns warnings if the file is world-readable or owned by another user.
func Read(path string) (data []byte, warnings []string, err error) {
	resolved, err := resolve(path)
	if err != nil {
		return nil, nil, err
	}
	return resolved.read(path)
}

// read checks the file's permissions and reads it. path is the name to use in errors and warnings.
func (resolved resolvedPath) read(path string) (data []byte, warnings []string, err error) {
	info, err := os.Stat(resolved.file())
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil, fmt.Errorf("%s: %w", path, fs.ErrNotExist)
	case err != nil:
		return nil, nil, err
	case !info.Mode().IsRegular():
		return nil, nil, fmt.Errorf("%s is not a file", path)
	case othersCanWrite(info):
		return nil, nil, fmt.Errorf("others can write %s, and so grant themselves access: %s, and check it for unknown entries",
			path, restrictAdvice(path, info))
	}

	if system.Mode(info)&0o004 != 0 {
		warnings = append(warnings, fmt.Sprintf("everybody on this machine can read %s: unless it is mounted like that, use \"chmod o-r %s\"", path, shell.Quote(path)))
	}
	// Only warn: a container's files may belong to users of the host.
	if isForeign(info) {
		warnings = append(warnings, fmt.Sprintf("%s belongs to user %d, who can change it", path, ownerOf(info)))
	}

	data, err = textfile.Read(resolved.file(), textfile.MaxBytes)
	if errors.Is(err, fs.ErrPermission) {
		err = fmt.Errorf("this user may not read %s: give it to the user that the server runs as: %w", path, err)
	}
	return data, warnings, err
}
