package admin

import (
	"net/http"
	"net/url"
	"strings"

	"queues/gateway"
	"queues/gateway/admin/api"
	"queues/gateway/internal/jsonapi"
)

// serveAPI admits a caller to the admin API, which checks permissions itself.
func (p *port) serveAPI(x *gateway.Exchange) {
	r := x.Request
	code, reason := p.admit(x)
	if isCrossSite(r, x.Host()) {
		code = http.StatusForbidden
		reason = textCrossSite
	}
	if code != 0 {
		api.Reject(x, jsonapi.StatusError(code, reason))
		return
	}
	// A flood of connections must not evict a change or an export. Long polls lose
	// nothing when evicted, so they stay evictable and leave room for health checks.
	if !r.URL.Query().Has("wait") {
		select {
		case p.protected <- struct{}{}:
			x.PreventEviction()
			defer func() {
				x.AllowEviction()
				<-p.protected
			}()
		default:
		}
	}
	p.o.API.Serve(x)
}

// serveBench admits operators to the test bench. It reads and destroys everything, so
// where there are tokens, being on this machine is not enough.
func (p *port) serveBench(x *gateway.Exchange) {
	code, reason := p.admit(x)
	id := x.Caller.Identity()
	switch {
	case p.o.Bench == nil:
		api.Reject(x, jsonapi.StatusError(http.StatusNotFound, `Only "queues dev" has the test bench.`))
	case isCrossSite(x.Request, x.Host()):
		api.Reject(x, jsonapi.StatusError(http.StatusForbidden, textCrossSite))
	case code != 0:
		api.Reject(x, jsonapi.StatusError(code, reason))
	case id == nil && p.o.Tokens != nil:
		api.Reject(x, jsonapi.StatusError(http.StatusUnauthorized, "With access keys, the test bench needs a token that allows queue:Operate."))
	case id != nil && p.o.MayOperate(x.Request.Context(), id, x.Info()) != nil:
		api.Reject(x, jsonapi.StatusError(http.StatusForbidden, "This needs the operator role, or a policy that allows queue:Operate by that name."))
	default:
		p.o.Bench.Serve(x)
	}
}

const textCrossSite = "the request comes from a web page of another site, or from a browser that does not say from which"

// isCrossSite reports whether a page of another origin may have made the
// request. This holds for GET too: such a page cannot read the response, but it could
// time a search.
func isCrossSite(r *http.Request, host string) bool {
	if site := gateway.FetchSite(r.Header); site != "" {
		return site != "same-origin" && site != "none"
	}
	for _, name := range []string{"Origin", "Referer"} {
		if page := r.Header.Get(name); page != "" {
			u, err := url.Parse(page)
			return err != nil || !strings.EqualFold(u.Host, host)
		}
	}
	// Over plain HTTP a page can hide its origin. The console always sends a Referer.
	return gateway.IsFromBrowser(r)
}
