package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestHealthCommandFails(t *testing.T) {
	fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"reason":"the disk hangs"}`, http.StatusServiceUnavailable)
	}))
	address := fake.Listener.Addr().String()
	err := healthCommand{Admin: address}.Run(t.Context(), Env{Out: io.Discard})
	if err == nil || !strings.Contains(err.Error(), "is not ready: the disk hangs") {
		t.Errorf("got %v, want the server's reason", err)
	}
	fake.Close()
	for _, c := range []healthCommand{{Admin: "127.0.0.1:1"}, {Admin: off, Listen: "127.0.0.1:1"}} {
		if c.Run(t.Context(), Env{Out: io.Discard}) == nil {
			t.Errorf("%+v: healthy without a server", c)
		}
	}
}
