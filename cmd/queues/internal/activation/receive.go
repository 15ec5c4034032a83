package activation

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"queues/engine/base/system"
)

// Ports holds a server's listening sockets. A listener is nil if its socket was not inherited.
type Ports struct {
	API   net.Listener
	Admin net.Listener
	// Functions are the ports of the Lambda Runtime API.
	Functions []net.Listener
	// Inherited is true if any socket was inherited. The supervisor keeps it open after the server exits.
	Inherited bool
}

// adminName is the name of the admin port's socket. Of the sockets without a known
// name, the first is the API port and the second the admin port.
const adminName = "admin"

// functionName is the name of every socket for the Lambda Runtime API.
const functionName = "lambda"

// firstSocket is the file descriptor of the first inherited socket (SD_LISTEN_FDS_START).
const firstSocket = 3

// The environment variables that describe the sockets.
const (
	pidVariable   = "LISTEN_PID"
	countVariable = "LISTEN_FDS"
	namesVariable = "LISTEN_FDNAMES"
)

// Receive returns the inherited sockets and unsets the LISTEN_* environment variables. Call it only once.
// Without socket activation it returns the zero Ports.
func Receive() (Ports, error) {
	var numbers []int
	var names []string
	if os.Getenv(pidVariable) == strconv.Itoa(os.Getpid()) {
		count, err := strconv.Atoi(os.Getenv(countVariable))
		if err != nil {
			return Ports{}, fmt.Errorf("%s: %w", countVariable, err)
		}
		for i := range count {
			numbers = append(numbers, firstSocket+i)
		}
		names = strings.Split(os.Getenv(namesVariable), ":")
	}

	var errs []error
	for _, name := range []string{pidVariable, countVariable, namesVariable} {
		errs = append(errs, os.Unsetenv(name))
	}
	if err := errors.Join(errs...); err != nil {
		return Ports{}, err
	}

	p, err := assign(numbers, names)
	p.Inherited = len(numbers) > 0 // even after an error, because the caller also checks the ports against its flags
	return p, err
}

// assign converts descriptors to listeners and assigns their roles.
func assign(numbers []int, names []string) (Ports, error) {
	var p Ports
	for i, number := range numbers {
		l, err := listener(number)
		if err != nil {
			return p, err
		}

		isAdmin := i < len(names) && names[i] == adminName
		switch {
		case i < len(names) && names[i] == functionName:
			p.Functions = append(p.Functions, l)
		case !isAdmin && p.API == nil:
			p.API = l
		case p.Admin == nil:
			p.Admin = l
		default:
			return p, fmt.Errorf("%d sockets were inherited: expected at most one for the API port and one named %q", len(numbers), adminName)
		}
	}
	return p, nil
}

// listener converts the file descriptor of a listening socket to a net.Listener, and closes the
// descriptor.
func listener(number int) (net.Listener, error) {
	listens, err := system.Listens(number)
	if err != nil {
		return nil, fmt.Errorf("inherited file descriptor %d is not a socket: %w", number, err)
	}
	if !listens {
		return nil, fmt.Errorf("inherited socket %d does not listen: the systemd socket unit needs ListenStream= and Accept=no", number)
	}
	file := os.NewFile(uintptr(number), "port")
	l, err := net.FileListener(file)
	return l, errors.Join(err, file.Close()) // the listener has a copy
}
