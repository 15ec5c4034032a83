package server

import (
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/engine/base/polltest"
)

// checkSignOut signs out of one of two sessions, and checks both on the same server and on the next.
func checkSignOut(t *testing.T, r *running, token string, next func() *running) {
	t.Helper()
	call := func(method, path, cookie string) int {
		return r.browse(t, method, path, "Cookie", cookie, "Sec-Fetch-Site", "same-origin").StatusCode
	}
	ended, _ := r.signIn(t, token)
	kept, _ := r.signIn(t, token)
	call("DELETE", "/api/session", ended)
	if got := call("GET", "/api/server", ended); got != 401 {
		t.Fatalf("a copy of the cookie after sign-out: got %d, want 401", got)
	}
	r = next()
	polltest.Until(t, "the next server to reject the cookie", func() bool { return call("GET", "/api/server", ended) == 401 })
	if got := call("GET", "/api/server", kept); got != 200 {
		t.Errorf("another session of the token: got %d, want 200", got)
	}
}

func TestSignOutRevokesTheSession(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	var token string
	c.Keys, _, token = servertest.CreateKeys(t)
	r := run(t, c)
	checkSignOut(t, r, token, func() *running {
		noErrors(t, r.End(t))
		return run(t, c)
	})
}
