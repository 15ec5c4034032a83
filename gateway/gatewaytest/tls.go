package gatewaytest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
)

// OverTLS in a test's name makes its server use TLS. Connection tests run twice: alone,
// and as a subtest of a test with that name.
const OverTLS = "OverTLS/"

// IsSecure reports whether the server of a test speaks TLS.
func IsSecure(t testing.TB) bool { return strings.Contains(t.Name(), OverTLS) }

// NewCertificate returns a self-signed certificate for localhost and its addresses, and
// the key, both in PEM.
func NewCertificate(commonName string) (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}

	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: commonName},
		NotBefore:             time.Unix(0, 0), // synctest's clock starts in 2000
		NotAfter:              time.Unix(1<<32, 0),
		DNSNames:              []string{"localhost"},
		IPAddresses:           []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
		IsCA:                  true,
		BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		return nil, nil, err
	}

	pkcs8, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, nil, err
	}

	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8}), nil
}

// secure returns the test certificate and a client configuration that trusts it.
var secure = sync.OnceValues(func() (*tls.Certificate, *tls.Config) {
	certificate, key, err := NewCertificate("gatewaytest")
	if err != nil {
		panic(err)
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		panic(err)
	}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	return &pair, &tls.Config{RootCAs: roots, ServerName: "localhost"}
})

// ServerCertificate returns the test certificate. Use it as Options.Certificate.
func ServerCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	certificate, _ := secure()
	return certificate, nil
}

// ClientTLS returns a client configuration that trusts ServerCertificate.
func ClientTLS() *tls.Config {
	_, config := secure()
	return config.Clone()
}
