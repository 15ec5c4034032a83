package gateway

import (
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"queues/engine"
)

// maxCORSHeaders bounds what a preflight may ask for, in bytes.
const maxCORSHeaders = 2 << 10

// admitOrigin returns false for cross-site browser requests of any method, because
// forms and images need no preflight. It admits a listed origin and sets its CORS
// header. Clients other than browsers send none of the headers checked here.
func (x *Exchange) admitOrigin() bool {
	origins := x.Request.Header["Origin"]
	sites := x.Request.Header["Sec-Fetch-Site"]
	if len(x.s.origins) > 0 {
		x.w.Header().Add("Vary", "Origin")
	}
	if len(origins) == 0 && len(sites) == 0 {
		return true
	}
	if len(origins) > 1 || len(sites) > 1 {
		return false
	}
	if len(origins) == 1 && x.s.origins[strings.ToLower(origins[0])] {
		x.w.Header().Set("Access-Control-Allow-Origin", origins[0])
		x.listed = true
		return true
	}
	site := FetchSite(x.Request.Header)
	if len(sites) == 1 && site != "same-origin" && site != "none" {
		return false
	}
	if len(origins) == 1 {
		return x.s.isOwnOrigin(origins[0], x.peer)
	}
	return site != "same-origin" || x.s.isOwnOrigin("http://"+x.peer.host, x.peer)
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

// checkUnlabeled refuses a GET or HEAD that a web page may have sent without saying so.
// Browsers send Origin with every other method, but Sec-Fetch-Site only over TLS and to
// localhost.
func (x *Exchange) checkUnlabeled() *Rejection {
	r := x.Request
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return nil
	}
	refusal := x.suspectPage()
	if refusal == nil || x.credentialsDecide() {
		return nil
	}
	return refusal
}

// suspectPage returns why a GET may come from a web page, or nil if it cannot or does no harm.
func (x *Exchange) suspectPage() *Rejection {
	r := x.Request
	site := FetchSite(r.Header)
	switch {
	case r.Header["Origin"] != nil, isHarmless(r):
		return nil
	case site == "none" && !onlyReads(r):
		// The label survives redirects, so any site that the user opens can choose the URL.
		return typedChange
	case site != "":
		return nil
	case IsFromBrowser(r):
		return unlabeledPage
	case !x.mayBeRebound():
		return nil
	}
	// After DNS rebinding a script can choose its User-Agent, so only the Host betrays it.
	// Old SDKs call by GET under any name, and so may anybody where policies guard the queues.
	anyHost := x.s.o.Signatures != nil || credentialOf(r).signed
	if anyHost && !hasBrowserEncoding(r) {
		return nil
	}
	return publicHost
}

// credentialsDecide reports whether the request has a valid token, or a signature that the
// server will check. Anything else that looks like credentials could pass as anonymous.
func (x *Exchange) credentialsDecide() bool {
	o := &x.s.o
	if token, sent := x.Token(); sent && o.Tokens != nil {
		_, err := o.Tokens(token)
		return err == nil
	}
	if o.Signatures == nil {
		return false
	}
	claim, err := o.Signatures.Claim(x.Request, x.start)
	return err != nil || claim.Key != nil
}

// onlyReads reports whether a URL names no SQS action that changes anything.
func onlyReads(r *http.Request) bool {
	query, err := url.ParseQuery(r.URL.RawQuery)
	changes := slices.ContainsFunc(query["Action"], func(action string) bool {
		return !strings.HasPrefix(action, "Get") && !strings.HasPrefix(action, "List")
	})
	return err == nil && !changes
}

// isHarmless reports whether a GET can only get the welcome page, its icon, or a body
// whose receipt handle the caller has.
func isHarmless(r *http.Request) bool {
	path := r.URL.Path
	return namesNoAction(r) && (path == "/" || path == "/favicon.ico" || path == engine.BodyPath)
}

// namesNoAction reports whether a request lacks every part that could name an SQS action.
func namesNoAction(r *http.Request) bool {
	return r.URL.RawQuery == "" && r.ContentLength == 0 && r.Header.Get("X-Amz-Target") == ""
}

