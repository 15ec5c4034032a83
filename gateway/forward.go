package gateway

import (
	"cmp"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// Forwarder sends the requests of other AWS services to other servers.
type Forwarder interface {
	// Route returns the route of a request that belongs to another server, or nil.
	Route(r *http.Request) *Route
}

// Route leads one request to another server.
type Route struct {
	// Open returns the handler for the request, or the reason why its sender may not use the route.
	// page is nil unless a browser may have sent the request.
	Open func(page *Page) (http.Handler, *Rejection)
	// OwnsHost is true if the request's host belongs to the user's application. This server's own APIs must
	// never answer on such a host, because the application's pages have its origin.
	OwnsHost bool
	// OwnsCORS is true if the other server answers preflights and decides who may read its response.
	// Otherwise every page that Open admits may read the response.
	OwnsCORS bool
}

// Page describes the web page that may have sent a request.
type Page struct {
	// Origin is empty if the browser does not name the page.
	Origin string
	// Allowed is true for an origin in Options.AllowOrigins, the server's own origin and the address bar.
	Allowed bool
}

// forward reports whether the request belongs to another server. If so, it has forwarded or
// rejected the request.
func (s *Server) forward(w http.ResponseWriter, r *http.Request, hasEndpointToken bool) bool {
	if s.options.Forward == nil {
		return false
	}

	route := s.options.Forward.Route(r)
	if route == nil || (hasEndpointToken && !route.OwnsHost) {
		return false
	}

	x := &Exchange{Request: r, server: s, w: w, conn: connOf(r), peer: s.peerOf(r)}
	x.markAccepted()
	w = x.Stream() // applies the connection limit

	target, rejection := x.openRoute(route)
	if rejection != nil {
		s.log.Info("rejected a request for another service", slog.String("origin", pageOrigin(r)), slog.String("reason", rejection.Text))
		http.Error(w, rejection.Text, rejection.Status)
		return true
	}

	if route.OwnsCORS {
		// The target sets its own CORS headers, so remove the header that admitOrigin added.
		w.Header().Del("Access-Control-Allow-Origin")
		target.ServeHTTP(w, r)
		return true
	}

	if origin := r.Header.Get("Origin"); origin != "" {
		w = corsWriter{ResponseWriter: w, origin: origin}
	}
	if x.Preflight("GET, HEAD, PUT, POST, PATCH, DELETE") {
		w.WriteHeader(http.StatusOK)
		return true
	}

	target.ServeHTTP(w, r)
	return true
}

// openRoute identifies the sender of a request, and opens the route for that sender.
func (ex *Exchange) openRoute(route *Route) (http.Handler, *Rejection) {
	r := ex.Request
	rejection := ex.checkForwarded()
	if rejection == nil && r.Header["Origin"] == nil && r.Header["Sec-Fetch-Site"] == nil {
		return route.Open(nil)
	}

	origin := pageOrigin(r)
	allowed := rejection == nil || ex.server.allowsOrigin(origin)
	// After DNS rebinding a page has the origin of the response, so it could read everything that it may request.
	if !allowed && (ex.mayBeRebound() || ex.mayBeReboundNearby()) {
		return nil, reboundHost
	}
	return route.Open(&Page{Origin: origin, Allowed: allowed})
}

// checkForwarded rejects requests from web pages whose origin is not allowed. It makes no exception
// for the path of the welcome page, because in S3 that path lists buckets or objects.
func (ex *Exchange) checkForwarded() *Rejection {
	if !ex.admitOrigin() {
		return crossSite
	}
	if isRead(ex.Request) {
		return ex.rejectUnidentifiedPage()
	}
	return nil
}

func isRead(r *http.Request) bool { return r.Method == http.MethodGet || r.Method == http.MethodHead }

// maxOriginBytes is enough for a scheme, the longest host name and a port.
const maxOriginBytes = 300

// pageOrigin returns the origin of the web page that sent a request, or "" if it is unknown.
func pageOrigin(r *http.Request) string {
	origin := r.Header.Get("Origin")
	// Images and download links have no Origin header, but a page cannot forge its Referer's origin.
	if isRead(r) && r.Referer() != "" {
		origin = cmp.Or(origin, originOf(r.Referer()))
	}
	if len(origin) > maxOriginBytes {
		return ""
	}
	return origin
}

// corsWriter lets an admitted origin read a response.
type corsWriter struct {
	http.ResponseWriter
	origin string
}

func (w corsWriter) WriteHeader(status int) {
	h := w.Header()
	h.Set("Access-Control-Expose-Headers", strings.Join(slices.Sorted(maps.Keys(h)), ", "))
	h.Set("Access-Control-Allow-Origin", w.origin)
	h.Set("Access-Control-Allow-Credentials", "true")
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets [http.ResponseController] flush streamed responses.
func (w corsWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
