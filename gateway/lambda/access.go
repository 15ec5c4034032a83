package lambda

import (
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"queues/gateway"
)

// guardedListener closes connections from unlisted networks immediately, so that they
// cannot use up the connections that workers need.
type guardedListener struct {
	net.Listener
	access Access
	log    *slog.Logger
	warned time.Time
}

func (l *guardedListener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if l.access.allowsPeer(c.RemoteAddr()) {
			return c, nil
		}

		if time.Since(l.warned) >= time.Minute {
			l.warned = time.Now()
			l.log.Warn("a connection to a function's port was refused: if it is a worker's, list its network in --lambda-from",
				slog.String("remote", c.RemoteAddr().String()))
		}
		_ = c.Close() // nothing was written
	}
}

func (a Access) allowsPeer(peer net.Addr) bool {
	from, err := netip.ParseAddrPort(peer.String())
	if err != nil {
		return false
	}
	addr := from.Addr().Unmap().WithZone("")
	if len(a.From) == 0 {
		return addr.IsLoopback()
	}
	return slices.ContainsFunc(a.From, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// checkBrowser returns the reason to suspect that a web page sent the request, or "".
func (a Access) checkBrowser(r *http.Request) string {
	h := r.Header
	if h["Origin"] != nil || h["Referer"] != nil || h["Sec-Fetch-Site"] != nil || strings.HasPrefix(r.UserAgent(), "Mozilla/") {
		return "This port serves Lambda functions, not browsers."
	}
	if !a.allowsHost(r.Host) {
		return "The Host is a public name, which a web page could point at this port. List it in the server's --lambda-host."
	}
	return ""
}

// allowsHost reports whether host is listed, or is a name that an attacker cannot register.
func (a Access) allowsHost(host string) bool {
	name := gateway.HostName(host)
	listed := slices.ContainsFunc(a.Hosts, func(own string) bool { return strings.EqualFold(own, name) })
	return listed || !gateway.IsPublicName(name)
}