// IsFromBrowser reports whether a request has a browser's headers. A page of another
// origin cannot change its User-Agent. Celery and PowerShell borrow the browsers' prefix.
func IsFromBrowser(r *http.Request) bool {
	agent := r.UserAgent()
	borrowed := strings.Contains(agent, "pycurl") || strings.Contains(agent, "PowerShell")
	return r.Header["Referer"] != nil || strings.HasPrefix(agent, "Mozilla/") && !borrowed
}

// hasBrowserEncoding reports whether Accept-Encoding may be a browser's. Scripts cannot
// set that header, and every browser offers deflate in it, unless the request has a Range
// (Fetch Standard, "HTTP-network-or-cache fetch").
func hasBrowserEncoding(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept-Encoding"), "deflate") || r.Header["Range"] != nil
}

// localStackDomain and the names below it belong to LocalStack, and point at 127.0.0.1.
const localStackDomain = "localhost.localstack.cloud"

// mayBeRebound reports whether a stranger could have pointed the request's Host at this
// server. Over TLS the certificate would not match.
func (x *Exchange) mayBeRebound() bool {
	name := HostName(x.Request.Host)
	if x.peer.scheme == "https" || !IsPublicName(name) || strings.HasSuffix("."+name, "."+localStackDomain) {
		return false
	}
	own, err := url.Parse(x.s.o.PublicURL)
	return err != nil || name != HostName(own.Host)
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

// IsPublicName reports whether a stranger could register a result of [HostName]. That is
// false for addresses, names without a dot, and names in .localhost, .internal, .local
// and .svc.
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
	return r.Method == http.MethodGet && r.URL.Path == "/" && namesNoAction(r) &&
		h.Get("Origin") == "" && h.Get("Sec-Fetch-Site") != "same-origin" && h.Get("Sec-Fetch-Mode") == "navigate" && h.Get("Sec-Fetch-Dest") == "document"
}

// Expose names the headers of the answer that a page of a listed origin may read.
func (x *Exchange) Expose(names string) {
	if x.listed {
		x.w.Header().Set("Access-Control-Expose-Headers", names)
	}
}

// isOwnOrigin reports whether origin is this server. It ignores the scheme, which an
// untrusted proxy may have changed. To prevent DNS rebinding, the host must be the
// public URL's, localhost, or an IP address.
func (s *Server) isOwnOrigin(origin string, p peer) bool {
	if s.o.PublicURL != "" && strings.EqualFold(origin, originOf(s.o.PublicURL)) {
		return true
	}
	scheme, host, ok := strings.Cut(origin, "://")
	return ok && (scheme == "http" || scheme == "https") && strings.EqualFold(host, p.host) && cannotBeRebound(host)
}

// cannotBeRebound reports whether a host[:port] is an address or a name that
// always means this machine.
func cannotBeRebound(host string) bool {
	name, _, ok := splitHost(host)
	if !ok {
		return false
	}
	if name = strings.ToLower(name); name == "localhost" || strings.HasSuffix(name, ".localhost") {
		return true
	}
	_, err := netip.ParseAddr(name)
	return err == nil
}

// originOf cuts a URL after its host.
func originOf(address string) string {
	scheme, rest, _ := strings.Cut(address, "://")
	host, _, _ := strings.Cut(rest, "/")
	return scheme + "://" + host
}

// Preflight reports whether the request is a CORS preflight, and if so sets the
// response headers. The origin is already admitted, so it allows the given methods and
// any well-formed list of requested headers.
func (x *Exchange) Preflight(methods string) bool {
	r := x.Request
	if r.Method != http.MethodOptions || r.Header.Get("Origin") == "" || r.Header.Get("Access-Control-Request-Method") == "" {
		return false
	}
	h := x.w.Header()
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

// isHeaderList reports whether text is a list of header names, as browsers
// write it.
func isHeaderList(text string) bool {
	if len(text) > maxCORSHeaders {
		return false
	}
	for i := range len(text) {
		c := text[i]
		if (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && !strings.ContainsRune("-_, ", rune(c)) {
			return false
		}
	}
	return true
}
