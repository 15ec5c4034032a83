package push

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"

	"queues/engine/consumer"
)

func TestErrorBodyIsKeptOnlyForTrustedEndpoints(t *testing.T) {
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "hush", http.StatusInternalServerError)
	}))
	defer endpoint.Close()
	p := New(Options{Allowed: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	defer p.Close()

	for trusted, want := range map[bool]string{true: "HTTP 500: hush", false: "the endpoint returned 500 Internal Server Error"} {
		for _, target := range []consumer.Target{p.Target(subscribed(endpoint.URL, trusted)), p.Subscriber("account", "id", endpoint.URL, trusted)} {
			slot, _ := target.Reserve(t.Context())
			if r := slot.Deliver(t.Context(), notification()); r.LastError() != want || strings.Contains(r.Text, "hush") {
				t.Errorf("trusted %v: got %+v, want the last error %q", trusted, r, want)
			}
		}
	}
}

func TestEndlessErrorBodyDoesNotBlockDelivery(t *testing.T) {
	const page = "<html><style>p { color: red }</style>\n<pre>TypeError: a &lt; b<br>at run</pre><scr"
	for _, test := range []struct {
		status int
		header http.Header
		body   string
		want   string
	}{
		{500, nil, " half a <text>", "half a <text>"},
		{500, nil, strings.Repeat("x", 2000), strings.Repeat("x", 1024)},
		{400, http.Header{"Content-Type": {"text/html; charset=utf-8"}}, page, "TypeError: a < b at run"},
		{500, http.Header{"Content-Encoding": {"gzip"}}, "\x1f\x8b", ""},
		{101, nil, "another protocol", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			rest, connection := io.Pipe()
			body := io.NopCloser(io.MultiReader(strings.NewReader(test.body), rest))
			abort := func() { connection.CloseWithError(context.Canceled) }
			if got := readErrorBody(&http.Response{StatusCode: test.status, Header: test.header, Body: body}, abort); got != test.want {
				t.Errorf("readErrorBody(%d %.40q) = %q, want %q", test.status, test.body, got, test.want)
			}
		})
	}
}
