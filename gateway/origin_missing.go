package gateway

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"queues/engine"
)

// checkReadWithoutOrigin rejects a GET or HEAD request that a web page may have sent without an Origin header.
// Browsers send Origin with every other method, but send Sec-Fetch-Site only over TLS and to localhost. It
// returns nil if the request may proceed.
func (ex *Exchange) checkReadWithoutOrigin() *Rejection {
	r := ex.Request
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return nil
	}
	// With access keys, a page can do nothing unless it has a secret.
	if isHarmless(r) || ex.server.options.Signatures != nil {
		return nil
	}
	return ex.rejectUnidentifiedPage()
}

// rejectUnidentifiedPage returns a rejection if a GET request may come from an unidentified web page. It returns nil
// if the request identifies its origin or cannot come from a page.
func (ex *Exchange) rejectUnidentifiedPage() *Rejection {
	r := ex.Request
	site := FetchSite(r.Header)
	switch {
	case r.Header["Origin"] != nil:
		return nil
	case site == "none" && !onlyReads(r):
		// "Sec-Fetch-Site: none" survives redirects, so any site that the user opens can choose the URL.
		return addressBarChange
	case site != "":
		return nil
	case IsFromBrowser(r):
		return unidentifiedPage
	case !ex.mayBeRebound():
		return nil
	}

	// After DNS rebinding a script can choose its User-Agent, so only the Host gives it away. But old SDKs
	// send signed GET requests to any host name.
	if credentialOf(r).signed && !hasBrowserEncoding(r) {
		return nil
	}
	return publicHost
}

// onlyReads reports whether the query string is valid and contains only Get and List actions.
func onlyReads(r *http.Request) bool {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return false
	}

	changes := slices.ContainsFunc(query["Action"], func(action string) bool {
		return !strings.HasPrefix(action, "Get") && !strings.HasPrefix(action, "List")
	})
	return !changes
}

// isHarmless reports whether a GET can only get the welcome page, its icon, or a body
// whose receipt handle the caller has.
func isHarmless(r *http.Request) bool {
	path := r.URL.Path
	return namesNoAction(r) && (path == "/" || path == "/favicon.ico" || path == engine.BodyPath)
}

// namesNoAction reports whether a request has no query string, body or X-Amz-Target, and so cannot invoke
// an action.
func namesNoAction(r *http.Request) bool {
	return r.URL.RawQuery == "" && r.ContentLength == 0 && r.Header.Get("X-Amz-Target") == ""
}

// IsFromBrowser reports whether a request has a Referer or a browser's User-Agent, which a cross-origin
// page cannot change. It excludes the User-Agents of Celery and PowerShell, which also begin with
// "Mozilla/".
func IsFromBrowser(r *http.Request) bool {
	agent := r.UserAgent()
	imitatesBrowser := strings.Contains(agent, "pycurl") || strings.Contains(agent, "PowerShell")
	hasBrowserAgent := strings.HasPrefix(agent, "Mozilla/") && !imitatesBrowser
	return r.Header["Referer"] != nil || hasBrowserAgent
}

// hasBrowserEncoding reports whether Accept-Encoding may be a browser's. Scripts cannot
// set that header, and every browser offers deflate in it, unless the request has a Range
// (Fetch Standard, "HTTP-network-or-cache fetch").
func hasBrowserEncoding(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept-Encoding"), "deflate") || r.Header["Range"] != nil
}

// isEmulatorDomain reports whether LocalStack or Floci owns a host name and points it at 127.0.0.1.
func isEmulatorDomain(name string) bool {
	return strings.HasSuffix("."+name, ".localhost.localstack.cloud") || strings.HasSuffix("."+name, ".localhost.floci.io")
}

// mayBeRebound reports whether an attacker could have pointed the request's Host at this server by DNS
// rebinding. That is impossible over TLS, because the certificate would not match.
func (ex *Exchange) mayBeRebound() bool {
	return IsPublicName(HostName(ex.Request.Host)) && !ex.hasTrustedHost()
}

// mayBeReboundNearby is like mayBeRebound for an attacker on the local network, where any machine can claim a name in
// .local (RFC 6762). Programs use such names too, so it applies only to known pages.
func (ex *Exchange) mayBeReboundNearby() bool {
	return strings.HasSuffix(HostName(ex.Request.Host), ".local") && !ex.hasTrustedHost()
}

// hasTrustedHost reports whether a certificate, an emulator's owner or the operator vouches for the request's Host.
func (ex *Exchange) hasTrustedHost() bool {
	name := HostName(ex.Request.Host)
	if ex.peer.scheme == "https" || isEmulatorDomain(name) || strings.EqualFold(name, ex.server.options.OwnHost) {
		return true
	}
	publicURL, err := url.Parse(ex.server.options.PublicURL)
	return err == nil && name == HostName(publicURL.Host)
}
