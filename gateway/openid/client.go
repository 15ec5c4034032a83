package openid

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"queues/engine/auth/keyring"
)

const (
	// callTimeout bounds a fetch of an issuer's metadata, and the redemption of a code.
	callTimeout      = 5 * time.Second
	maxResponseBytes = 1 << 20
)

// clientFor returns a client that calls an issuer and follows no redirect. It sends the token
// of tokenFile, if that is set. Calls are rare, so it keeps no connection.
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

// RoundTrip checks the address, adds the token and bounds the response.
func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !t.issuer.Allows(r.URL.String()) {
		return nil, errors.New("this is not an https URL")
	}
	if t.tokenFile != "" {
		token, err := os.ReadFile(t.tokenFile) // Kubernetes replaces it every hour
		if err != nil {
			return nil, fmt.Errorf("token_file: %w", err)
		}
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	}
	response, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	response.Body = http.MaxBytesReader(nil, response.Body, maxResponseBytes)
	return response, nil
}
