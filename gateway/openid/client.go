package openid

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"queues/engine/auth/keyring"
	"queues/engine/base/textfile"
)

const (
	// callTimeout bounds a fetch of an issuer's metadata, and the redemption of a code.
	callTimeout      = 5 * time.Second
	maxResponseBytes = 1 << 20
)

// clientFor returns an HTTP client for an issuer that does not follow redirects. If tokenFile is set, the
// client sends the file's contents as a bearer token, but only to the hosts in the keys file. Keep-alives
// are disabled because requests are rare.
func clientFor(issuer *keyring.Issuer, tokenFile string) *http.Client {
	next := &http.Transport{
		Proxy:                  http.ProxyFromEnvironment,
		TLSClientConfig:        &tls.Config{RootCAs: issuer.Authorities, MinVersion: tls.VersionTLS12},
		DisableKeepAlives:      true,
		MaxResponseHeaderBytes: maxResponseBytes,
	}
	return &http.Client{
		Transport:     transport{issuer: issuer, tokenFile: tokenFile, next: next},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

type transport struct {
	issuer    *keyring.Issuer
	tokenFile string
	next      http.RoundTripper
}

// RoundTrip sends a request if the issuer's settings allow its URL. It adds the bearer token and limits
// the size of the response.
func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !t.issuer.Allows(r.URL.String()) {
		return nil, errors.New("this is not an https URL")
	}

	isConfiguredHost := sameOrigin(r.URL, t.issuer.URL) || sameOrigin(r.URL, t.issuer.JWKSURL)
	if t.tokenFile != "" && isConfiguredHost {
		token, err := textfile.Read(t.tokenFile, textfile.MaxBytes) // Kubernetes replaces it every hour
		if err != nil {
			return nil, fmt.Errorf("tokenFile: %w", err)
		}

		bearer := strings.TrimSpace(string(token))
		if bearer == "" {
			return nil, fmt.Errorf("tokenFile: %s is empty", t.tokenFile)
		}

		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+bearer)
	}

	response, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	response.Body = http.MaxBytesReader(nil, response.Body, maxResponseBytes)
	return response, nil
}

// sameOrigin reports whether two URLs have the same scheme, host and port.
func sameOrigin(u *url.URL, address string) bool {
	other, err := url.Parse(address)
	if err != nil || u.Scheme != other.Scheme {
		return false
	}
	const defaultPort = ":443"
	return strings.EqualFold(strings.TrimSuffix(u.Host, defaultPort), strings.TrimSuffix(other.Host, defaultPort))
}
