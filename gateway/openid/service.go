package openid

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"

	"queues/engine"
	"queues/engine/auth/keyring"
	"queues/gateway"
	"queues/gateway/sigv4"
)

// An error about a rejected token wraps one of these errors, or is an [UnknownIssuerError] or an
// [ExpiredError].
var (
	ErrMalformed   = errors.New("the token is not a JWT with an asymmetric signature")
	ErrInvalid     = errors.New("the token is not valid")
	ErrUnreachable = errors.New("the issuer cannot be reached")
)

// UnknownIssuerError reports that an issuer is not in the keys file. Its value is the name or URL that the
// caller sent.
type UnknownIssuerError string

func (e UnknownIssuerError) Error() string {
	return fmt.Sprintf("the keys file has no issuer %.200q", string(e))
}

// ExpiredError is the error for a genuine token that has expired.
type ExpiredError = oidc.TokenExpiredError

// maxSubjectBytes is from OpenID Connect Core 1.0, section 2.
const maxSubjectBytes = 255

// algorithms lists the accepted signature algorithms. They are all asymmetric, because with a symmetric
// algorithm anyone could sign using the issuer's public key.
var algorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// Service verifies tokens. It is safe for concurrent use, and its exported fields are required.
type Service struct {
	Federation *keyring.Federation
	Now        func() time.Time
	Log        *slog.Logger

	// providers has a *provider for each providerKey.
	providers sync.Map
	// redemptions limits the rate of authorization codes from each client address.
	redemptions engine.Limiter[string]
}

// AssumeRequest asks for temporary credentials.
type AssumeRequest struct {
	Token       string
	RoleARN     string
	SessionName string
	Duration    time.Duration
}

// Assume verifies a token and returns temporary credentials for the requested role. Its errors may wrap
// errors of [keyring.Federation.Assume]. A nil Service rejects every issuer as unknown.
func (s *Service) Assume(ctx context.Context, r AssumeRequest) (*keyring.Key, error) {
	token, err := parse(r.Token)
	if err != nil {
		return nil, err
	}

	issuer := s.findIssuer(func(i *keyring.Issuer) bool { return i.URL == token.issuer })
	if issuer == nil {
		return nil, UnknownIssuerError(token.issuer)
	}

	verified, err := s.verify(ctx, issuer, token)
	if err != nil {
		return nil, err
	}

	claims := keyring.Claims{Issuer: issuer.URL, Subject: verified.Subject, Audiences: verified.Audience}
	if verified.authorizedParty != "" {
		// As on AWS, the client that obtained the token counts as its audience. Otherwise
		// an untrusted client could ask the issuer for a token with a trusted audience.
		// https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles_providers_create_oidc.html
		claims.Audiences = []string{verified.authorizedParty}
	}

	key, err := s.Federation.Assume(r.RoleARN, keyring.SessionRequest{
		Claims:   claims,
		Name:     r.SessionName,
		Now:      s.Now(),
		Duration: r.Duration,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: role %s, issuer %s, subject %s, audience %q", err, r.RoleARN, issuer.Name, claims.Subject, claims.Audiences)
	}
	return key, nil
}

// IdentityOf returns the identity of a session key's owner. [keyring.Federation.Prepare] must return a
// *[sigv4.Key].
func IdentityOf(session *keyring.Key) *gateway.Identity {
	return session.Prepared.(*sigv4.Key).Holder.(*gateway.Identity)
}

// issuers returns the issuers in the keys file, or nil if s is nil.
func (s *Service) issuers() []*keyring.Issuer {
	if s == nil {
		return nil
	}
	return s.Federation.Keys.Issuers()
}

// findIssuer returns the first matching issuer, or nil.
func (s *Service) findIssuer(is func(*keyring.Issuer) bool) *keyring.Issuer {
	for _, i := range s.issuers() {
		if is(i) {
			return i
		}
	}
	return nil
}

// unverifiedToken is a JWT with the untrusted fields that are needed to verify it.
type unverifiedToken struct {
	text      string
	issuer    string
	keyID     string
	algorithm string
}

// parse extracts the issuer, key ID and algorithm from a JWT without verifying it. Its only error is
// [ErrMalformed].
func parse(text string) (unverifiedToken, error) {
	text = strings.TrimSpace(text) // a file may end with a line break
	signed, err := jose.ParseSignedCompact(text, algorithms)
	if err != nil {
		// The parser's error is dropped, because it may quote the token.
		return unverifiedToken{}, ErrMalformed
	}

	var claims struct {
		Issuer string `json:"iss"`
	}
	if json.Unmarshal(signed.UnsafePayloadWithoutVerification(), &claims) != nil {
		return unverifiedToken{}, ErrMalformed
	}

	header := signed.Signatures[0].Header
	return unverifiedToken{
		text:      text,
		issuer:    claims.Issuer,
		keyID:     header.KeyID,
		algorithm: header.Algorithm,
	}, nil
}

// verify checks a token's signature, issuer, times and subject. The caller checks its audience.
func (s *Service) verify(ctx context.Context, issuer *keyring.Issuer, token unverifiedToken) (*verifiedToken, error) {
	meta, err := s.metadataOf(ctx, issuer, token.keyID)
	if err != nil {
		return nil, err
	}

	config := &oidc.Config{SupportedSigningAlgs: []string{token.algorithm}, SkipClientIDCheck: true, Now: s.Now}
	keySet := &oidc.StaticKeySet{PublicKeys: meta.keysWithID(token.keyID)}
	verified, err := oidc.NewVerifier(issuer.URL, keySet, config).Verify(ctx, token.text)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}

	subject := verified.Subject
	if subject == "" || len(subject) > maxSubjectBytes || strings.ContainsFunc(subject, unicode.IsControl) {
		return nil, fmt.Errorf("%w: its subject is missing, too long or not text", ErrInvalid)
	}
	return readClaims(verified)
}

// verifiedToken is a token with a valid signature, issuer, lifetime and subject.
type verifiedToken struct {
	*oidc.IDToken
	// claims has all claims by their exact names.
	claims map[string]any
	// authorizedParty is the "azp" claim: the client to which the token was issued. It may be empty.
	authorizedParty string
}

// standardClaims are the claims that go-oidc decodes for us. It uses encoding/json, which ignores
// the case of names, so a custom claim "SUB" would replace "sub". Names are case-sensitive (RFC 7519, section 7.3).
var standardClaims = []string{"iss", "sub", "aud", "exp", "nbf", "nonce"}

// readClaims decodes all claims of a token. It returns [ErrInvalid] if a claim could be mistaken for a standard claim.
func readClaims(token *oidc.IDToken) (*verifiedToken, error) {
	var claims map[string]any
	if token.Claims(&claims) != nil {
		return nil, fmt.Errorf("%w: its claims cannot be decoded", ErrInvalid)
	}

	for name := range claims {
		for _, standard := range standardClaims {
			if name != standard && strings.EqualFold(name, standard) {
				return nil, fmt.Errorf("%w: its claim %q differs from the standard claim %q only in case", ErrInvalid, name, standard)
			}
		}
	}

	party, isString := claims["azp"].(string)
	if !isString && claims["azp"] != nil {
		return nil, fmt.Errorf(`%w: its claim "azp" is not a string`, ErrInvalid)
	}
	return &verifiedToken{IDToken: token, claims: claims, authorizedParty: party}, nil
}
