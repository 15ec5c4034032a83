package reconcile

import (
	"path/filepath"
	"slices"
	"strings"

	"queues/compat/eventsource"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/base/configfile"
)

// Source describes where a server reads its configuration file.
type Source struct {
	// Path is the file to watch. Its base name is the default owner, and the paths of secrets are relative
	// to its directory.
	Path string
	// InMemory is true if there is no file at Path.
	InMemory bool
	// Read returns the file with its notes. It calls watch for every other file that it depends on.
	Read func(watch func(path string)) (*queuefile.File, []configfile.Problem, error)
	// Home is the default account and region.
	Home engine.Namespace
	// OtherFunctions are the functions that the server has without the file.
	OtherFunctions []eventsource.Function
}

// loaded is a parsed file with resolved secrets.
type loaded struct {
	file      *queuefile.File
	notes     []configfile.Problem
	functions []eventsource.Function
}

// Check loads and validates the file without applying it. It returns all of the server's functions, and
// the warnings about the file. After an error, it returns those that it has found so far.
func (s Source) Check() ([]eventsource.Function, []configfile.Problem, error) {
	l, err := s.load(func(string) {})
	return l.functions, l.notes, err
}

// load reads the file, resolves its secrets and validates its functions. It calls watch with the path of
// each file before reading that file.
func (s Source) load(watch func(path string)) (l loaded, err error) {
	if !s.InMemory {
		watch(s.Path)
	}
	if l.file, l.notes, err = s.Read(watch); err != nil {
		return l, err
	}

	dir := filepath.Dir(s.Path)
	err = l.file.Resolve(func(secret queuefile.Secret) (string, error) {
		if secret.File != "" {
			watch(secret.Path(dir))
		}
		return secret.Read(dir)
	})
	if err != nil {
		return l, err
	}

	l.functions = slices.Concat(s.OtherFunctions, functionsOf(l.file, s.Home))
	return l, eventsource.ValidateFunctions(l.functions)
}

// ending classifies the last characters of a file. A higher value is stronger evidence that the file is
// complete.
type ending int

const (
	midLine ending = iota
	lineBreak
	endMarker
)

func (e ending) String() string { return [...]string{"a word", "a line break", `the line "..."`}[e] }

func endingOf(text string) ending {
	switch {
	case strings.HasSuffix(strings.TrimSpace(text), "\n..."):
		return endMarker
	case strings.HasSuffix(strings.TrimRight(text, " \t"), "\n"):
		return lineBreak
	}
	return midLine
}

// text returns the file's content, or "" if the path is a directory, too large or unreadable.
func (s Source) text() string {
	data, _ := queuefile.ReadFile(s.Path, queuefile.MaxBytes) // load reports the error
	return string(data)
}
