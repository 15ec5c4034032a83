package openid

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"queues/engine"
	"queues/engine/auth/keyring"
)

// AttemptLifetime is how long a person may take at the provider.
const AttemptLifetime = 10 * time.Minute

// Why a sign-in fails before there is a token.
var (
	ErrState     = errors.New("this sign-in did not begin in this browser, or it took too long")
	ErrThrottled = errors.New("too many sign-ins come from this address")
	ErrRefused   = errors.New("the provider does not accept the code")
)

// redemptionRate keeps a stranger from flooding the provider with codes through the server.
var redemptionRate = engine.Rate{PerSecond: 1, Burst: 30}

// Attempt is one run of the authorization code flow: OpenID Connect Core 1.0, section 3.1.
type Attempt struct {
	// Issuer is the issuer's name.
	Issuer string
	// RedirectURI must differ for each issuer. Then none gets the code of another: RFC 9700, section 4.4.2.2.
	RedirectURI string
	// Cookie is "END.RANDOM", and only the browser has it.
	Cookie string
}

// Callback is what the provider has sent the browser back with.
type Callback struct {
	Attempt
	Code, State string
	// From is the browser's address.
	From string
	// Duration is that of the session.
	Duration time.Duration
}

// SignInIssuers returns the names of the issuers through which people sign in.
func (s *Service) SignInIssuers() []string {
	names := []string{}
	for _, i := range s.issuers() {
		if i.ClientID != "" {
			names = append(names, i.Name)
		}
	}
	return names
}

// StartSignIn returns where to send the browser, and the cookie that it must bring back.
func (s *Service) StartSignIn(ctx context.Context, issuerName, redirectURI string) (url, cookie string, err error) {
	issuer, err := s.signInIssuer(issuerName)
	if err != nil {
		return "", "", err
	}
	a := Attempt{Issuer: issuerName, RedirectURI: redirectURI}
	a.Cookie = strconv.FormatInt(s.Now().Add(AttemptLifetime).Unix(), 10) + "." + rand.Text()
	client, err := s.oauthClient(ctx, issuer, a)
	if err != nil {
		return "", "", err
	}
	url = client.AuthCodeURL(s.derive("state", a), oidc.Nonce(s.derive("nonce", a)), oauth2.S256ChallengeOption(s.derive("verifier", a)))
	return url, a.Cookie, nil
}

// FinishSignIn redeems the code, and returns the session as [keyring.Federation.SignIn] does.
func (s *Service) FinishSignIn(ctx context.Context, c Callback) (*keyring.Key, error) {
	issuer, err := s.signInIssuer(c.Issuer)
	if err != nil {
		return nil, err
	}
	if !s.isPending(c) {
		return nil, ErrState
	}
	if s.redemptions.Take(c.From, redemptionRate, s.Now()) > 0 {
		return nil, ErrThrottled
	}
	token, err := s.redeem(ctx, issuer, c)
	if err != nil {
		return nil, err
	}
	verified, err := s.verify(ctx, issuer, token)
	if err != nil {
		return nil, err
	}
	issuedToOther := verified.authorizedParty != "" && verified.authorizedParty != issuer.ClientID
	if issuedToOther || !slices.Contains(verified.Audience, issuer.ClientID) || !equal(verified.Nonce, s.derive("nonce", c.Attempt)) {
		return nil, fmt.Errorf("%w: it is for another client or another sign-in", ErrInvalid)
	}
	who := personOf(verified, issuer)
	if verified.isUnconfirmed(issuer.GroupsClaim) {
		return nil, &NoGroupError{Name: who.name, Subject: who.claims.Subject, Claim: issuer.GroupsClaim, Unverified: true}
	}
	key, err := s.Federation.SignIn(keyring.SessionRequest{Claims: who.claims, Name: who.name, Now: s.Now(), Duration: c.Duration})
	if err != nil {
		return nil, &NoGroupError{Name: who.name, Subject: who.claims.Subject, Claim: issuer.GroupsClaim, Groups: who.claims.Groups}
	}
	return key, nil
}

func (s *Service) signInIssuer(name string) (*keyring.Issuer, error) {
	issuer := s.findIssuer(func(i *keyring.Issuer) bool { return i.Name == name && i.ClientID != "" })
	if issuer == nil {
		return nil, UnknownIssuerError(name)
	}
	return issuer, nil
}

// derive returns the state, the nonce or the PKCE verifier of an attempt. So no node has to store them.
func (s *Service) derive(what string, a Attempt) string {
	return s.Federation.Derive("sign-in "+what, fmt.Sprintf("%q %q %q", a.Issuer, a.RedirectURI, a.Cookie))
}

// isPending reports whether the callback answers an attempt of this browser that has not ended.
func (s *Service) isPending(c Callback) bool {
	seconds, _, _ := strings.Cut(c.Cookie, ".")
	end, err := strconv.ParseInt(seconds, 10, 64)
	return err == nil && s.Now().Unix() < end && equal(c.State, s.derive("state", c.Attempt))
}

func equal(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

func (s *Service) oauthClient(ctx context.Context, issuer *keyring.Issuer, a Attempt) (*oauth2.Config, error) {
	known, err := s.metadataOf(ctx, issuer, "")
	if err != nil {
		return nil, err
	}
	client := &oauth2.Config{
		ClientID: issuer.ClientID, ClientSecret: issuer.ClientSecret.Reveal(), Endpoint: known.endpoint,
		RedirectURL: a.RedirectURI, Scopes: append([]string{oidc.ScopeOpenID}, issuer.Scopes...),
	}
	if client.ClientSecret == "" {
		client.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return client, nil
}

// redeem trades the code for an ID token. The provider takes a code once.
func (s *Service) redeem(ctx context.Context, issuer *keyring.Issuer, c Callback) (unverified, error) {
	client, err := s.oauthClient(ctx, issuer, c.Attempt)
	if err != nil {
		return unverified{}, err
	}
	ctx, cancel := context.WithTimeout(oidc.ClientContext(ctx, clientFor(issuer, "")), callTimeout)
	defer cancel()
	tokens, err := client.Exchange(ctx, c.Code, oauth2.VerifierOption(s.derive("verifier", c.Attempt)))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // its text may quote the code or the secret
		return unverified{}, fmt.Errorf("%w: it answers %d %.40q", ErrRefused, refusal.Response.StatusCode, refusal.ErrorCode)
	}
	if err != nil {
		return unverified{}, fmt.Errorf("%w: %s: %.300w", ErrUnreachable, issuer.Name, err)
	}
	text, _ := tokens.Extra("id_token").(string)
	return parse(text)
}
