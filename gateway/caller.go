package gateway

import (
	"bytes"
	"crypto/sha256"
	"encoding/base32"
	"net/http"
	"net/url"
	"strings"

	"queues/engine"
	"queues/gateway/sigv4"
)

// Caller is who sends a request. A front without [Options.Signatures] believes what
// the request says.
type Caller struct {
	// Account (12 digits) and Region are the namespace that the request speaks of
	// by default. Both are always set.
	Account, Region string
	// Principal names the sender.
	Principal string
	// Signed is true when the head of the request says who sends it.
	Signed bool
	// key is the access key id of a caller who is believed.
	key string
	// proof is nil for somebody who proves nothing, which costs no memory then.
	proof *proof
}

// proof is a signature or token.
type proof struct {
	// claim is what a signature says; empty for a token.
	claim sigv4.Claim
	// identity is nil until the signature is verified.
	identity *Identity
}

// Identity is who has proved who it is; nil for others.
func (c *Caller) Identity() *Identity {
	if c.proof == nil {
		return nil
	}
	return c.proof.identity
}

// IsFor reports whether the request may be for a service of AWS, such as "sqs": what is
// signed, and verified, is for one alone.
func (c *Caller) IsFor(service string) bool {
	return c.proof == nil || c.proof.claim.Key == nil || c.proof.claim.Service == service
}

// Name is the caller's name in the log.
func (c *Caller) Name() string {
	if id := c.Identity(); id != nil {
		return id.ARN
	}
	return c.Principal
}

// callerOf makes the caller of a credential: what that leaves out gets the
// server's defaults.
func (x *Exchange) callerOf(c credential) Caller {
	caller := Caller{Account: x.s.o.Account, Region: x.s.o.Region, Signed: c.signed, key: c.key}
	if engine.IsAccount(c.key) {
		caller.Account = c.key
	}
	if c.region != "" {
		caller.Region = c.region
	}
	caller.Principal = x.conn.principalOf(c.key, caller.Account)
	return caller
}

// SignedForm looks for the caller in the parameters of a form, where signatures of
// version 2 have it, unless the head of the request has said who it is. Where
// signatures are verified it refuses them.
func (x *Exchange) SignedForm(form []byte) *Refusal {
	if x.Caller.Signed {
		return nil
	}
	if key, ok := Param(form, "AWSAccessKeyId"); ok {
		if x.s.o.Signatures != nil {
			return badSignature(sigv4.ErrOutdated, clip(cleanKey(key), maxUnknownKey))
		}
		x.Caller = x.callerOf(credential{key: cleanKey(key)})
	}
	return nil
}

// credential is what a request says about its sender. It is believed, not
// verified, and read leniently: whatever is missing or malformed leaves its
// field empty.
type credential struct {
	// key is the access key id; empty for an unsigned request.
	key string
	// region is from the credential scope; empty when the scope has none that
	// looks like one.
	region string
	// signed is true when the request says anything about its sender.
	signed bool
}

// maxAccessKey bounds an access key id, in bytes; AWS's own bound.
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

// credentialOfHeader reads an Authorization header. Clients differ in the
// spaces after its commas, and the scheme's own name does not matter here.
func credentialOfHeader(auth string) credential {
	if _, rest, ok := strings.Cut(auth, "Credential="); ok {
		return credentialOfScope(rest[:untilAny(rest, ", \t")])
	}
	if _, rest, ok := strings.Cut(auth, "AWSAccessKeyId="); ok {
		return credential{key: cleanKey(rest[:untilAny(rest, ", \t")])}
	}
	if rest, ok := strings.CutPrefix(auth, "AWS "); ok {
		key, _, _ := strings.Cut(rest, ":")
		return credential{key: cleanKey(key)}
	}
	return credential{}
}

// credentialOfParams reads the query string of a presigned request.
func credentialOfParams(query string) credential {
	if scope, ok := Param([]byte(query), "X-Amz-Credential"); ok {
		return credentialOfScope(scope)
	}
	if key, ok := Param([]byte(query), "AWSAccessKeyId"); ok {
		return credential{key: cleanKey(key)}
	}
	return credential{}
}

// credentialOfScope parts KEY/DATE/REGION/SERVICE/aws4_request. The region may
// be empty, the service may be another: some clients guess it from the host. A
// scope of fewer parts, as signatures for several regions have, names none.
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

// IsRegion reports whether text can be the name of a region, real or made up.
// The pseudo-region of global services is none.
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

// cleanKey gives an access key id, or nothing for text that cannot be one.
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

// principalOf names the holder of an access key, as receivers see it in
// SenderId: "AIDA" and 17 characters of A-Z and 2-7, the form of AWS's user
// ids. It is a digest of the access key id: always the same for one key, and
// no way back to the key. An unsigned request acts for the account itself,
// whose id on AWS is the account number.
func principalOf(key, account string) string {
	if key == "" {
		return account
	}
	sum := sha256.Sum256([]byte("queues principal\x00" + key))
	return "AIDA" + base32.StdEncoding.EncodeToString(sum[:])[:17]
}

// Param returns the first parameter of that name in form-encoded text, without
// decoding the rest. What is malformed, or longer than any credential, is skipped.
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

// isEscapeOf reports whether escaped stands for name.
func isEscapeOf(escaped []byte, name string) bool {
	if len(escaped) <= len(name) || len(escaped) > 3*len(name) {
		return string(escaped) == name
	}
	text, err := url.QueryUnescape(string(escaped))
	return err == nil && text == name
}

// untilAny is where the first of chars stands in text, or its end.
func untilAny(text, chars string) int {
	if i := strings.IndexAny(text, chars); i >= 0 {
		return i
	}
	return len(text)
}
