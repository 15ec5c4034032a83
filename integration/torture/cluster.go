//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"queues/engine/store/postgres/pgtest"
)

// clusterSchema is where the nodes keep their tables.
const clusterSchema = "torture"

// cluster is a set of nodes that share one PostgreSQL database, with a fault-injecting proxy on every
// database link.
type cluster struct {
	// launch starts a node's process.
	launch func(data string, env []string, args ...string) (*server, error)
	nodes  []*node
	// There are two database hosts. The primary is on one, and the standby, if
	// there is any, on the other.
	primary     *pgtest.Server
	standby     *pgtest.Server
	primaryHost int
	replication *pgtest.Proxy
	// disk holds all databases. It is nil if this machine cannot make one.
	disk *disk
	// logs collects the logs of processes that have exited.
	logs strings.Builder
}

// node is a server with its proxies to the two database hosts.
type node struct {
	*server
	proxies []*pgtest.Proxy
	flags   []string
}

// open starts a database without a standby, and one node for each set of flags. The caller must close the
// cluster even after an error.
func (c *cluster) open(ctx context.Context, nodeFlags [][]string) (err error) {
	// A small WAL makes checkpoints come under load, and recovery short.
	settings := []string{"shared_buffers = 32MB", "max_wal_size = 64MB", "min_wal_size = 32MB", "max_connections = 200"}
	// Here the database seldom lives for a minute, which autovacuum waits by default. A crash also
	// resets the counts of dead rows. So deleted bodies would fill the disk.
	settings = append(settings, "autovacuum_naptime = 1s")
	// Only a power loss needs fsync: a killed process leaves its writes with the kernel.
	options := pgtest.ServerOptions{Settings: append(settings, "fsync = off")}
	if c.disk != nil {
		options = pgtest.ServerOptions{Parent: c.disk.dir, Settings: append(settings, "recovery_init_sync_method = syncfs")}
	}

	if c.primary, err = pgtest.NewServer(ctx, options); err != nil {
		return err
	}
	if c.disk != nil {
		if err := c.disk.sync(); err != nil { // initdb has not
			return err
		}
	}

	if c.replication, err = pgtest.NewProxy(""); err != nil {
		return err
	}

	for _, flags := range nodeFlags {
		n := &node{flags: flags}
		c.nodes = append(c.nodes, n)
		for _, target := range []string{c.primary.Addr(), ""} {
			proxy, err := pgtest.NewProxy(target)
			if err != nil {
				return err
			}
			n.proxies = append(n.proxies, proxy)
		}

		if err := c.startNode(n); err != nil {
			return err
		}
	}
	return nil
}

// startNode starts a node that is new or dead, and waits until it serves.
func (c *cluster) startNode(n *node) error {
	store := []string{"--store=" + pgtest.URLOf(n.proxies[0].Addr(), n.proxies[1].Addr()), "--store-schema=" + clusterSchema}
	s, err := c.launch("", nil, append(store, n.flags...)...)
	if err != nil {
		return err
	}
	if n.server != nil {
		c.logs.WriteString(n.Log())
	}
	n.server = s
	return n.Await()
}

// urls returns the URLs of all nodes except the given node, which may be nil.
func (c *cluster) urls(except *node) (urls []string) {
	for _, n := range c.nodes {
		if n != except {
			urls = append(urls, n.URL())
		}
	}
	return urls
}

// forEachProxy calls do for each node's proxy to a database host.
func (c *cluster) forEachProxy(host int, do func(*pgtest.Proxy)) {
	for _, n := range c.nodes {
		do(n.proxies[host])
	}
}

// addStandby puts a new synchronous standby on the free host.
func (c *cluster) addStandby(ctx context.Context) (err error) {
	c.replication.Cut()
	c.replication.Retarget(c.primary.Addr())
	c.replication.Heal()
	if c.standby, err = c.primary.NewStandby(ctx, pgtest.StandbyOptions{Via: c.replication.Addr()}); err != nil {
		return err
	}

	c.forEachProxy(1-c.primaryHost, func(p *pgtest.Proxy) {
		p.Retarget(c.standby.Addr())
		p.Heal()
	})
	return nil
}

// failOver kills the primary and promotes the standby.
func (c *cluster) failOver(ctx context.Context) error {
	if err := errors.Join(c.primary.Kill(), c.standby.Promote(ctx)); err != nil {
		return err
	}
	return c.dropPrimary()
}

// dropPrimary kills and removes a primary whose standby was promoted.
func (c *cluster) dropPrimary() error {
	old := c.primary
	c.primary = c.standby
	c.standby = nil
	c.primaryHost = 1 - c.primaryHost
	c.logs.WriteString(old.Log())
	return old.Close()
}

// saveEvidence kills the primary, and saves its data and all logs in dir as evidence.
func (c *cluster) saveEvidence(dir string) error {
	for _, n := range c.nodes {
		c.logs.WriteString(n.Log())
	}
	c.logs.WriteString(c.primary.Log())
	return errors.Join(c.primary.Kill(), os.CopyFS(filepath.Join(dir, "data"), os.DirFS(c.primary.Dir())),
		os.WriteFile(filepath.Join(dir, "log"), []byte(c.logs.String()), 0o600))
}

// checkAlive returns an error if any node other than the given node has exited.
func (c *cluster) checkAlive(except *node) error {
	for _, n := range c.nodes {
		select {
		case <-n.Done():
			if n != except {
				return fmt.Errorf("a node exited unexpectedly: %w\n%s", n.Err(), n.Log())
			}
		default:
		}
	}
	return nil
}

func (c *cluster) close() (err error) {
	for _, n := range c.nodes {
		if n.server != nil {
			n.Kill()
		}
		for _, proxy := range n.proxies {
			err = errors.Join(err, proxy.Close())
		}
	}

	for _, database := range []*pgtest.Server{c.primary, c.standby} {
		if database != nil {
			err = errors.Join(err, database.Close())
		}
	}

	if c.replication != nil {
		err = errors.Join(err, c.replication.Close())
	}
	if c.disk != nil {
		err = errors.Join(err, c.disk.close(), os.RemoveAll(filepath.Dir(c.disk.dir)))
	}
	return err
}
