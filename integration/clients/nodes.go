package main

import (
	"crypto/rand"
	"errors"
	"path/filepath"
	"strings"

	"queues/integration/internal/balancer"
	"queues/integration/internal/harness"
)

// nodes serve one client: a server over a folder, or two over a database that take its
// requests in turns.
type nodes struct {
	url      string
	servers  []*harness.Process
	balancer *balancer.Balancer
}

// startNodes starts them with their data below dir, or in a new schema. The keys file
// is empty for none.
func (p *program) startNodes(dir, keys string) (*nodes, error) {
	if p.store == "" {
		s, err := startServer(p.server, keys, "--listen=127.0.0.1:0", "--data="+filepath.Join(dir, "data"))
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
	schema := "client_" + strings.ToLower(rand.Text())
	for _, address := range d.Nodes() {
		s, err := startServer(p.server, keys, "--listen="+address, "--store="+p.store, "--store-schema="+schema)
		if err != nil {
			return nil, errors.Join(err, n.stop())
		}
		n.servers = append(n.servers, s)
	}
	return n, nil
}

// startServer starts the server with flags for its address and its data, as a user would, and
// waits until it serves. The keys file is empty for none.
func startServer(binary, keys string, flags ...string) (*harness.Process, error) {
	s := &harness.Process{Args: append([]string{binary, "serve", "--admin=off", "--log-format=json"}, flags...)}
	if keys != "" {
		s.Args = append(s.Args, "--keys="+keys, "--log-level=debug")
	}
	return s, s.Serve()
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
