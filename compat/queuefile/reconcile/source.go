package reconcile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"queues/compat/eventsource"
	"queues/compat/queuefile"
	"queues/compat/queuefile/importer"
	"queues/engine"
	"queues/engine/configfile"
)

// Source is the file of a server.
type Source struct {
	Path string
	// Home is the namespace of queues for which the file names none.
	Home engine.Namespace
	// OtherFunctions are the functions that the server has without the file.
	OtherFunctions []eventsource.Function
}

// loaded is a source with its secrets.
type loaded struct {
	file      *queuefile.File
	notes     []configfile.Problem
	functions []eventsource.Function
}

// Functions checks the file, and returns all functions of the server.
func (s Source) Functions() ([]eventsource.Function, error) {
	l, err := s.load(func(string) {})
	return l.functions, err
}

// load calls watch for each file before it reads it.
func (s Source) load(watch func(path string)) (l loaded, err error) {
	watch(s.Path)
	if l.file, l.notes, err = importer.Load(s.Path, importer.Options{Account: s.Home.Account, Region: s.Home.Region, LookupEnv: os.LookupEnv}); err != nil {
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

// ending is how a file ends. A higher one is better proof that the file is complete.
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

// text returns the file's content, or "" for a folder or a file that load will reject.
func (s Source) text() string {
	if info, err := os.Stat(s.Path); err != nil || !info.Mode().IsRegular() || info.Size() > queuefile.MaxBytes {
		return ""
	}
	data, _ := os.ReadFile(s.Path) // load reports the error
	return string(data)
}
