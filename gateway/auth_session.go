package gateway

import (
	"net/http"
	"strings"
)

// crossSiteSession rejects a session cookie that was sent by a page of another origin.
var crossSiteSession = &Rejection{
	Reason: CrossSite,
	Status: http.StatusForbidden,
	Text: "Only this server's own pages may use the session cookie. " +
		`Programs send "Authorization: Bearer TOKEN".`,
}

// SessionCookie returns a session cookie with the given value. The caller sets Path and MaxAge. The
// cookie's name includes the port, because browsers share cookies among all ports of a host.
func (ex *Exchange) SessionCookie(value string) *http.Cookie {
	name := "queues_session"
	if _, port, ok := splitHost(ex.peer.host); ok && port != "" {
		name += "_" + port
	}
	return &http.Cookie{
		Name:     name,
		Value:    value,
		HttpOnly: true,
		SameSite: http.SameSiteStrictMode,
		Secure:   ex.peer.scheme == "https",
	}
}

// SetCookie adds a cookie to the response.
func (ex *Exchange) SetCookie(c *http.Cookie) { http.SetCookie(ex.w, c) }

// readSession identifies the caller by a session cookie. It ignores an invalid cookie, because the user
// cannot remove the cookie and must be able to sign in again.
func (s *Server) readSession(x *Exchange) *Rejection {
	if s.options.Sessions == nil {
		return nil
	}

	// Another port of the host can add cookies of the same name.
	for _, c := range x.Request.CookiesNamed(x.SessionCookie("").Name) {
		id, err := s.options.Sessions(c.Value)
		if err != nil {
			continue
		}
		if !x.isFromOwnPage() {
			return crossSiteSession
		}
		x.Identify(id)
		break
	}
	return nil
}

// isFromOwnPage reports whether a browser says that the user, or a page with this
// server's origin, made the request. SameSite is not enough: other ports and sibling
// domains are the same site. Browsers send Sec-Fetch-Site only over TLS and to
// localhost. Otherwise a page can hide its origin, so missing headers prove nothing.
func (ex *Exchange) isFromOwnPage() bool {
	h := ex.Request.Header
	if site := FetchSite(h); site != "" {
		return site == "same-origin" || site == "none"
	}
	origin := h.Get("Origin")
	if origin == "" {
		origin = originOf(h.Get("Referer"))
	}
	return strings.EqualFold(origin, ex.peer.scheme+"://"+ex.peer.host)
}
