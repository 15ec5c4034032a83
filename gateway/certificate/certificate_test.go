package certificate_test

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"queues/engine/base/envtest"
	"queues/engine/base/polltest"
	"queues/gateway/certificate"
	"queues/gateway/gatewaytest"
)

func TestMain(m *testing.M) {
	envtest.Isolate()
	goleak.VerifyTestMain(m)
}

// files holds a certificate and key behind a symbolic link, which is swapped for each update as in a
// Kubernetes secret volume.
type files struct {
	t   *testing.T
	dir string
}

func (f files) at(name string) string { return filepath.Join(f.dir, name) }

// version installs a new certificate. Unless keyFits is true, the installed key does not match it.
func (f files) version(name string, keyFits bool) {
	f.t.Helper()
	cert, key, err := gatewaytest.NewCertificate(name)
	if err == nil && !keyFits {
		_, key, err = gatewaytest.NewCertificate(name)
	}
	if err := errors.Join(err, os.Mkdir(f.at(name), 0o700), os.WriteFile(f.at(name+"/tls.crt"), cert, 0o644), os.WriteFile(f.at(name+"/tls.key"), key, 0o600),
		os.Symlink(name, f.at("next")), os.Rename(f.at("next"), f.at("..data"))); err != nil {
		f.t.Fatal(err)
	}
}

// A new certificate takes the place of the old one, and one with another's key does not.
func TestReload(t *testing.T) {
	t.Parallel()
	f := files{t, t.TempDir()}
	f.version("first", true)
	var log gatewaytest.Log
	o := certificate.Options{
		CertFile: f.at("..data/tls.crt"),
		KeyFile:  f.at("..data/tls.key"),
		Log:      slog.New(slog.NewTextHandler(&log, nil)),
	}
	p, err := certificate.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	shows := func(name string) bool {
		c, err := p.Get(nil)
		return err == nil && c.Leaf.Subject.CommonName == name
	}

	if !shows("first") {
		t.Error("after Open, Get() does not return the certificate named first")
	}

	f.version("broken", false)
	if got := log.Wait(t, "stays in use"); !strings.Contains(got, "level=ERROR") || !strings.Contains(got, "private key does not match") {
		t.Errorf("the log is %q, want an error that the private key does not match", got)
	}
	if !shows("first") {
		t.Error("after a failed reload, Get() no longer returns the certificate named first")
	}

	f.version("second", true)
	polltest.Until(t, "the second certificate", func() bool { return shows("second") })
}

// A server does not start without its configured certificate.
func TestOpenFails(t *testing.T) {
	t.Parallel()
	f := files{t, t.TempDir()}
	f.version("broken", false)
	for name, want := range map[string]string{"..data/tls.crt": "not a valid certificate and key", "none": "none"} {
		p, err := certificate.Open(certificate.Options{CertFile: f.at(name), KeyFile: f.at("..data/tls.key"), Log: slog.New(slog.DiscardHandler)})
		if err == nil {
			p.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}
