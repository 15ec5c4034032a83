package project

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"queues/cmd/queues/dev/project/draft"
	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

// Scope is what a source may read. The project is [Options.Directory], or else the directory that
// contains the source.
type Scope int

const (
	// Project allows the project's files and a few harmless environment variables, such as the
	// region. It is an error if the result depends on anything else. The result delivers nothing to a URL.
	Project Scope = iota
	// Preview is for results that are printed and not applied. It also withholds the project's hidden
	// files, and reports what it has withheld in notes instead of failing.
	Preview
	// Trusted allows all files and environment variables.
	Trusted
)

// harmlessVariables hold no secret.
var harmlessVariables = []string{
	"AWS_REGION", "AWS_DEFAULT_REGION", "DEFAULT_REGION", "AWS_ENDPOINT_URL", "HOME", "PWD",
}

// Access decides what a source may read. It is safe for concurrent use.
//
// It identifies a file or variable, together called an input, by a description such as "the variable STAGE".
type Access struct {
	lookupEnv func(string) (string, bool)
	scope     Scope
	// source is the path that the user gave, and directory is the project.
	source    string
	directory string

	mu       sync.Mutex
	withheld []string
	inputs   map[string]fs.FileInfo
}

func newAccess(path string, o Options) *Access {
	a := &Access{lookupEnv: o.LookupEnv, scope: o.Scope, source: path, directory: path}
	a.inputs = map[string]fs.FileInfo{}
	if a.lookupEnv == nil {
		a.lookupEnv = os.LookupEnv
	}
	if o.Directory != "" {
		a.directory = o.Directory
	} else if !draft.IsDir(path) {
		a.directory = filepath.Dir(path)
	}
	return a
}

// LookupEnv returns an environment variable of this process. If the imported project may not read the
// variable, LookupEnv records the attempt for [Access.Notes] and reports the variable as unset.
func (a *Access) LookupEnv(name string) (string, bool) {
	value, isSet := a.lookupEnv(name)
	if !isSet || a.scope == Trusted || slices.Contains(harmlessVariables, name) {
		return value, isSet
	}
	a.withhold("the variable " + name)
	return "", false
}

// checkPath returns an error that wraps [draft.ErrWithheld] if a path is outside the scope, or another
// error if the path cannot be resolved. It records the path as withheld or as an input.
func (a *Access) checkPath(name string) error {
	input := fmt.Sprintf("the file %q", name)
	if a.scope == Trusted {
		a.recordInput(name)
		return nil
	}

	allowed, err := a.allowsPath(a.directory, name)
	if err != nil {
		a.recordInput(name) // to notice when the file appears
		return err
	}
	if allowed {
		a.recordInput(name)
		return nil
	}

	a.withhold(input)
	return fmt.Errorf("%q is %w %q", name, draft.ErrWithheld, a.directory)
}

func (a *Access) readFile(name string) ([]byte, error) {
	if err := a.checkPath(name); err != nil {
		return nil, err
	}
	return queuefile.ReadFile(name, queuefile.MaxBytes)
}

// maxManifestBytes exceeds the limit for other files, because a CDK manifest has metadata and stack
// traces for every construct. The decoder skips them, so they use little memory.
const maxManifestBytes = 64 << 20

func (a *Access) readManifest(name string) ([]byte, error) {
	if err := a.checkPath(name); err != nil {
		return nil, err
	}
	return queuefile.ReadFile(name, maxManifestBytes)
}

// withhold records that the source has asked for an input that it may not read.
func (a *Access) withhold(input string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Contains(a.withheld, input) {
		a.withheld = append(a.withheld, input)
	}
}

// Notes returns a warning for each input that has been withheld so far.
func (a *Access) Notes() (notes []configfile.Problem) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, input := range a.withheld {
		notes = append(notes, draft.Place{File: a.source}.Problem("it uses %s, which may be private and was withheld: if you trust this project, pass --trust", input))
	}
	return notes
}

// Err returns a [configfile.Problems] that lists the files and environment variables that the imported
// project was not allowed to read. It returns nil if nothing was denied or the scope is not [Project].
func (a *Access) Err() error {
	if a.scope != Project {
		return nil
	}
	if notes := a.Notes(); len(notes) > 0 {
		return configfile.Problems(notes)
	}
	return nil
}

// checkSourceLink rejects a source that is a link to something outside the scope. The user chose the
// link's name, but the project's author chose its target.
func (a *Access) checkSourceLink() error {
	path := filepath.Clean(a.source) // Lstat follows a link that ends in a slash
	if a.scope == Trusted || !isLink(path) {
		return nil
	}

	allowed, err := a.allowsPath(filepath.Dir(path), path)
	if err != nil {
		return err
	}
	if allowed {
		return nil
	}
	return fmt.Errorf("%q is a link to a hidden file, or to a path outside its directory: pass --trust to follow it", path)
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}

// allowsPath reports whether a project in dir may read the file name, which must be inside dir after
// following links. Hidden files are allowed only in the scope [Project], and only if dir does not contain
// the user's home directory.
func (a *Access) allowsPath(dir, name string) (bool, error) {
	parts, err := relativeParts(dir, name)
	if err != nil {
		return false, err
	}
	if slices.Contains(parts, "..") {
		return false, nil
	}

	if !slices.ContainsFunc(parts, isHidden) {
		return true, nil
	}
	// A file that was downloaded to the home directory does not make .aws and .ssh part of its project.
	return a.scope == Project && !containsHome(dir), nil
}

func containsHome(dir string) bool {
	home, err := os.UserHomeDir()
	if err != nil {
		return false
	}
	parts, err := relativeParts(dir, home)
	return err == nil && !slices.Contains(parts, "..")
}

// relativeParts returns the elements of the relative path from dir to name, after following symbolic
// links.
func relativeParts(dir, name string) ([]string, error) {
	dir, err := realPath(dir)
	if err != nil {
		return nil, err
	}

	name, err = realPath(name)
	if err != nil {
		return nil, err
	}

	if !strings.EqualFold(filepath.VolumeName(dir), filepath.VolumeName(name)) {
		return []string{".."}, nil // Windows has no relative path to another drive
	}

	relative, err := filepath.Rel(dir, name)
	if err != nil {
		return nil, err
	}
	return strings.Split(filepath.ToSlash(relative), "/"), nil
}

// isHidden reports whether a path element starts with a single dot. Two leading dots do not count, because
// Kubernetes stores the files of a ConfigMap in such a directory.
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
		return filepath.Abs(path) // on Windows, C:name and \name are not below this directory
	}

	workDir, err := filepath.Abs(".")
	if err != nil {
		return "", err
	}

	workDir, err = filepath.EvalSymlinks(workDir)
	if err != nil {
		return "", err
	}
	return filepath.Join(workDir, path), nil
}
