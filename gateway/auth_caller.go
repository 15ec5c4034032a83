package gateway

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"net/http"
	"net/url"
	"strings"

	"queues/engine"
	"queues/gateway/sigv4"
)

// Caller identifies a request's sender. Without [Options.Signatures] it is not
// verified.
type Caller struct {
	// Account (12 digits) and Region are the request's default namespace. Both are always
	// set.
	Account string
	Region  string
	// Principal is the caller's user ID, which SQS reports as SenderId.
	Principal string
	// Signed is true if the headers or the URL carry a credential.
	Signed bool
	// key is the access key ID of an unverified caller.
	key string
	// proof is a pointer to keep Caller small. It is nil if there is nothing to verify.
	proof *proof
}

// proof holds the signature or token that authenticates a caller.
type proof struct {
	// claim is the parsed signature. It is empty for a token.
	claim sigv4.Claim
	// endpointToken is the token from the request's path, if that authenticated the caller.
	endpointToken string
	// identity is nil until the signature is verified.
	identity *Identity
}

// Identity returns the caller's verified identity, or nil.
func (c *Caller) Identity() *Identity {
	if c.proof == nil {
		return nil
	}
	return c.proof.identity
}

// IsValidForService reports whether the request is valid for an AWS service, such as "sqs". A
// verified signature is valid only for the service in its scope.
func (c *Caller) IsValidForService(service string) bool {
	return c.proof == nil || c.proof.claim.Key == nil || c.proof.claim.Service == service
}

// Name returns the caller's name in the log.
func (c *Caller) Name() string {
	if id := c.Identity(); id != nil {
		return id.ARN
	}
	return c.Principal
}

// callerOf builds a Caller from a credential and the server's defaults.
func (ex *Exchange) callerOf(c credential) Caller {
	caller := Caller{
		Account: ex.server.options.Account,
		Region:  ex.server.regionFor(c.region),
		Signed:  c.signed,
		key:     c.key,
	}
	if engine.IsAccount(c.key) {
		caller.Account = c.key
	}
	caller.Principal = ex.conn.principalOf(c.key, caller.Account)
	return caller
}

// regionFor returns the region of a request that is signed for the given region, which may be empty.
func (s *Server) regionFor(signed string) string {
	if signed == "" || s.options.ResolveRegion == nil {
		return cmp.Or(signed, s.options.Region)
	}
	return s.options.ResolveRegion(signed)
}

// ReadFormCredential identifies the caller by the Signature Version 2 access key in a form body, unless the
// headers or the URL have a credential. If the server verifies signatures, it rejects such a form.
func (ex *Exchange) ReadFormCredential(form []byte) *Rejection {
	if ex.Caller.Signed {
		return nil
	}
	if key, ok := Param(form, "AWSAccessKeyId"); ok {
		if ex.server.options.Signatures != nil {
			return badSignature(sigv4.ErrOutdated, truncate(cleanKey(key), maxUnknownKey))
		}
		ex.Caller = ex.callerOf(credential{key: cleanKey(key)})
	}
	return nil
}

// credential is a request's unverified claim about its sender. Missing or malformed
// parts leave their fields empty.
type credential struct {
	// key is the access key ID; empty for an unsigned request.
	key string
	// region comes from the credential scope. It is empty if absent or invalid.
	region string
	// signed is true if the request carries a credential, even a malformed one.
	signed bool
}

// maxAccessKey is AWS's maximum length of an access key ID, in bytes.
const maxAccessKey = 128

// maxCredential bounds an escaped credential, in bytes.
const maxCredential = 1024

// credentialOf finds the credential in the head of a request: in the Authorization
// header (signature versions 4 and 2) or in the query string of a presigned URL.
func credentialOf(r *http.Request) credential {
	if auth := r.Header.Get("Authorization"); auth != "" {
		c := credentialOfHeader(auth)
		c.signed = true
		return c
	}
	if r.URL.RawQuery != "" {
		if c := credentialOfParams(r.URL.RawQuery); c.key != "" {
			c.signed = true
			return c
		}
	}
	return credential{}
}

