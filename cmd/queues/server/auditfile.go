package server

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"queues/engine/base/system"
)

// auditFile appends to whichever file has a path at the time, so no line goes to one that was
// removed or rotated. Only one goroutine writes at a time.
type auditFile struct {
	path string
	file atomic.Pointer[os.File]
}

// Write appends lines. It fails if a pipe does not take them in time.
func (f *auditFile) Write(lines []byte) (int, error) {
	file, err := f.open()
	if err != nil {
		return 0, err
	}
	_ = file.SetWriteDeadline(time.Now().Add(stallTimeout)) // only pipes have deadlines
	n, err := file.Write(lines)
	if err != nil {
		n -= removePartialLine(file, lines[:n])
	}
	return n, err
}

// removePartialLine cuts off the part of a line that a full disk has taken, since its rest may go
// to another file. It returns the number of bytes, which is zero for a pipe.
func removePartialLine(file *os.File, written []byte) int {
	partial := len(written) - bytes.LastIndexByte(written, '\n') - 1
	info, err := file.Stat()
	if partial == 0 || err != nil {
		return 0
	}
	if err := file.Truncate(info.Size() - int64(partial)); err != nil {
		return 0
	}
	return partial
}

// open returns the file that has the path, and creates it if there is none.
func (f *auditFile) open() (*os.File, error) {
	current := f.file.Load()
	if current != nil && hasPath(current, f.path) {
		return current, nil
	}
	// Without O_NONBLOCK, the open of a pipe would wait for a reader.
	file, err := system.OpenFile(f.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE|syscall.O_NONBLOCK, 0o600)
	if err != nil {
		return nil, errors.Join(err, f.replace(nil))
	}
	if err := makePrivate(file); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, f.replace(file)
}

// replace closes the open file, and keeps another or nil.
func (f *auditFile) replace(file *os.File) error {
	old := f.file.Swap(file)
	if old == nil {
		return nil
	}
	return old.Close()
}

func hasPath(file *os.File, path string) bool {
	opened, openedErr := file.Stat()
	named, namedErr := os.Stat(path)
	return openedErr == nil && namedErr == nil && os.SameFile(opened, named)
}

// makePrivate closes a regular file to all but its owner. Pipes and devices keep their mode.
func makePrivate(file *os.File) error {
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return err
	}
	if system.Mode(info).Perm()&0o077 != 0 {
		return file.Chmod(0o600)
	}
	return system.Restrict(file.Name())
}

// isTemporary reports whether an open failed for a full disk, or for a pipe without a reader. Neither
// stops a start: the server may be needed to free the disk, and the reader may start after it.
func isTemporary(err error) bool { return system.IsDiskFull(err) || errors.Is(err, syscall.ENXIO) }

// checkAuditLog reports what would stop a start. It creates nothing, and leaves a pipe alone: its
// reader would take the close for the end.
func (c Config) checkAuditLog() error {
	if c.AuditLog == "" || c.AuditLog == standardOutput {
		return nil
	}
	info, err := os.Stat(c.AuditLog)
	switch {
	case errors.Is(err, os.ErrNotExist):
		_, err = os.Stat(filepath.Dir(c.AuditLog))
	case err == nil && info.Mode()&os.ModeNamedPipe == 0:
		err = checkWritable(c.AuditLog)
	}
	if err != nil {
		return fmt.Errorf("--audit-log: %w", err)
	}
	return nil
}

func checkWritable(path string) error {
	file, err := system.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	return file.Close()
}
