package dealer

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestRequestsOfOneConnectionTakeTurns(t *testing.T) {
	var nodes []string
	for _, name := range []string{"a", "b"} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, name) }))
		defer s.Close()
		nodes = append(nodes, s.Listener.Addr().String())
	}
	d, err := New(nodes...)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	client := &http.Client{Transport: &http.Transport{MaxConnsPerHost: 1}}
	var got strings.Builder
	for range 4 {
		resp, err := client.Post(d.URL(), "", strings.NewReader("POST / is in the body"))
		if err != nil {
			t.Fatal(err)
		}
		io.Copy(&got, resp.Body)
		resp.Body.Close()
	}
	if got.String() != "abab" {
		t.Errorf("the answers came from %s, want abab", &got)
	}
}