// credentialOfHeader extracts the access key and region from an Authorization header. It ignores the name
// of the algorithm, and accepts any spacing after commas because clients differ.
func credentialOfHeader(auth string) credential {
	if _, rest, ok := strings.Cut(auth, "Credential="); ok {
		return credentialOfScope(rest[:indexAnyOrEnd(rest, ", \t")])
	}
	if _, rest, ok := strings.Cut(auth, "AWSAccessKeyId="); ok {
		return credential{key: cleanKey(rest[:indexAnyOrEnd(rest, ", \t")])}
	}
	if rest, ok := strings.CutPrefix(auth, "AWS "); ok {
		key, _, _ := strings.Cut(rest, ":")
		return credential{key: cleanKey(key)}
	}
	return credential{}
}

// credentialOfParams extracts the access key and region from the query string of a presigned request.
func credentialOfParams(query string) credential {
	if scope, ok := Param([]byte(query), "X-Amz-Credential"); ok {
		return credentialOfScope(scope)
	}
	if key, ok := Param([]byte(query), "AWSAccessKeyId"); ok {
		return credential{key: cleanKey(key)}
	}
	return credential{}
}

// credentialOfScope parses KEY/DATE/REGION/SERVICE/aws4_request. It accepts an empty
// region and any service, because some clients guess from the host. The shorter scope
// of a multi-region signature has no region.
func credentialOfScope(scope string) credential {
	key, rest, _ := strings.Cut(scope, "/")
	c := credential{key: cleanKey(key)}
	if strings.Count(rest, "/") != 3 {
		return c
	}
	_, rest, _ = strings.Cut(rest, "/")
	if region, _, _ := strings.Cut(rest, "/"); IsRegion(region) {
		c.region = region
	}
	return c
}

// IsRegion reports whether text can be the name of a region, real or made up. The
// pseudo-region of global services does not count.
func IsRegion(text string) bool {
	if text == "" || len(text) > 32 || text[0] == '-' || text == "aws-global" {
		return false
	}
	for i := range len(text) {
		if c := text[i]; (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' {
			return false
		}
	}
	return true
}

// cleanKey returns text if it can be an access key ID, or else "".
func cleanKey(text string) string {
	if len(text) > maxAccessKey {
		return ""
	}
	for i := range len(text) {
		if text[i] <= ' ' || text[i] >= 0x7f {
			return ""
		}
	}
	return text
}

// principalOf returns the SenderId for an access key. Like AWS user IDs, it is "AIDA"
// plus 17 characters of A-Z and 2-7. It is a hash of the key ID, so it is stable and
// does not reveal the key. An unsigned request acts as the account, whose ID on AWS is
// its number.
func principalOf(key, account string) string {
	if key == "" {
		return account
	}
	sum := sha256.Sum256([]byte("queues principal\x00" + key))
	return "AIDA" + base32.StdEncoding.EncodeToString(sum[:])[:17]
}

// Param returns the first parameter of that name in form-encoded text, without decoding
// the rest. It skips values that are malformed or longer than maxCredential.
func Param(encoded []byte, name string) (string, bool) {
	for len(encoded) > 0 {
		var pair []byte
		pair, encoded, _ = bytes.Cut(encoded, []byte("&"))
		key, value, _ := bytes.Cut(pair, []byte("="))
		if len(value) > maxCredential || !isEscapeOf(key, name) {
			continue
		}
		if text, err := url.QueryUnescape(string(value)); err == nil {
			return text, true
		}
	}
	return "", false
}

// isEscapeOf reports whether escaped decodes to name.
func isEscapeOf(escaped []byte, name string) bool {
	if len(escaped) <= len(name) || len(escaped) > 3*len(name) {
		return string(escaped) == name
	}
	text, err := url.QueryUnescape(string(escaped))
	return err == nil && text == name
}

// indexAnyOrEnd returns the index of the first of chars in text, or len(text).
func indexAnyOrEnd(text, chars string) int {
	if i := strings.IndexAny(text, chars); i >= 0 {
		return i
	}
	return len(text)
}
