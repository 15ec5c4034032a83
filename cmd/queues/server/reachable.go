package server

import (
	"net"
	"strings"

	"queues/gateway"
)

// endpoint returns the URL of the SQS API for a caller who used that Host.
func (a *App) endpoint(host string) string {
	if a.config.PublicURL != "" {
		return strings.TrimSuffix(a.config.PublicURL, "/")
	}
	return a.urlOf(Reachable(a.Addr(), host))
}

// urlOf returns the URL of an address, under a name that the certificate is valid for.
func (a *App) urlOf(address string) string {
	if name, port, err := net.SplitHostPort(address); err == nil && a.certificate != nil {
		address = net.JoinHostPort(a.certificate.NameFor(name), port)
	}
	return a.scheme() + address
}

// health returns the readiness URL for a caller who used that Host, or "" without an
// admin port. It uses plain HTTP, which always works and avoids certificate mismatches.
func (a *App) health(host string) string {
	if a.adminListener == nil {
		return ""
	}
	return "http://" + Reachable(a.AdminAddr(), host) + "/health/ready"
}

// Reachable returns a listener's address in a form that a client can dial. It replaces
// a wildcard host with the host of known, which may include a port.
func Reachable(address, known string) string {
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
