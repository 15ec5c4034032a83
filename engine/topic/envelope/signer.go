package envelope

import (
	"crypto"
	"crypto/hmac"
	"crypto/rand"
	"crypto/rsa"
	_ "crypto/sha1" // the hash of version 1
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// Version is a topic's SignatureVersion.
type Version uint8

// Both versions are RSA PKCS #1 v1.5. The zero value is AWS's default.
const (
	Version1 Version = iota // with SHA-1
	Version2                // with SHA-256
)

// String returns "1" or "2".
func (v Version) String() string {
	if v == Version2 {
		return "2"
	}
	return "1"
}

func (v Version) hash() crypto.Hash {
	if v == Version2 {
		return crypto.SHA256
	}
	return crypto.SHA1
}

const (
	keyBits = 2048
	// maxKeyBytes bounds what NewSigner reads. GenerateKey writes about 3 KB.
	maxKeyBytes = 8 << 10
)

// Signer signs messages. It is safe for concurrent use.
type Signer struct {
	key             *rsa.PrivateKey
	certificate     string
	certificatePath string
	// unsubscribeKey is derived from key, so all nodes share it and nothing more is stored.
	unsubscribeKey []byte
}

// Unsigned is the signer for when signing is off. It has no key and no certificate. It writes
// every field, since some clients require them, but its signature is all zeros.
var Unsigned = &Signer{certificatePath: certificatePath([sha256.Size]byte{})}

var zeroSignature = base64.StdEncoding.EncodeToString(make([]byte, keyBits/8))

// GenerateKey returns a new RSA key and its self-signed certificate in PEM format, for [NewSigner]. The
// result is secret. It must be persisted, because signed messages can wait in queues for days.
func GenerateKey(region string) ([]byte, error) {
	key, err := rsa.GenerateKey(rand.Reader, keyBits)
	if err != nil {
		return nil, fmt.Errorf("generate the signing key: %w", err)
	}

	// Validators require SNS's host names. The validity period is wide because their clock may differ from
	// the server's.
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "sns.amazonaws.com"},
		DNSNames:  []string{"sns.amazonaws.com", "sns." + region + ".amazonaws.com"},
		NotBefore: time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC),
		NotAfter:  time.Date(9999, time.January, 1, 0, 0, 0, 0, time.UTC),
		KeyUsage:  x509.KeyUsageDigitalSignature,
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("create the signing certificate: %w", err)
	}

	keyPEM := toPEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key))
	certificatePEM := toPEM("CERTIFICATE", certificate)
	return append(keyPEM, certificatePEM...), nil
}

// NewSigner creates a signer from the output of [GenerateKey]. It fails unless stored contains a 2,048-bit
// RSA key and the matching certificate.
func NewSigner(stored []byte) (*Signer, error) {
	if len(stored) > maxKeyBytes {
		return nil, fmt.Errorf("the signing key is longer than %d bytes", maxKeyBytes)
	}

	pair, err := tls.X509KeyPair(stored, stored)
	if err != nil {
		return nil, fmt.Errorf("read the signing key: %w", err)
	}

	key, ok := pair.PrivateKey.(*rsa.PrivateKey)
	if !ok || key.N.BitLen() != keyBits {
		return nil, fmt.Errorf("the signing key is not an RSA key of %d bits", keyBits)
	}

	return &Signer{
		key:             key,
		unsubscribeKey:  hmacSHA256(x509.MarshalPKCS1PrivateKey(key), "unsubscribe links"),
		certificate:     string(toPEM("CERTIFICATE", pair.Certificate[0])),
		certificatePath: certificatePath(sha256.Sum256(pair.Certificate[0])),
	}, nil
}

// Certificate returns the public certificate in PEM, and the URL path at which messages expect it.
func (s *Signer) Certificate() (text, path string) { return s.certificate, s.certificatePath }

// UnsubscribeToken returns a MAC of a subscription's ARN, as 64 hexadecimal digits. A caller
// who presents it has seen one of the subscription's messages, and not only its ARN.
func (s *Signer) UnsubscribeToken(subscriptionARN string) string {
	return hex.EncodeToString(hmacSHA256(s.unsubscribeKey, subscriptionARN))
}

func hmacSHA256(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// certificatePath returns the URL path of a certificate. The path contains the digest, because validators
// cache certificates by URL.
func certificatePath(digest [sha256.Size]byte) string {
	return fmt.Sprintf("/SimpleNotificationService-%x.pem", digest[:16])
}

func toPEM(blockType string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: blockType, Bytes: der})
}

// sign returns the signature of the fields, in base64.
//
// https://docs.aws.amazon.com/sns/latest/dg/sns-verify-signature-of-message.html
func (s *Signer) sign(fields []field, version Version) (string, error) {
	if s == Unsigned {
		return zeroSignature, nil
	}

	byName := func(a, b field) int { return strings.Compare(a.name, b.name) }
	digest := version.hash().New()
	for _, f := range slices.SortedFunc(slices.Values(fields), byName) {
		if _, err := io.WriteString(digest, f.name+"\n"+f.value+"\n"); err != nil {
			return "", fmt.Errorf("hash the message: %w", err)
		}
	}

	signature, err := rsa.SignPKCS1v15(nil, s.key, version.hash(), digest.Sum(nil))
	if err != nil {
		return "", fmt.Errorf("sign the message: %w", err)
	}
	return base64.StdEncoding.EncodeToString(signature), nil
}

func signatureFields(signature string, version Version) []field {
	return []field{{"SignatureVersion", version.String()}, {"Signature", signature}}
}
