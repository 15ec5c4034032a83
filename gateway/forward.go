package gateway

import (
	"net/http"
	"strings"
)

// forward reports whether the request belongs to another server. If so, it has forwarded or
// rejected the request.
func (s *Server) forward(w http.ResponseWriter, r *http.Request) bool {
	if s.o.Forward == nil {
		return false
	}
	target := s.o.Forward(r)
	if target == nil {
		return false
	}
	x := &Exchange{Request: r, s: s, w: w, peer: s.peerOf(r)}
	if rejection := x.checkForwarded(); rejection != nil {
		http.Error(w, rejection.Text, rejection.Status)
		return true
	}
	// The target applies its own CORS rules, and browsers reject a response with two of these headers.
	w.Header().Del("Access-Control-Allow-Origin")
	target.ServeHTTP(w, r)
	return true
}

// checkForwarded rejects requests from web pages whose origin is not allowed. It makes no exception
// for the path of the welcome page, because in S3 that path lists buckets or objects.
func (x *Exchange) checkForwarded() *Rejection {
	r := x.Request
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	// Images and download links have no Origin header, but a page cannot forge its Referer's origin.
	if isRead && r.Header["Origin"] == nil && x.s.origins[strings.ToLower(originOf(r.Referer()))] {
		return nil
	}
	if !x.admitOrigin() {
		return crossSite
	}
	if isRead {
		return x.suspectPage()
	}
	return nil
}
