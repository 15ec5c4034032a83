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

// auditFile appends to the file at path, and reopens the path if the file was removed or rotated. Only one
// goroutine may write at a time.
type auditFile struct {
	path string
	file atomic.Pointer[os.File]
}

// Write appends complete lines. A write to a blocked pipe fails after stallTimeout.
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

// removePartialLine truncates an incomplete last line after a failed write, because the retry may go to a
// different file. It returns the number of bytes removed, which is zero for a pipe.
func removePartialLine(file *os.File, written []byte) int {
	partial := len(written) - bytes.LastIndexByte(written, '\n') - 1
	if partial == 0 {
		return 0
	}

	info, err := file.Stat()
	if err != nil {
		return 0
	}
	if err := file.Truncate(info.Size() - int64(partial)); err != nil {
		return 0
	}
	return partial
}

// open returns the file that is currently at f.path, opening or creating it if necessary.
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

// replace makes file, which may be nil, the current file and closes the previous file.
func (f *auditFile) replace(file *os.File) error {
	old := f.file.Swap(file)
	if old == nil {
		return nil
	}
	return old.Close()
}

// hasPath reports whether path still refers to the open file.
func hasPath(file *os.File, path string) bool {
	opened, err := file.Stat()
	if err != nil {
		return false
	}
	atPath, err := os.Stat(path)
	if err != nil {
		return false
	}
	return os.SameFile(opened, atPath)
}

// makePrivate restricts a regular file's permissions to its owner. Pipes and devices are not changed.
func makePrivate(file *os.File) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return nil
	}

	if system.Mode(info).Perm()&0o077 != 0 {
		return file.Chmod(0o600)
	}
	return system.Restrict(file.Name())
}

// isTemporary reports whether opening a file failed because the disk is full or a pipe has no reader.
// Neither prevents startup: the server may be needed to free disk space, and the reader may start later.
func isTemporary(err error) bool { return system.IsDiskFull(err) || errors.Is(err, syscall.ENXIO) }

// checkAuditLog checks the path of --audit-log for a dry run, without creating the file. It does not open
// a pipe, because closing it would signal EOF to the reader.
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
