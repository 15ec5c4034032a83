package handler

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/fsnotify/fsnotify"
)

const (
	// debounce is how long after the last event a change is reported. Editors and builds write in steps.
	debounce = 100 * time.Millisecond
	// maxWatchedDirectories prevents exhausting the system's watches, for example when run in a home
	// directory.
	maxWatchedDirectories = 10_000
)

// Only these files trigger a reload, because a function may write data and logs into its own directory.
var (
	sourceExtensions = slices.Concat(javaScript, typeScript, []string{".jsx", ".tsx", ".py", ".go", ".rs", ".rb", ".java", ".kt", ".cs", ".php", ".sh"})
	sourceNames      = []string{"package.json", "tsconfig.json", "go.mod", "Cargo.toml", "requirements.txt", "pyproject.toml", ".env"}
)

// Watcher reports changes of a program's source files.
type Watcher struct {
	program Program
	notify  *fsnotify.Watcher
	// digests holds the hash of each file at its last change. Without it, a command that rewrites
	// identical build output on every start would restart forever.
	digests map[string][sha256.Size]byte
}

// Watch starts watching the program's directory recursively. The caller must close the Watcher.
func (p Program) Watch() (*Watcher, error) {
	notify, err := fsnotify.NewWatcher()
	if err != nil {
		return nil, err
	}
	w := &Watcher{program: p, notify: notify, digests: map[string][sha256.Size]byte{}}
	if _, err := w.add(p.Dir); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	return w, nil
}

// Close ends the watch.
func (w *Watcher) Close() error { return w.notify.Close() }

// Next waits until a source file has changed since the last call, and returns its path relative to the
// program's directory. It returns an error if ctx is done or watching fails.
func (w *Watcher) Next(ctx context.Context) (string, error) {
	var touched []string
	var quiet <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case err := <-w.notify.Errors:
			if errors.Is(err, fsnotify.ErrEventOverflow) {
				return "a file", nil
			}
			return "", err
		case event := <-w.notify.Events:
			files, err := w.sourcesOf(event)
			if err != nil {
				return "", err
			}
			if len(files) > 0 {
				touched = append(touched, files...)
				quiet = time.After(debounce)
			}
		case <-quiet:
			touched = slices.DeleteFunc(touched, w.isUnchanged)
			if len(touched) > 0 {
				return filepath.Rel(w.program.Dir, touched[0])
			}
		}
	}
}

// sourcesOf returns the source files that an event affects. For a new directory, it starts watching the
// directory and returns the source files already in it.
func (w *Watcher) sourcesOf(event fsnotify.Event) ([]string, error) {
	switch {
	case event.Has(fsnotify.Create):
		return w.add(event.Name)
	case event.Op != fsnotify.Chmod && w.isSource(event.Name):
		return []string{event.Name}, nil
	}
	return nil, nil
}

// add watches root and its subdirectories, and returns the source files in them.
func (w *Watcher) add(root string) (sources []string, err error) {
	watched := len(w.notify.WatchList())
	if root == w.program.Dir {
		// The root may be a symbolic link, which WalkDir follows only if the path ends in a separator.
		root += string(filepath.Separator)
	}

	err = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		path = filepath.Clean(path)
		switch {
		case err != nil:
			return ignoreUnreadable(err)
		case !entry.IsDir():
			if w.isSource(path) {
				sources = append(sources, path)
			}
		case path != w.program.Dir && isIgnoredDirectory(path):
			return fs.SkipDir
		case watched == maxWatchedDirectories:
			return fmt.Errorf("%s has more than %d subdirectories: move the function to its own directory", w.program.Dir, maxWatchedDirectories)
		default:
			watched++
			return ignoreUnreadable(w.notify.Add(path))
		}
		return nil
	})
	return sources, err
}

// ignoreUnreadable returns nil if err is about a missing or forbidden path, which the function cannot
// read either. It returns other errors unchanged.
func ignoreUnreadable(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

// isIgnoredDirectory reports whether a directory is hidden or contains dependencies, caches or a copy of the
// runtime.
func isIgnoredDirectory(dir string) bool {
	name := filepath.Base(dir)
	isVirtualEnvironment := isFile(filepath.Join(dir, "pyvenv.cfg"))
	isGenerated := name == "node_modules" || name == "__pycache__" || strings.HasPrefix(name, tempPrefix)
	return strings.HasPrefix(name, ".") || isGenerated || isVirtualEnvironment
}

func (w *Watcher) isSource(path string) bool {
	isCommand := len(w.program.Command) > 0 && path == w.program.resolvePath(w.program.Command[0])
	return isCommand || slices.Contains(sourceExtensions, filepath.Ext(path)) || slices.Contains(sourceNames, filepath.Base(path))
}

// isUnchanged reports whether a file has the same content as at the previous call, and records its current
// hash.
func (w *Watcher) isUnchanged(path string) bool {
	before, hasDigest := w.digests[path]
	w.digests[path] = digestOf(path)
	return hasDigest && w.digests[path] == before
}

// digestOf returns a file's SHA-256 hash, or zero if the file cannot be read.
func digestOf(path string) (digest [sha256.Size]byte) {
	if !isFile(path) { // opening a pipe would block
		return digest
	}

	file, err := os.Open(path)
	if err != nil {
		return digest
	}
	defer func() { _ = file.Close() }() // only read

	hash := sha256.New()
	if _, err := io.Copy(hash, file); err == nil {
		copy(digest[:], hash.Sum(nil))
	}
	return digest
}
