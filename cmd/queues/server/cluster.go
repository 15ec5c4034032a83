package server

import (
	"net"
	"os"

	"queues/engine/monitor"
	"queues/engine/monitor/cluster"
	"queues/engine/upstream"
)

// newCluster creates the service that shares this node's problems with the other nodes. It is idle until
// startConsumers runs.
func (s *Server) newCluster() *cluster.Service {
	// The name is only for display. Its port distinguishes the nodes of one machine.
	host, _ := os.Hostname()
	_, port, _ := net.SplitHostPort(s.Addr())

	return cluster.New(s.engine, cluster.Options{
		Node:      net.JoinHostPort(host, port),
		Notices:   func() []monitor.ServerNotice { return s.status().NodeNotices() },
		Consumers: s.consumers.List,
		Upstreams: func() []upstream.Status { return s.upstreams.All() },
		Log:       s.log,
	})
}
