package importer

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"queues/compat/queuefile/importer/draft"
)

// harmlessVariables hold no secret. Scripts need the region, and the expansion of every
// word reads PWD.
var harmlessVariables = []string{"AWS_REGION", "AWS_DEFAULT_REGION", "PWD"}

// confine keeps the source at path from reading the environment and other people's files.
// Each thing that it withholds gets one note. It fails if the source itself is a link to
// such a file.
func confine(d *draft.Draft, path string) error {
	if err := checkLink(path); err != nil {
		return err
	}
	noted := map[string]bool{}
	withhold := func(what string) {
		if !noted[what] {
			noted[what] = true
			d.Note(draft.Place{File: path}, `%s was not read: pass --trust to read it, as "queues apply" and --queues do`, what)
		}
	}

	lookupEnv := d.LookupEnv
	d.LookupEnv = func(name string) (string, bool) {
		value, isSet := lookupEnv(name)
		if !isSet || slices.Contains(harmlessVariables, name) {
			return value, isSet
		}
		withhold("the variable " + name)
		return "", false
	}

	folder := path
	if !isFolder(path) {
		folder = filepath.Dir(path)
	}
	d.CheckPath = func(name string) error {
		inside, err := isVisibleInside(folder, name)
		if err != nil || inside {
			return err
		}
		withhold(fmt.Sprintf("the file %q", name))
		return fmt.Errorf("%q is hidden, or outside %q", name, folder)
	}
	d.ReadFile = func(name string) ([]byte, error) {
		if err := d.CheckPath(name); err != nil {
			return nil, err
		}
		return readFile(name)
	}
	return nil
}

// checkLink refuses a link that leaves the folder that holds it, or leads to something
// hidden. The user chose the link's name, but a stranger may have chosen its target.
func checkLink(path string) error {
	path = filepath.Clean(path) // Lstat follows a link that ends in a slash
	if !isLink(path) {
		return nil
	}
	inside, err := isVisibleInside(filepath.Dir(path), path)
	if err != nil || inside {
		return err
	}
	return fmt.Errorf("%q is a link to something hidden, or outside its folder: pass --trust to follow it", path)
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}

// isVisibleInside reports whether name, after its links, is in folder or below it, and not
// hidden as .env and .aws/credentials are.
func isVisibleInside(folder, name string) (bool, error) {
	folder, err := realPath(folder)
	if err != nil {
		return false, err
	}
	name, err = realPath(name)
	if err != nil {
		return false, err
	}
	relative, err := filepath.Rel(folder, name)
	if err != nil {
		return false, err
	}
	parts := strings.Split(filepath.ToSlash(relative), "/")
	return !slices.Contains(parts, "..") && !slices.ContainsFunc(parts, isHidden), nil
}

// isHidden reports whether a part of a path is a hidden name. One with two leading dots is
// not: Kubernetes keeps the files of a config map in such a folder, and links to them.
func isHidden(name string) bool {
	return name != "." && strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "..")
}

// realPath returns the absolute path without links. It follows links before it cleans the
// path, as opening the file does.
func realPath(path string) (string, error) {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", err
	}
	if filepath.IsAbs(path) {
		return path, nil
	}
	if filepath.VolumeName(path) != "" || os.IsPathSeparator(path[0]) {
		return filepath.Abs(path) // on Windows, C:name and \name are not below this folder
	}
	here, err := filepath.Abs(".")
	if err != nil {
		return "", err
	}
	here, err = filepath.EvalSymlinks(here)
	return filepath.Join(here, path), err
}
