package app

import (
	"net"
	"strings"

	"queues/gateway"
)

// endpoint is the URL of the SQS API for a caller who knows this server by a
// Host header.
func (a *App) endpoint(host string) string {
	if a.config.PublicURL != "" {
		return strings.TrimSuffix(a.config.PublicURL, "/")
	}
	return a.urlOf(reachable(a.Addr(), host))
}

// urlOf returns the URL of an address, under a name that the certificate is valid for.
func (a *App) urlOf(address string) string {
	if name, port, err := net.SplitHostPort(address); err == nil && a.certificate != nil {
		address = net.JoinHostPort(a.certificate.NameFor(name), port)
	}
	return a.scheme() + address
}

// health is the URL of readiness for such a caller; empty without an admin port. It
// is answered without TLS too, by which no certificate can be wrong for it.
func (a *App) health(host string) string {
	if a.adminListener == nil {
		return ""
	}
	return "http://" + reachable(a.AdminAddr(), host) + "/health/ready"
}

// reachable gives the address of a listener that a client can use: one on all
// addresses is on the host by which the client knows this server already, with
// or without a port.
func reachable(address, known string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	if host != "" && !net.ParseIP(host).IsUnspecified() {
		return address
	}
	host = "localhost"
	if gateway.IsHost(known) {
		host = known
		if name, _, err := net.SplitHostPort(known); err == nil {
			host = name
		}
	}
	return net.JoinHostPort(strings.Trim(host, "[]"), port)
}
