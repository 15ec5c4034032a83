package admin

import (
	"net/http"
	"net/url"
	"strings"

	"queues/gateway"
	"queues/gateway/admin/api"
)

// serveAPI lets a caller in to the admin API, which asks for permissions itself.
func (d *door) serveAPI(x *gateway.Exchange) {
	r := x.Request
	code, reason := d.admit(x)
	if isForeign(r, x.Host()) {
		code, reason = http.StatusForbidden, textForeign
	}
	if code != 0 {
		api.NewError(code, reason).Write(x)
		return
	}
	// A flood of connections must not cut off a change or an export. Requests that wait
	// for news lose nothing when they give way, so any number of them leaves room for
	// health checks.
	if !r.URL.Query().Has("wait") {
		select {
		case d.seats <- struct{}{}:
			x.Stay()
			defer func() { x.GiveWay(); <-d.seats }()
		default:
		}
	}
	d.o.API.Serve(x)
}

const textForeign = "the request comes from a web page of another site"

// isForeign reports whether a browser says that a page of another origin made the
// request. This holds for GET too: such a page cannot read the answer, but it could
// time a search.
func isForeign(r *http.Request, host string) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site != "same-origin" && site != "none"
	}
	for _, name := range []string{"Origin", "Referer"} {
		if page := r.Header.Get(name); page != "" {
			u, err := url.Parse(page)
			return err != nil || !strings.EqualFold(u.Host, host)
		}
	}
	return false
}
