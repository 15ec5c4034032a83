package queuefile

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"queues/engine/base/configfile"
)

// ReadFile returns the content of a regular file of at most maxBytes, without a byte order mark.
func ReadFile(path string, maxBytes int) ([]byte, error) {
	// Opening a pipe would block until somebody writes to it.
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}

	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // only read

	info, err := f.Stat()
	if err != nil {
		return nil, err
	}

	// Files in /proc report a size of 0, so this limit keeps a project from reading this process's
	// environment.
	data, err := io.ReadAll(io.LimitReader(f, min(info.Size(), int64(maxBytes)+1)))
	if err != nil {
		return nil, err
	}
	if len(data) > maxBytes {
		return nil, fmt.Errorf("%s is larger than %d MiB", path, maxBytes>>20)
	}
	return bytes.TrimPrefix(data, []byte("\uFEFF")), nil
}

// WarnIfEmpty returns a warning about the file at path if f declares nothing.
func (f *File) WarnIfEmpty(path string) []configfile.Problem {
	if len(f.Queues)+len(f.Topics)+len(f.Functions)+len(f.Alarms)+len(f.Channels)+len(f.Namespaces) > 0 {
		return nil
	}
	return []configfile.Problem{{File: path, Text: "found no queues or topics to create"}}
}
