package project

import (
	"maps"
	"os"
	"slices"

	"queues/engine/base/configfile"
)

// maxInputs bounds the paths that are watched, because a source can ask for any number of them.
const maxInputs = 2000

// recordInput remembers the state of a file or directory that is about to be read.
func (a *Access) recordInput(path string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, isKnown := a.inputs[path]; !isKnown && len(a.inputs) < maxInputs {
		a.inputs[path], _ = os.Stat(path) // nil for a missing file
	}
}

// Paths returns the files and directories that the source has asked for so far,
// including missing files. A change to any of them can change the result.
func (a *Access) Paths() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Sorted(maps.Keys(a.inputs))
}

func (a *Access) hasRead(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(a.inputs)), func(input os.FileInfo) bool { return os.SameFile(input, info) })
}

// Changed reports whether any of [Access.Paths] has changed since it was first read.
func (a *Access) Changed() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for path, before := range a.inputs {
		now, _ := os.Stat(path) // nil for a missing file
		if !configfile.SameVersion(before, now) {
			return true
		}
	}
	return false
}
