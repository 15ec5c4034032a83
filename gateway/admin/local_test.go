package admin

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

// requestBackup serves a request, and reports whether it has started a backup.
func requestBackup(r *http.Request) (w *httptest.ResponseRecorder, made bool) {
	o := options()
	o.Backup = func(context.Context) (Copy, error) {
		made = true
		return Copy{ReadCloser: http.NoBody}, nil
	}
	r.Host = "127.0.0.1:9325"
	w = httptest.NewRecorder()
	New(o).ServeHTTP(w, r)
	return w, made
}

// Only the connection proves that a caller is local. A forwarding header disproves it.
func TestBackupOnLoopbackOnly(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		peer   string
		local  string
		header string
		made   bool
	}{
		"Loopback":      {"127.0.0.1:1", "127.0.0.1:9325", "", true},
		"AllOfLoopback": {"127.8.9.1:1", "127.0.0.1:9325", "", true},
		"IPv6":          {"[::1]:1", "127.0.0.1:9325", "", true},
		"IPv6Zone":      {"[::1%lo]:1", "127.0.0.1:9325", "", true},
		"Mapped":        {"[::ffff:127.0.0.1]:1", "127.0.0.1:9325", "", true},
		"LocalIPv6":     {"[::1]:1", "[::1]:9325", "", true},
		"Mesh":          {"127.0.0.6:1", "10.1.2.3:9325", "", false},
		"OtherMachine":  {"10.1.2.3:1", "127.0.0.1:9325", "", false},
		"MappedOther":   {"[::ffff:10.1.2.3]:1", "127.0.0.1:9325", "", false},
		"LinkLocal":     {"[fe80::1%eth0]:1", "127.0.0.1:9325", "", false},
		"Unspecified":   {"0.0.0.0:1", "127.0.0.1:9325", "", false},
		"NoAddress":     {"@", "127.0.0.1:9325", "", false},
		"Empty":         {"", "127.0.0.1:9325", "", false},
		"ClaimsToBe":    {"10.1.2.3:1", "127.0.0.1:9325", "X-Forwarded-For", false},
		"XForwardedFor": {"127.0.0.1:1", "127.0.0.1:9325", "X-Forwarded-For", false},
		"Forwarded":     {"127.0.0.1:1", "127.0.0.1:9325", "Forwarded", false},
		"OnlyProto":     {"127.0.0.1:1", "127.0.0.1:9325", "X-Forwarded-Proto", false},
		"RealIP":        {"127.0.0.1:1", "127.0.0.1:9325", "X-Real-IP", false},
		"Via":           {"127.0.0.1:1", "127.0.0.1:9325", "Via", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			local := net.TCPAddrFromAddrPort(netip.MustParseAddrPort(test.local))
			r := httptest.NewRequestWithContext(context.WithValue(t.Context(), http.LocalAddrContextKey, local), "POST", BackupPath, nil)
			r.RemoteAddr = test.peer
			if test.header != "" {
				r.Header.Set(test.header, "127.0.0.1")
			}

			w, made := requestBackup(r)
			if made != test.made {
				t.Errorf("made %t with status %d %s, want made %t", made, w.Code, w.Body, test.made)
			}
			if !test.made && (w.Code != 403 || !strings.Contains(w.Body.String(), "on the machine of the server")) {
				t.Errorf("got %d %s, want 403 and what to do", w.Code, w.Body)
			}
		})
	}
}

// By default nginx adds no forwarding header and speaks HTTP/1.0.
func TestForwardedByNginx(t *testing.T) {
	t.Parallel()
	local := net.TCPAddrFromAddrPort(netip.MustParseAddrPort("127.0.0.1:9325"))
	r := httptest.NewRequestWithContext(context.WithValue(t.Context(), http.LocalAddrContextKey, local), "POST", BackupPath, nil)
	r.RemoteAddr = "127.0.0.1:1"
	if !isLocal(r) {
		t.Error("isLocal(a request over loopback) = false, want true")
	}

	r.Proto = "HTTP/1.0"
	r.ProtoMinor = 0
	w, made := requestBackup(r)
	if made || w.Code != http.StatusForbidden || isLocal(r) {
		t.Errorf("a backup over HTTP/1.0 returned %d, made: %t, isLocal: %t; want 403, false, false", w.Code, made, isLocal(r))
	}
}
