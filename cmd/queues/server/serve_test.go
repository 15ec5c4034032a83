package server

import (
	"encoding/binary"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/internal/activation"
	"queues/engine/store/sqlite"
)

// portAt is a port at an address.
type portAt struct {
	net.Listener
	address string
}

func (p portAt) Addr() net.Addr {
	addr, _ := net.ResolveTCPAddr("tcp", p.address)
	return addr
}

// An inherited port is subject to the same rules as --listen.
func TestInheritPorts(t *testing.T) {
	t.Parallel()
	loopback := portAt{address: "127.0.0.1:1"}
	everywhere := portAt{address: "0.0.0.0:2"}
	for name, test := range map[string]struct {
		ports    activation.Ports
		insecure bool
		want     string
	}{
		"None":             {activation.Ports{}, false, ""},
		"Loopback":         {activation.Ports{API: loopback, Admin: portAt{address: "127.0.0.1:3"}}, false, ""},
		"Everywhere":       {activation.Ports{API: everywhere}, false, "--listen: other machines can reach 0.0.0.0:2"},
		"AdminEverywhere":  {activation.Ports{API: loopback, Admin: everywhere}, false, "--admin: other machines can reach 0.0.0.0:2"},
		"InsecureAnywhere": {activation.Ports{API: everywhere, Inherited: true}, true, ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := Config{Insecure: test.insecure}
			err := c.inheritPorts(test.ports)
			if test.want == "" && err != nil {
				t.Errorf("inheritPorts() = %v, want no error", err)
			}
			if test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("inheritPorts() = %v, want an error that contains %q", err, test.want)
			}
			if err != nil {
				return
			}

			if c.Listener != test.ports.API {
				t.Errorf("inheritPorts() set Listener to %v, want %v", c.Listener, test.ports.API)
			}
			if c.AdminListener != test.ports.Admin {
				t.Errorf("inheritPorts() set AdminListener to %v, want %v", c.AdminListener, test.ports.Admin)
			}
			if c.PortsStay != test.ports.Inherited {
				t.Errorf("inheritPorts() set PortsStay to %v, want %v", c.PortsStay, test.ports.Inherited)
			}
		})
	}
}

func TestDryRunRejectsDataOfAnotherFormat(t *testing.T) {
	t.Parallel()
	const userVersionOffset, applicationIDOffset = 60, 68 // in the header of a SQLite file
	for want, offset := range map[string]int{"newer version": userVersionOffset, "another program": applicationIDOffset} {
		t.Run(want, func(t *testing.T) {
			r := run(t, onFreePorts(t))
			noErrors(t, r.End(t))
			path := filepath.Join(r.config.Data, sqlite.DataName)
			data, err := os.ReadFile(path)
			noErrors(t, err)
			binary.BigEndian.PutUint32(data[offset:], 99)
			noErrors(t, os.WriteFile(path, data, 0o600))
			wantExit(t, 1, want, "serve", "--dry-run", "--data", r.config.Data)
		})
	}
}

// A dry run finds what would stop a start, while a server has the ports and the data.
func TestDryRun(t *testing.T) {
	t.Parallel()
	r := run(t, onFreePorts(t))
	broken := filepath.Join(t.TempDir(), "broken")
	if err := os.WriteFile(broken, []byte("principles:"), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"serve", "--dry-run", "--listen", r.Addr(), "--data", r.config.Data}
	wantExit(t, 0, "no problems found", args...)
	wantExit(t, 1, "unknown field", append(args, "--keys", broken)...)
	wantExit(t, 1, "not a valid certificate and key", append(args, "--tls-cert", broken, "--tls-key", broken)...)
	wantExit(t, 2, "unknown flag --gone", append(args, "--gone")...)
}
