package gateway

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// maxCORSHeaders is the maximum length of Access-Control-Request-Headers, in bytes.
const maxCORSHeaders = 2 << 10

// admitOrigin returns false for cross-site browser requests of any method, because
// forms and images need no preflight. It admits a listed origin and sets its CORS
// header. Clients other than browsers send none of the headers checked here.
func (ex *Exchange) admitOrigin() bool {
	origins := ex.Request.Header["Origin"]
	sites := ex.Request.Header["Sec-Fetch-Site"]
	if len(ex.server.origins) > 0 {
		ex.w.Header().Add("Vary", "Origin")
	}

	if len(origins) == 0 && len(sites) == 0 {
		return true
	}
	if len(origins) > 1 || len(sites) > 1 {
		return false
	}

	if len(origins) == 1 && ex.server.allowsOrigin(origins[0]) {
		ex.w.Header().Set("Access-Control-Allow-Origin", origins[0])
		ex.originAllowed = true
		return true
	}

	site := FetchSite(ex.Request.Header)
	if len(sites) == 1 && site != "same-origin" && site != "none" {
		return false
	}
	if len(origins) == 1 {
		return ex.server.isOwnOrigin(origins[0], ex.peer)
	}
	return site != "same-origin" || ex.server.isOwnOrigin("http://"+ex.peer.host, ex.peer)
}

func (s *Server) allowsOrigin(origin string) bool {
	isListed := origin != "" && s.origins[strings.ToLower(origin)]
	return isListed || s.origins["*"]
}

// FetchSite returns a request's Sec-Fetch-Site, or "" if it has none. It returns
// "cross-site" for a prefetch that claims to come from the user: Chromium labels those
// "none" even when another site's speculation rules ask for them.
func FetchSite(h http.Header) string {
	site := h.Get("Sec-Fetch-Site")
	if site == "none" && h["Sec-Purpose"] != nil {
		return "cross-site"
	}
	return site
}

// HostName returns the host of host[:port] in lower case, without a final dot.
func HostName(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.TrimSuffix(strings.ToLower(host), ".")
}

// privateDomains are the top-level domains in which nobody can register a name.
var privateDomains = []string{".localhost", ".internal", ".local", ".svc"}

// IsPublicName reports whether an attacker could register name, a result of [HostName], in public DNS. It
// is false for IP addresses, names without a dot, and names in .localhost, .internal, .local and .svc.
func IsPublicName(name string) bool {
	if _, err := netip.ParseAddr(name); err == nil {
		return false
	}
	dot := strings.LastIndexByte(name, '.')
	return dot >= 0 && !slices.Contains(privateDomains, name[dot:])
}

// followsLink reports whether a person has followed a link on another site to "/". Such
// a request names no action, so at most it gets the welcome page.
func followsLink(r *http.Request) bool {
	h := r.Header
	asksForWelcome := r.Method == http.MethodGet && r.URL.Path == "/" && namesNoAction(r)
	fromElsewhere := h.Get("Origin") == "" && h.Get("Sec-Fetch-Site") != "same-origin"
	navigates := h.Get("Sec-Fetch-Mode") == "navigate" && h.Get("Sec-Fetch-Dest") == "document"
	return asksForWelcome && fromElsewhere && navigates
}

// ExposeHeaders lets web pages of an allowed origin read the response headers in names, a comma-separated list.
func (ex *Exchange) ExposeHeaders(names string) {
	if ex.originAllowed {
		ex.w.Header().Set("Access-Control-Expose-Headers", names)
	}
}

// isOwnOrigin reports whether origin is this server. It ignores the scheme, which an
// untrusted proxy may have changed. To prevent DNS rebinding, the host must be the
// public URL's, localhost, or an IP address.
func (s *Server) isOwnOrigin(origin string, p peer) bool {
	if s.options.PublicURL != "" && strings.EqualFold(origin, originOf(s.options.PublicURL)) {
		return true
	}
	scheme, host, ok := strings.Cut(origin, "://")
	return ok && (scheme == "http" || scheme == "https") && strings.EqualFold(host, p.host) && CannotBeRebound(host)
}

// CannotBeRebound reports whether host[:port] is safe from DNS rebinding, because it is an IP address or a
// localhost name.
func CannotBeRebound(host string) bool {
	name, _, ok := splitHost(host)
	if !ok {
		return false
	}
	name = strings.ToLower(name)
	if name == "localhost" || strings.HasSuffix(name, ".localhost") {
		return true
	}
	_, err := netip.ParseAddr(name)
	return err == nil
}

// originOf returns the scheme://host[:port] part of a URL.
func originOf(address string) string {
	scheme, rest, _ := strings.Cut(address, "://")
	host, _, _ := strings.Cut(rest, "/")
	return scheme + "://" + host
}

// IsPreflight reports whether a request is a CORS preflight.
func IsPreflight(r *http.Request) bool {
	return r.Method == http.MethodOptions && r.Header.Get("Origin") != "" && r.Header.Get("Access-Control-Request-Method") != ""
}

// Preflight reports whether the request is a CORS preflight, and if so sets the
// response headers. The origin is already admitted, so it allows the given methods and
// any well-formed list of requested headers.
func (ex *Exchange) Preflight(methods string) bool {
	r := ex.Request
	if !IsPreflight(r) {
		return false
	}

	h := ex.w.Header()
	h.Set("Access-Control-Allow-Methods", methods)
	if asked := r.Header.Get("Access-Control-Request-Headers"); asked != "" && isHeaderList(asked) {
		h.Set("Access-Control-Allow-Headers", asked)
	}
	if r.Header.Get("Access-Control-Request-Private-Network") == "true" {
		h.Set("Access-Control-Allow-Private-Network", "true")
	}
	h.Set("Access-Control-Max-Age", "600")
	return true
}

// isHeaderList reports whether text is a comma-separated list of header names of at most maxCORSHeaders
// bytes.
func isHeaderList(text string) bool {
	if len(text) > maxCORSHeaders {
		return false
	}
	for i := range len(text) {
		if c := text[i]; !isLetterOrDigit(c) && !strings.ContainsRune("-_, ", rune(c)) {
			return false
		}
	}
	return true
}
