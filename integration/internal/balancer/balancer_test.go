//go:build linux

package balancer

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
)

func TestRequestsOfOneConnectionTakeTurns(t *testing.T) {
	d, err := New()
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for i, name := range []string{"a", "b"} {
		l, err := net.Listen("tcp", d.Nodes()[i])
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		go http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, name) }))
	}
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
