package keyring

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"net/netip"
	"net/url"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

// minSessionSecretLength is the length of 16 random bytes in hexadecimal.
const minSessionSecretLength = 32

var (
	issuerNameForm = form(`\w[\w-]{0,63}`, "1 to 64 letters, digits, _ and -")
	wordForm       = form(`[!-~]+`, "a text without spaces")
	pathForm       = form(`.+`, "the path of a file")
)

// Issuer is an OpenID Connect provider whose tokens a principal may trust.
type Issuer struct {
	Name string
	// URL is the "iss" of its tokens.
	URL string
	// JWKSURL, if set, replaces the "jwks_uri" of its discovery document.
	JWKSURL string
	// Authorities are the CAs that verify the issuer's TLS certificate. Nil means the system's CAs.
	Authorities *x509.CertPool
	// TokenFile, if set, holds a bearer token for its discovery document and its keys.
	TokenFile string

	// ClientID is empty unless people sign in through the issuer. A public client has no ClientSecret.
	ClientID     string
	ClientSecret Secret
	// Scopes do not include "openid".
	Scopes      []string
	GroupsClaim string

	caFile           string
	clientSecretFile string
}

// Issuers returns the configured issuers. The result must not be modified.
func (k *Keyring) Issuers() []*Issuer { return k.snapshot.Load().issuers }

// Allows reports whether the server may call one of the issuer's URLs, or redirect a browser to it. The
// URL must use HTTPS, unless both it and the issuer use HTTP on loopback.
func (i *Issuer) Allows(address string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" || u.User != nil {
		return false
	}

	// A host name fails to parse and leaves the zero address, which is not a loopback address.
	ip, _ := netip.ParseAddr(u.Hostname())
	isLoopback := ip.IsLoopback() || u.Hostname() == "localhost"
	isLocalHTTP := u.Scheme == "http" && isLoopback && strings.HasPrefix(i.URL, "http://")
	return u.Scheme == "https" || isLocalHTTP
}

// issuer parses one entry of "issuers" and adds it to r.issuers.
func (r *reader) issuer(n *yaml.Node) {
	before := r.Failures()
	fields := r.Mapping(n, "an issuer",
		"caFile", "clientId", "clientSecretFile", "groupsClaim", "jwksUrl", "name", "scopes", "tokenFile", "url")
	i := &Issuer{
		Name:             r.Scalar(fields["name"], issuerNameForm),
		URL:              r.Scalar(fields["url"], wordForm),
		JWKSURL:          r.Scalar(fields["jwksUrl"], wordForm),
		TokenFile:        r.path(fields["tokenFile"]),
		ClientID:         r.Scalar(fields["clientId"], wordForm),
		GroupsClaim:      cmp.Or(r.Scalar(fields["groupsClaim"], wordForm), "groups"),
		caFile:           r.path(fields["caFile"]),
		clientSecretFile: r.path(fields["clientSecretFile"]),
	}
	for _, item := range r.List(fields["scopes"]) {
		scope := r.Scalar(item, wordForm)
		if scope != "openid" {
			i.Scopes = append(i.Scopes, scope)
		}
	}
	r.issuers = append(r.issuers, i)
	if r.Failures() > before {
		return // an invalid field would also be reported as missing
	}

	forSignIn := cmp.Or(fields["clientSecretFile"], fields["scopes"], fields["groupsClaim"])
	switch {
	case i.Name == "" || i.URL == "":
		r.Fail(n, "an issuer needs name and url")
	case !i.Allows(i.URL):
		r.Fail(fields["url"], "expected an https URL, or an http URL on loopback")
	case i.JWKSURL != "" && !i.Allows(i.JWKSURL):
		r.Fail(fields["jwksUrl"], "expected an https URL")
	case i.ClientID == "" && forSignIn != nil:
		r.Fail(forSignIn, "this is for sign-in, which needs clientId too")
	default:
		r.unique(n, "the name", "issuer "+i.Name)
		r.unique(n, "the url", i.URL)
	}
}

// findIssuer returns the issuer of that name, or nil.
func (r *reader) findIssuer(name string) *Issuer {
	for _, i := range r.issuers {
		if i.Name == name {
			return i
		}
	}
	return nil
}

// path parses a file path, and resolves a relative path against the directory of the keys file.
func (r *reader) path(n *yaml.Node) string {
	path := r.Scalar(n, pathForm)
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(filepath.Dir(r.File), path)
}

// readNamedFiles reads and watches the secret files and CA files that the keys file refers to. Commands
// that only edit the keys file do not call it.
func (r *reader) readNamedFiles(files *configfile.Watcher) (err error) {
	if r.sessionSecret, err = r.readSecret(files, r.sessionSecretFile); err != nil {
		return fmt.Errorf("sessionSecretFile: %w", err)
	}
	if r.sessionSecretFile != "" && len(r.sessionSecret.Reveal()) < minSessionSecretLength {
		return fmt.Errorf(`the secret in %s can be guessed: make one with "openssl rand -hex 32"`, r.sessionSecretFile)
	}

	for _, i := range r.issuers {
		if i.ClientSecret, err = r.readSecret(files, i.clientSecretFile); err != nil {
			return fmt.Errorf("clientSecretFile of %s: %w", i.Name, err)
		}
		if i.Authorities, err = readAuthorities(files, i.caFile); err != nil {
			return fmt.Errorf("caFile of %s: %w", i.Name, err)
		}
	}
	return nil
}

// readSecret reads and watches a file that holds a secret, and trims surrounding white space. It returns
// an empty secret if path is empty.
func (r *reader) readSecret(files *configfile.Watcher, path string) (Secret, error) {
	if path == "" {
		return Secret{}, nil
	}

	data, warnings, err := files.Read(path)
	if err != nil {
		return Secret{}, err
	}

	r.warnings = append(r.warnings, warnings...)
	return NewSecret(strings.TrimSpace(string(data))), nil
}

// readAuthorities reads and watches a PEM file of CA certificates. It returns nil if path is empty.
func readAuthorities(files *configfile.Watcher, path string) (*x509.CertPool, error) {
	if path == "" {
		return nil, nil
	}

	data, _, err := files.Read(path) // everybody may read a certificate
	if err != nil {
		return nil, err
	}

	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(data) {
		return nil, fmt.Errorf("%s has no certificate in PEM", path)
	}
	return pool, nil
}
