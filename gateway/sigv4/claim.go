package sigv4

import (
	"net/http"
	"slices"
	"strings"
	"time"
)

const (
	algorithm = "AWS4-HMAC-SHA256"
	// terminator ends every credential scope.
	terminator = "aws4_request"
	// basicFormat is the ISO 8601 layout of timestamps in signatures.
	basicFormat = "20060102T150405Z"
	// maxClockSkew is the allowed clock skew, and therefore also the lifetime of a signature.
	maxClockSkew = 15 * time.Minute
)

// Verifier verifies signatures against a set of services, regions and keys. It is safe for concurrent use.
type Verifier struct {
	// Services lists the accepted services, at least one. Error texts name the first.
	// [Claim] reports which one a request used.
	Services []string
	// IsRegion reports whether a request may be signed for a region.
	IsRegion func(region string) bool
	// Key finds an access key by its ID. It returns nil for one that is unknown or
	// disabled.
	Key func(id string) *Key
	// SessionKey, if set, finds a temporary key that Key does not know. It may return nil.
	SessionKey func(id, sessionToken string) *Key
}

// Claim is a request's claimed identity. Do not trust it until [Claim.Verify] returns
// nil.
type Claim struct {
	// Key is the access key; nil for an anonymous request.
	Key *Key
	// KeyID is the ID of the access key.
	KeyID string
	// Region and Service are what the request was signed for.
	Region  string
	Service string

	parts parts
	// scope is DATE/REGION/SERVICE/aws4_request.
	scope string
	r     *http.Request
	now   time.Time
}

// Claim parses a request's signature and applies all checks that do not need the body.
// An anonymous request yields a claim without a key, not an error.
func (v *Verifier) Claim(r *http.Request, now time.Time) (Claim, *Error) {
	p, err := partsOf(r)
	if err != nil {
		return Claim{}, err
	}
	if p.algorithm == "" {
		return Claim{}, nil
	}

	if err := p.checkTime(now); err != nil {
		return Claim{}, err
	}
	if !includesHeader(p.signedHeaders, "host") {
		return Claim{}, errHostUnsigned
	}
	if p.algorithm != algorithm {
		return Claim{}, incomplete("Unsupported AWS 'algorithm': '%s'. ", clip(p.algorithm))
	}

	c := Claim{parts: p, r: r, now: now}
	if err := v.readScope(&c); err != nil {
		return Claim{}, err
	}

	c.Key = v.findKey(&c)
	if c.Key == nil {
		return Claim{}, errUnknownKey("The access key is unknown or disabled.")
	}

	if !isCanonicalHeaderList(p.signedHeaders) {
		return Claim{}, errSignature("The signed headers are not lower-case names in order.")
	}
	if err := p.checkTarget(r.Header); err != nil {
		return Claim{}, err
	}
	return c, nil
}

// findKey returns the permanent or temporary key that a claim names, or nil.
func (v *Verifier) findKey(c *Claim) *Key {
	key := v.Key(c.KeyID)
	if key == nil && c.parts.token != "" && v.SessionKey != nil {
		return v.SessionKey(c.KeyID, c.parts.token)
	}
	return key
}

// CurrentKey looks up the key of a verified claim again. It returns nil if the key has since been revoked or
// given another secret.
func (v *Verifier) CurrentKey(c *Claim) *Key {
	if key := v.findKey(c); key != nil && key.secret == c.Key.secret {
		return key
	}
	return nil
}

// checkTarget rejects a JSON request whose action or protocol could be altered in
// transit. Some clients do not sign Content-Type. Changing it could get a message body
// parsed as a form with its own action.
func (p *parts) checkTarget(h http.Header) *Error {
	if len(h["X-Amz-Target"]) == 0 {
		return nil
	}
	switch {
	case !includesHeader(p.signedHeaders, "x-amz-target"):
		return errSignature("X-Amz-Target is not signed.")
	case !includesHeader(p.signedHeaders, "content-type") && strings.Contains(strings.ToLower(joined(h["Content-Type"])), "form"):
		return errSignature("X-Amz-Target is sent with a form whose Content-Type is not signed.")
	}
	return nil
}

// checkTime rejects a signature that is too old or from the future. As on AWS, X-Amz-Expires does not
// change the lifetime of a presigned request.
func (p *parts) checkTime(now time.Time) *Error {
	signed, err := time.Parse(basicFormat, p.date)
	if err != nil || len(p.date) != len(basicFormat) { // Parse also accepts fractional seconds
		return errDate(p.date)
	}

	now = now.UTC().Truncate(time.Second)
	switch {
	case signed.Before(now.Add(-maxClockSkew)):
		return errExpired(signed, now)
	case signed.After(now.Add(maxClockSkew)):
		return errEarly(signed, now)
	}
	return nil
}

// readScope parses a claim's credential. If the scope does not match this server, the
// error lists every mismatch.
func (v *Verifier) readScope(c *Claim) *Error {
	credential := c.parts.credential
	if strings.Count(credential, "/") != 4 {
		return errScope(credential)
	}

	c.KeyID, c.scope, _ = strings.Cut(credential, "/")
	date, rest, _ := strings.Cut(c.scope, "/")
	region, rest, _ := strings.Cut(rest, "/")
	service, end, _ := strings.Cut(rest, "/")
	c.Region = region
	c.Service = service

	var faults string
	if !v.IsRegion(region) {
		faults += "Credential should be scoped to a valid region, not '" + clip(region) + "'. "
	}

	wrongService := !slices.Contains(v.Services, service)
	if wrongService {
		faults += "Credential should be scoped to correct service: '" + v.Services[0] + "'. "
	}
	if end != terminator {
		faults += "Credential should be scoped with a valid terminator: '" + terminator + "', not '" + clip(end) + "'. "
	}
	if date != c.parts.date[:len("20060102")] {
		faults += "Date in Credential scope does not match YYYYMMDD from ISO-8601 version of date from HTTP. "
	}

	if faults != "" {
		return &Error{Code: Invalid, Message: faults, WrongService: wrongService}
	}
	return nil
}

// includesHeader reports whether a list of signed headers has name.
func includesHeader(list, name string) bool {
	for signed := range strings.SplitSeq(list, ";") {
		if signed == name {
			return true
		}
	}
	return false
}

// isCanonicalHeaderList reports whether list holds lower-case header names in strictly ascending
// order. Duplicates could make the hashed text longer than the request.
func isCanonicalHeaderList(list string) bool {
	last := ""
	for name := range strings.SplitSeq(list, ";") {
		if name <= last {
			return false
		}
		for i := range len(name) {
			if c := name[i]; c <= ' ' || c >= 0x7f || c == ':' || ('A' <= c && c <= 'Z') {
				return false
			}
		}
		last = name
	}
	return true
}
