//go:build unix

package activation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// tryTimeout is how long a new program may take for its dry run.
const tryTimeout = 10 * time.Second

// Successor is the program that will replace this one, and the ports kept open for it.
type Successor struct {
	// Stay is true when somebody else keeps the ports open too.
	Stay    bool
	program string
	// ports are the server's own, and from firstFunction on those of functions.
	ports         []*os.File
	firstFunction int
}

// Prepare finds the program at its original path, which may now hold a newer version.
// It runs it with the current arguments plus the dryRun flag, to check that it would
// start. The ports then stay open until Start or Close, even if their listeners close.
func Prepare(ctx context.Context, dryRun string, ports, functions []net.Listener) (*Successor, error) {
	program, err := exec.LookPath(os.Args[0])
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	if out, err := exec.CommandContext(ctx, program, append(slices.Clone(os.Args[1:]), dryRun)...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s would not start: %w: %s", program, err, bytes.TrimSpace(out))
	}
	s := &Successor{program: program, firstFunction: len(ports)}
	for _, l := range slices.Concat(ports, functions) {
		filer, ok := l.(interface{ File() (*os.File, error) })
		if !ok {
			return nil, errors.Join(fmt.Errorf("a port is a %T, not a socket", l), s.Close())
		}
		file, err := filer.File()
		if err != nil {
			return nil, errors.Join(err, s.Close())
		}
		s.ports = append(s.ports, file)
	}
	return s, nil
}

// Close releases the ports.
func (s *Successor) Close() error {
	var errs []error
	for _, file := range s.ports {
		errs = append(errs, file.Close())
	}
	return errors.Join(errs...)
}

// Start execs the new program with the same arguments, passing on only the ports. It
// returns only on error, after closing them.
func (s *Successor) Start() error {
	value := []string{strconv.Itoa(os.Getpid()), strconv.FormatBool(s.Stay)}
	for i, file := range s.ports {
		raw, err := file.SyscallConn()
		if err != nil {
			return errors.Join(err, s.Close())
		}
		var kept error
		err = raw.Control(func(fd uintptr) {
			_, kept = unix.FcntlInt(fd, unix.F_SETFD, 0) // not to be closed by exec
			value = append(value, strconv.Itoa(int(fd)))
		})
		if err := errors.Join(err, kept); err != nil {
			return errors.Join(err, s.Close())
		}
		if i >= s.firstFunction {
			value[len(value)-1] += ":" + functionName
		}
	}
	err := syscall.Exec(s.program, os.Args, append(os.Environ(), ownVariable+"="+strings.Join(value, " ")))
	return errors.Join(fmt.Errorf("%s does not start: %w", s.program, err), s.Close())
}
