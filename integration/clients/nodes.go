package main

import (
	"cmp"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"queues/gateway/gatewaytest"
	"queues/integration/internal/balancer"
	"queues/integration/internal/harness"
)

// nodes are the servers for one client: one over SQLite, or two over PostgreSQL behind a load balancer.
type nodes struct {
	url     string
	servers []*harness.Process
	// previousLog is the log of the servers that restart has replaced.
	previousLog string
	balancer    *balancer.Balancer
}

// The files of a server that speaks HTTPS.
const (
	certificateFile = "tls.crt"
	privateKeyFile  = "tls.key"
)

// startNodes starts the servers with their data under dir or in a new schema. keys is the path of a keys
// file, or empty.
func (run *runner) startNodes(dir, keys string, c client) (*nodes, error) {
	var flags []string
	if keys != "" {
		flags = append(flags, "--keys="+keys, "--log-level=debug")
	}
	if c.operator {
		flags = append(flags, "--admin=127.0.0.1:0")
	}
	if !c.tls {
		return run.startWith(dir, "http:", flags)
	}

	certificate := filepath.Join(dir, certificateFile)
	privateKey := filepath.Join(dir, privateKeyFile)
	if err := writeCertificate(certificate, privateKey); err != nil {
		return nil, err
	}

	n, err := run.startWith(dir, "https:", append(flags, "--tls-cert="+certificate, "--tls-key="+privateKey))
	if err != nil {
		return nil, err
	}
	n.url = strings.Replace(n.url, "http:", "https:", 1)
	return n, nil
}

// writeCertificate writes a self-signed certificate for loopback, and its key.
func writeCertificate(certificatePath, keyPath string) error {
	certificate, key, err := gatewaytest.NewCertificate("clients")
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(certificatePath, certificate, 0o600), os.WriteFile(keyPath, key, 0o600))
}

// startWith starts the nodes, each with these flags.
func (run *runner) startWith(dir, scheme string, flags []string) (*nodes, error) {
	if run.store == "" {
		s, err := startServer(run.server, flags, "--listen=127.0.0.1:0", "--data="+filepath.Join(dir, "data"))
		if err != nil {
			return nil, err
		}
		return &nodes{url: s.URL(), servers: []*harness.Process{s}}, nil
	}

	d, err := balancer.New()
	if err != nil {
		return nil, err
	}

	n := &nodes{url: d.URL(), balancer: d}
	flags = append(flags, "--public-url="+strings.Replace(d.URL(), "http:", scheme, 1))
	schema := "client_" + strings.ToLower(rand.Text())
	for _, address := range d.Nodes() {
		s, err := startServer(run.server, flags, "--listen="+address, "--store="+run.store, "--store-schema="+schema)
		if err != nil {
			return nil, errors.Join(err, n.stop())
		}
		n.servers = append(n.servers, s)
	}
	return n, nil
}

// startServer starts the server as a user would, and waits until it serves. Its own flags
// say where it listens and keeps its data. A script may subscribe an endpoint on loopback.
func startServer(binary string, shared []string, own ...string) (*harness.Process, error) {
	usual := []string{binary, "serve", "--log-format=json", "--push-to=127.0.0.1/32"}
	s := &harness.Process{Args: harness.WithDefaults(slices.Concat(usual, shared, own), "--admin=off")}
	return s, s.Serve()
}

// restart stops all servers gracefully, and starts them again at the same addresses.
func (n *nodes) restart() error {
	if err := n.stopServers(); err != nil {
		return err
	}
	return n.startAgain()
}

// stopServers sends SIGTERM to each server, and waits for its exit.
func (n *nodes) stopServers() error {
	for _, s := range n.servers {
		if err := errors.Join(s.Stop(), s.LoggedError()); err != nil {
			return err
		}
	}
	return nil
}

// startAgain starts the stopped servers at the same addresses.
func (n *nodes) startAgain() error {
	for i, old := range n.servers {
		args := slices.DeleteFunc(slices.Clone(old.Args), func(arg string) bool {
			return strings.HasPrefix(arg, "--listen=") || strings.HasPrefix(arg, "--admin=")
		})
		args = append(args, "--listen="+old.Addresses().API, "--admin="+cmp.Or(old.Addresses().Admin, "off"))

		s := &harness.Process{Args: args, Env: old.Env}
		if err := s.Serve(); err != nil {
			return err
		}
		n.previousLog += old.Log()
		n.servers[i] = s
	}
	return nil
}

// stop ends the servers. It is an error if one has ended badly or logged an error.
func (n *nodes) stop() (err error) {
	if n.balancer != nil {
		err = n.balancer.Close()
	}
	for _, s := range n.servers {
		err = errors.Join(err, s.Stop(), s.LoggedError())
	}
	return err
}

// log is the logs of the servers, one after the other.
func (n *nodes) log() string {
	var all strings.Builder
	all.WriteString(n.previousLog)
	for _, s := range n.servers {
		all.WriteString(s.Log())
	}
	return all.String()
}

// tail is the end of each log.
func (n *nodes) tail() (lines []string) {
	for _, s := range n.servers {
		lines = append(lines, lastLines(s.Log(), 6)...)
	}
	return lines
}
