//go:build external

package console

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/go-rod/rod/lib/proto"
)

// Another site must not be able to use the browser's session. Both a loopback address and a host name are
// tested, because browsers send them different headers about a request's origin.
func TestCrossSiteRequestsCannotUseSession(t *testing.T) {
	s, _, tokens := startWithKeys(t, allActions)
	target, err := url.Parse(s.console)
	check(t, err)

	// The proxy makes the browser a remote client, and observes responses that the attacker cannot read.
	answers := make(chan int, 100)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	proxy.ModifyResponse = func(r *http.Response) error {
		isOverviewsClue := strings.HasSuffix(r.Request.URL.Path, "/shared")
		if strings.Contains(r.Request.URL.Path, "jobs-dlq") && !isOverviewsClue {
			answers <- r.StatusCode
		}
		return nil
	}
	front := httptest.NewServer(proxy)
	defer front.Close()

	elsewhere := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<h1>Elsewhere</h1>") }))
	defer elsewhere.Close()
	at := func(s *httptest.Server, host string) string { return strings.Replace(s.URL, "127.0.0.1", host, 1) }

	for host, others := range map[string][]string{"127.0.0.1": {"127.0.0.1", "evil.test"}, "queues.shop.test": {"queues.shop.test", "blog.shop.test", "evil.test"}} {
		t.Run(host, func(t *testing.T) {
			p := open(t, at(front, host), "/")
			p.signIn(tokens[0])
			if p.fetch("GET", "/api/queues/jobs-dlq/messages", "") != 200 || <-answers != 200 {
				t.Fatal("the console's own page is refused")
			}
			tab, err := p.tab.Browser().Page(proto.TargetCreateTarget{})
			check(t, err)
			for _, other := range others {
				attacker := &page{t: t, tab: tab, origin: at(elsewhere, other)}
				attacker.visit("/")
				for _, attack := range attacks {
					eval[any](attacker, `queue => { const quiet = { mode: 'no-cors', credentials: 'include' }; `+attack+` }`, p.origin+"/api/queues/jobs-dlq")
					select {
					case got := <-answers:
						if got != 401 && got != 403 {
							t.Errorf("from %s, %s: got %d, want a refusal", other, attack, got)
						}
					case <-time.After(time.Minute):
						t.Fatalf("from %s, %s: no request came", other, attack)
					}
				}
			}
		})
	}
}

var attacks = []string{
	`fetch(queue + '/messages', quiet)`,
	`fetch(queue + '/messages', { ...quiet, referrerPolicy: 'no-referrer' })`,
	`fetch(queue + '/messages', { ...quiet, referrer: queue })`,
	`fetch(queue + '/purge', { ...quiet, method: 'POST', body: '{"confirm":"jobs-dlq"}' })`,
	`fetch(queue + '?confirm=jobs-dlq', { credentials: 'include', method: 'DELETE' })`,
	`document.body.appendChild(document.createElement('iframe')).src = queue + '/messages.jsonl'`,
}
