package push

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	maxEndpointBytes = 2048
	lookupTimeout    = 2 * time.Second
)

// addressError says why an address is rejected.
type addressError string

func (e addressError) Error() string { return string(e) }

const (
	errForbidden addressError = "link-local, metadata, multicast and unspecified addresses are never allowed"
	errOwnPort   addressError = "the address is a port of this server"
	errPrivate   addressError = "the address is not public: that needs queue:Operate, or its network in --push-to"
	errPlainHTTP addressError = "use https: plain HTTP needs queue:Operate, or the endpoint's network in --push-to"

	errPlainUpstream addressError = "use https: plain HTTP works only on this machine, and in the networks of --push-to"
)

type networks []netip.Prefix

func networksOf(texts ...string) (n networks) {
	for _, text := range texts {
		n = append(n, netip.MustParsePrefix(text))
	}
	return n
}

func (n networks) contains(a netip.Addr) bool {
	return slices.ContainsFunc(n, func(p netip.Prefix) bool { return p.Contains(a) })
}

var (
	forbidden = networksOf(
		"169.254.0.0/16", "fe80::/10", // link-local, where most clouds have their metadata
		"fd00:ec2::/32",      // AWS
		"fd20:ce::254/128",   // Google
		"168.63.129.16/32",   // Azure
		"100.100.100.200/32", // Alibaba
		"fd00:100::100:200/128",
		"100.96.0.96/32", // Volcengine
		"192.0.0.192/32", // Oracle
		"fd00:c1::a9fe:a9fe/128",
		"fd00:42::42/128",       // Scaleway
		"fd00:a9fe:a9fe::1/128", // Akamai
		"0.0.0.0/8", "::/128", "224.0.0.0/4", "ff00::/8", "255.255.255.255/32",
	)
	metadataNames = []string{"metadata.google.internal", "metadata.goog", "metadata.tencentyun.com", "metadata.platformequinix.com", "metadata.packet.net"}

	// An address is public if it is in global and not in reserved.
	global   = networksOf("0.0.0.0/0", "2000::/3", "64:ff9b::/96")
	reserved = networksOf(
		"10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "172.16.0.0/12", "192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24", "192.168.0.0/16",
		"198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "240.0.0.0/4", "2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20",
	)

	endsInIPv4 = networksOf("64:ff9b::/96", "64:ff9b:1::/48", "::/96", "::ffff:0:0:0/96") // NAT64, and two older forms
	sixToFour  = netip.MustParsePrefix("2002::/16")
	teredo     = netip.MustParsePrefix("2001::/32")
)

// embeddedIPv4 returns the IPv4 address inside a NAT64, 6to4 or Teredo address. It returns other addresses
// unchanged.
func embeddedIPv4(a netip.Addr) netip.Addr {
	b := a.As16()
	switch {
	case endsInIPv4.contains(a) && !a.IsLoopback():
		return netip.AddrFrom4([4]byte(b[12:]))
	case sixToFour.Contains(a):
		return netip.AddrFrom4([4]byte(b[2:]))
	case teredo.Contains(a):
		return netip.AddrFrom4([4]byte{^b[12], ^b[13], ^b[14], ^b[15]})
	}
	return a
}

// addressPolicy determines which IP addresses an endpoint may resolve to. "Listed" refers to [Options.Allowed].
type addressPolicy uint8

const (
	listedOnly addressPolicy = iota
	listedOrPublic
	anywhere
	// listedOrLoopback applies to an upstream without TLS.
	listedOrLoopback
)

// addressPolicyFor returns the address policy for an endpoint. An untrusted endpoint may use public addresses only
// with HTTPS.
func addressPolicyFor(u *url.URL, trusted bool) addressPolicy {
	switch {
	case trusted:
		return anywhere
	case u.Scheme == "https":
		return listedOrPublic
	}
	return listedOnly
}

// checkAddress returns an addressError if policy r does not allow connecting to the address. Cloud
// metadata addresses and the server's own ports are never allowed.
func (p *Pusher) checkAddress(to netip.AddrPort, r addressPolicy) error {
	a := to.Addr().WithZone("").Unmap() // no prefix contains an address with a zone
	inner := embeddedIPv4(a)
	switch {
	case forbidden.contains(a), forbidden.contains(inner):
		return errForbidden
	case p.listensOn(inner, to.Port()), p.listensOn(a, to.Port()):
		return errOwnPort
	case r == anywhere, networks(p.options.Allowed).contains(a):
		return nil
	case r == listedOrLoopback && a.IsLoopback():
		return nil
	case r == listedOrLoopback:
		return errPlainUpstream
	case !global.contains(a), reserved.contains(a), reserved.contains(inner):
		return errPrivate
	case r == listedOnly:
		return errPlainHTTP
	}
	return nil
}

