package queuefile

import (
	"fmt"
	"os"

	"queues/engine/base/configfile"
	"queues/engine/base/textfile"
)

// ReadFile is [textfile.Read] for a path that a project or a watched configuration names. It reads only regular files.
func ReadFile(path string, maxBytes int) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil: // opening the file reports the cause
	case !info.Mode().IsRegular(): // opening a pipe would block until somebody writes to it
		return nil, fmt.Errorf("%s is not a regular file", path)
	case info.Size() == 0: // files in /proc have this size, and a project must not read this process's environment
		return nil, nil
	}
	return textfile.Read(path, maxBytes)
}

// WarnIfEmpty returns a warning about the file at path if f declares nothing.
func (f *File) WarnIfEmpty(path string) []configfile.Problem {
	if len(f.Queues)+len(f.Topics)+len(f.Functions)+len(f.Alarms)+len(f.Channels)+len(f.Namespaces) > 0 {
		return nil
	}
	return []configfile.Problem{{File: path, Text: "found no queues or topics to create"}}
}
