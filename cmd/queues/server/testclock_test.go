package server

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"queues/cmd/queues/internal/servertest"
	"queues/engine/testbench/clock"
	"queues/gateway/gatewaytest"
)

func TestAdvanceLeavesTheWallClock(t *testing.T) {
	t.Setenv("QUEUES_ACCESS_KEY_ID", "AKIABENCH")
	t.Setenv("QUEUES_SECRET_ACCESS_KEY", benchSecret)

	c := onFreePorts(t)
	dir := t.TempDir()
	c.TestBench = true
	c.KeyInEnvironment = true
	c.TLSCert = filepath.Join(dir, "tls.crt")
	c.TLSKey = filepath.Join(dir, "tls.key")

	cert, key, err := gatewaytest.NewCertificate("app")
	if err := errors.Join(err, os.WriteFile(c.TLSCert, cert, 0o644), os.WriteFile(c.TLSKey, key, 0o600)); err != nil {
		t.Fatal(err)
	}
	signing := run(t, c)

	c = onFreePorts(t)
	c.TestBench = true
	var token string
	c.Keys, token, _ = servertest.CreateKeys(t)
	browsing := run(t, c)
	cookie, _ := browsing.signIn(t, token)

	for _, r := range []*running{signing, browsing} {
		if _, err := r.config.Clock.(*clock.Clock).Advance(t.Context(), 50*365*24*time.Hour); err != nil {
			t.Fatal(err)
		}
	}

	if resp := browsing.browse(t, "GET", "/metrics", "Sec-Fetch-Site", "same-origin", "Cookie", cookie); resp.StatusCode != http.StatusOK {
		t.Errorf("GET /metrics with a session from before the advance returned %s, want 200", resp.Status)
	}

	config := gatewaytest.ClientTLS()
	config.RootCAs.AppendCertsFromPEM(cert)
	signing.Client.Transport.(*http.Transport).TLSClientConfig = config

	req := signed("ListQueues", "{}")()
	req.RequestURI = ""
	req.URL.Scheme = "https"
	req.URL.Host = signing.Addr()
	resp, err := signing.Client.Do(req)
	if err != nil {
		t.Fatal(err)
	}

	text := gatewaytest.ReadResponse(t, resp).Text
	if resp.StatusCode != http.StatusOK {
		t.Errorf("ListQueues signed with the real time returned %s %s, want 200", resp.Status, text)
	}
	if date, err := http.ParseTime(resp.Header.Get("Date")); err != nil || time.Since(date).Abs() > time.Hour {
		t.Errorf("ListQueues returned Date %v, %v, want the wall clock's", date, err)
	}
}
