package api_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"queues/engine/base/polltest"
	"queues/gateway/admin"
)

func TestCrossSiteReadsAreRejected(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	for header, want := range map[[2]string]int{
		{"Sec-Fetch-Site", "same-origin"}:        200,
		{"Sec-Fetch-Site", "none"}:               200,
		{"Sec-Fetch-Site", "cross-site"}:         403,
		{"Origin", "http://localhost:9325"}:      200,
		{"Origin", "http://localhost:3000"}:      403,
		{"Origin", "null"}:                       403,
		{"Referer", "http://localhost:9325/q/a"}: 200,
		{"Referer", "http://evil.example/"}:      403,
	} {
		t.Run(header[0]+"="+header[1], func(t *testing.T) {
			e.in(t).do("GET", "/api/queues", nil, header[:]...).wantStatus(want)
		})
	}
	e.do("GET", "/api/queues", nil, "Sec-Fetch-Site", "none", "Sec-Purpose", "prefetch").wantStatus(403)

	// Over plain HTTP, a page can hide its origin but not the browser. The console sends a Referer.
	const browser = "Mozilla/5.0 (X11; Linux x86_64)"
	e.do("GET", "/api/queues", nil, "User-Agent", browser).wantStatus(403)
	e.do("GET", "/api/queues", nil, "User-Agent", browser, "Referer", "http://localhost:9325/").wantStatus(200)
	e.do("GET", "/api/queues", nil, "User-Agent", "curl/8.5.0").wantStatus(200)

	// With keys the console must ask for a token, since that would help.
	for want, e := range map[int]*env{403: e, 401: setup{keys: true}.start(t)} {
		rebound := e.request("GET", "/api/queues", nil, "Sec-Fetch-Site", "same-origin")
		rebound.Host = "evil.example:9325"
		e.serve(rebound).wantStatus(want)
	}
}

func TestLargestMessageFitsHoweverItIsEscaped(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.do("POST", "/api/queues/q/messages", `{"messages":[{"body":"`+strings.Repeat(`\u003c`, 1<<20)+`"}]}`).wantStatus(200).wantFields("messages.0.error", nil)
	if got := e.receive("q", 1); len(got) != 1 || len(got[0].Body) != 1<<20 || e.server.Reserved() != 0 {
		t.Errorf("received %d messages with %d bytes still reserved, want one message of 1 MiB and 0 bytes", len(got), e.server.Reserved())
	}
}

func TestOpenPagesStarveNeitherHealthNorAChange(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	e.must(err)
	go e.server.Serve(l)
	dial := func(line, headers string) net.Conn {
		c, err := net.Dial("tcp", l.Addr().String())
		e.must(err)
		t.Cleanup(func() { c.Close() })
		fmt.Fprintf(c, "%s HTTP/1.1\r\nHost: localhost\r\n%s\r\n", line, headers)
		return c
	}
	wantStatus := func(c net.Conn, want int) {
		t.Helper()
		if res, err := http.ReadResponse(bufio.NewReader(c), nil); err != nil || res.StatusCode != want {
			t.Fatalf("ReadResponse() = %v, %v; want status %d", res, err, want)
		}
	}

	rev := e.get("/api/queues").at("rev")
	change := dial("POST /api/queues", "Content-Length: 12\r\nExpect: 100-continue\r\n")
	wantStatus(change, 100)
	for range admin.MaxConnections - 1 {
		dial("GET /api/changes?waitSeconds=25&since="+rev, "")
	}
	// The change may have one of the persistent connections, and the surplus pages do not wait.
	const waiting = admin.MaxConnections*3/4 - 1
	polltest.Until(t, "the pages to wait", func() bool { return e.clock.Timers() >= waiting })

	wantStatus(dial("GET /health/live", ""), 200)
	fmt.Fprint(change, `{"name":"q"}`)
	wantStatus(change, 201)
}
