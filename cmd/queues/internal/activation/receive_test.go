//go:build unix

package activation

import (
	"net"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// socket opens a port and returns another descriptor of it, which the code under test
// closes.
func socket(t *testing.T) (number int, address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	raw, err := l.(*net.TCPListener).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	err = raw.Control(func(fd uintptr) { number, err = unix.Dup(int(fd)) })
	if err != nil {
		t.Fatal(err)
	}
	return number, l.Addr().String()
}

// Sockets are told apart by name, and without one by their order.
func TestAssign(t *testing.T) {
	for _, test := range []struct {
		names string
		// api and admin are which of the sockets are these ports; -1 for none.
		api   int
		admin int
		err   string
	}{
		{names: "", api: 0, admin: -1},
		{names: "queues.socket:queues.socket", api: 0, admin: 1},
		{names: "admin:api", api: 1, admin: 0},
		{names: "admin", api: -1, admin: 0},
		{names: "admin:admin", err: "2 sockets were inherited"},
		{names: "a:b:c", err: "3 sockets were inherited"},
	} {
		names := strings.Split(test.names, ":")
		numbers := make([]int, len(names))
		addresses := make([]string, len(names))
		for i := range names {
			numbers[i], addresses[i] = socket(t)
		}

		p, err := assign(numbers, names)
		for port, want := range map[net.Listener]int{p.API: test.api, p.Admin: test.admin} {
			if port == nil {
				continue
			}
			if test.err == "" && (want < 0 || port.Addr().String() != addresses[want]) {
				t.Errorf("assign(%q) chose %s, want the socket at index %d of %v", names, port.Addr(), want, addresses)
			}
			port.Close()
		}
		if test.err == "" && (err != nil || (p.API == nil) != (test.api < 0) || (p.Admin == nil) != (test.admin < 0)) ||
			test.err != "" && (err == nil || !strings.Contains(err.Error(), test.err)) {
			t.Errorf("assign(%q) = %+v, %v; want %+v", names, p, err, test)
		}
	}
}

// A descriptor that is not a listening socket is refused. Inheriting none is fine.
func TestReceive(t *testing.T) {
	if p, err := Receive(); p.API != nil || p.Admin != nil || p.Functions != nil || p.Inherited || err != nil {
		t.Errorf("Receive() without sockets = %+v, %v; want no ports and no error", p, err)
	}

	file, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := listener(int(file.Fd())); err == nil || !strings.Contains(err.Error(), "is not a socket") {
		t.Errorf("listener(%s) returned %v, want an error that it is not a socket", os.DevNull, err)
	}
}