// listensOn reports whether this server listens on the address and port. Pushing to it is unsafe, because
// the server trusts local callers.
func (p *Pusher) listensOn(a netip.Addr, port uint16) bool {
	return p.options.Own != nil && slices.ContainsFunc(p.options.Own(), func(own net.Addr) bool {
		tcp, ok := own.(*net.TCPAddr)
		if !ok || tcp.Port != int(port) {
			return false
		}
		if tcp.IP.Equal(a.AsSlice()) {
			return true
		}
		return tcp.IP.IsUnspecified() && mayBeLocal(a)
	})
}

// mayBeLocal reports whether a belongs to this machine. It returns true if the interfaces cannot be
// listed.
func mayBeLocal(a netip.Addr) bool {
	local, err := net.InterfaceAddrs()
	return err != nil || a.IsLoopback() || slices.ContainsFunc(local, func(l net.Addr) bool {
		network, ok := l.(*net.IPNet)
		return ok && network.IP.Equal(a.AsSlice())
	})
}

// CheckEndpoint returns an error if the endpoint is not allowed. It accepts a name that
// does not resolve yet, because every connection is checked again.
func (p *Pusher) CheckEndpoint(endpoint string, trusted bool) error {
	u, port, err := parseEndpoint(endpoint)
	if err != nil {
		return err
	}

	r := addressPolicyFor(u, trusted)
	for _, a := range p.addressesOf(u.Hostname(), trusted) {
		err = p.checkAddress(netip.AddrPortFrom(a, port), r)
		if err == nil {
			return nil
		}
	}

	if err == nil && r == listedOnly && len(p.options.Allowed) == 0 {
		return errPlainHTTP
	}
	return err
}

// UpstreamTransport returns the HTTP transport for an upstream queue, or an error if its URL is not
// allowed. The transport checks the address of every connection again.
func (p *Pusher) UpstreamTransport(queueURL string) (http.RoundTripper, error) {
	u, port, err := parseEndpoint(queueURL)
	if err != nil {
		return nil, err
	}

	r := anywhere
	if u.Scheme != "https" {
		r = listedOrLoopback
	}

	host := u.Hostname()
	if host == "localhost" {
		host = "127.0.0.1"
	}
	if a, notAddress := netip.ParseAddr(host); notAddress == nil {
		if err := p.checkAddress(netip.AddrPortFrom(a, port), r); err != nil {
			return nil, err
		}
	} else if r == listedOrLoopback && len(p.options.Allowed) == 0 && !strings.Contains("."+host+".", ".localhost.") {
		return nil, errPlainUpstream
	}
	return p.upstreams[r], nil
}

// addressesOf returns the known addresses of a host. Trusted names are not resolved, so the
// server's own configuration never waits for DNS.
func (p *Pusher) addressesOf(host string, trusted bool) []netip.Addr {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a}
	}
	if trusted || p.options.Dial != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	found, _ := p.lookup(ctx, "ip", host) // the first delivery reports a name that still does not resolve
	return found
}

// parseEndpoint validates an HTTP or HTTPS URL, and returns it with its explicit or default port.
func parseEndpoint(endpoint string) (*url.URL, uint16, error) {
	if len(endpoint) > maxEndpointBytes {
		return nil, 0, errors.New("the URL is longer than 2048 bytes")
	}

	u, err := url.Parse(endpoint)
	switch {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "", strings.Contains(endpoint, " "):
		return nil, 0, errors.New("write a URL like https://example.com/jobs")
	case u.User != nil:
		return nil, 0, errors.New("the URL has a user or password: set an Authorization header instead")
	case strings.Contains(endpoint, "#"):
		return nil, 0, errors.New("the URL has a fragment (#), which would not be sent")
	}
	if err := checkHost(u.Hostname()); err != nil {
		return nil, 0, err
	}

	switch {
	case u.Port() == "" && u.Scheme == "https":
		return u, 443, nil
	case u.Port() == "":
		return u, 80, nil
	}

	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if err != nil || port == 0 {
		return nil, 0, errors.New("the port must be 1 to 65535")
	}
	return u, uint16(port), nil
}

// checkHost rejects nonstandard IPv4 notations, non-ASCII names and the names of cloud metadata services.
func checkHost(host string) error {
	if _, err := netip.ParseAddr(host); err == nil {
		return nil
	}

	name := strings.TrimSuffix(strings.ToLower(host), ".")
	// Some resolvers read 2130706433, 127.1 and 0x7f000001 as addresses.
	_, notNumber := strconv.ParseUint(name[strings.LastIndexByte(name, '.')+1:], 0, 32)
	switch {
	case notNumber == nil:
		return errors.New("write an IPv4 address as four decimal numbers")
	case strings.ContainsFunc(host, func(r rune) bool { return r > '~' }):
		return errors.New("write an international host name in its ASCII form (xn--)")
	case slices.Contains(metadataNames, name):
		return errForbidden
	}
	return nil
}
