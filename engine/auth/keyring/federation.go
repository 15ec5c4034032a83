package keyring

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"
)

// Why a role cannot be assumed.
var (
	ErrAudience   = errors.New("no principal trusts that audience of the issuer")
	ErrNotTrusted = errors.New("the role does not exist, has expired, or does not trust that subject")
	ErrTooLong    = errors.New("the duration exceeds the role's maxSessionDuration")
	ErrNoGroup    = errors.New("no principal trusts any of the groups")
)

// The purposes of [Federation.Derive]. A session token travels in presigned URLs, so it must not work as a cookie.
const (
	forSessionToken = "session token"
	forSecretKey    = "secret access key"
	forCookie       = "console session"
)

// maxCachedKeys limits the cache of temporary keys. A cache miss costs only a few HMACs.
const maxCachedKeys = 4096

// Federation turns verified claims into sessions of a principal: temporary keys for services, and
// console sessions for people. It stores nothing. A session carries the claims and a MAC, and is
// valid on every server with the same secrets for as long as the principal trusts those claims.
type Federation struct {
	Keys *Keyring
	// Secret is the store's secret. Every MAC depends on it and on the content of sessionSecretFile.
	Secret [32]byte
	// Prepare is [Options.Prepare] for the keys of sessions.
	Prepare func(*Key) any

	mu sync.RWMutex
	// cached has the temporary keys that were checked against cachedFor, by their IDs.
	cached    map[string]*Key
	cachedFor *snapshot
}

// RoleSession is the content of a session token or a person's cookie.
type RoleSession struct {
	Claims
	KeyID       string `json:"key"`
	PrincipalID string `json:"role"`
	// Name is the session name, which is the last part of the session's ARN.
	Name string `json:"name"`
	// Issued and Expires are in Unix seconds.
	Issued  int64 `json:"iat"`
	Expires int64 `json:"exp"`
	// IssuedMicroseconds is the time from Issued to the beginning in [RoleSession.Origin].
	IssuedMicroseconds int64 `json:"us,omitempty"`
}

// Origin returns when and how the session began.
func (s *RoleSession) Origin() SessionOrigin {
	issued := time.UnixMicro(s.Issued*1e6 + s.IssuedMicroseconds)
	return SessionOrigin{PrincipalID: s.PrincipalID, Issued: issued, claims: s.Claims}
}

// SessionRequest asks for a session of a role.
type SessionRequest struct {
	Claims   Claims
	Name     string
	Now      time.Time
	Duration time.Duration
}

// Assume issues temporary credentials for a role that trusts the request's claims. It returns
// [ErrAudience], [ErrNotTrusted] or [ErrTooLong].
func (f *Federation) Assume(roleARN string, request SessionRequest) (*Key, error) {
	s := f.Keys.snapshot.Load()
	if !s.trustsAudience(request.Claims) {
		return nil, ErrAudience
	}

	for _, p := range s.principals {
		claims, trusted := p.trusts(request.Claims)
		if !trusted || p.RoleARN() != roleARN || hasExpired(p.Expires, request.Now) {
			continue
		}
		if request.Duration > p.MaxSessionDuration {
			return nil, ErrTooLong
		}

		return f.issueKey(s, request, p, claims), nil
	}
	return nil, ErrNotTrusted
}

// issueKey returns a temporary key whose secret has only characters that AWS uses, because "aws configure set" takes a
// leading hyphen for an option. The secret is derived from the key's random ID, and about one ID in four is suitable.
func (f *Federation) issueKey(s *snapshot, request SessionRequest, p *Principal, trusted Claims) *Key {
	for {
		key := f.open(s, forSessionToken, f.seal(s, forSessionToken, f.newSession(request, "ASIA", p, trusted)))
		if key == nil || !strings.ContainsAny(key.Secret.Reveal(), "-_") {
			return key
		}
	}
}

// SignIn starts a console session as the first unexpired principal that trusts one of the groups in the
// request's claims. The returned key's SessionToken is the session cookie. It returns [ErrNoGroup] if no
// principal matches.
func (f *Federation) SignIn(request SessionRequest) (*Key, error) {
	s := f.Keys.snapshot.Load()
	for _, p := range s.principals {
		claims, trusted := p.trusts(request.Claims)
		if trusted && !hasExpired(p.Expires, request.Now) {
			cookie := f.seal(s, forCookie, f.newSession(request, "SESN", p, claims))
			return f.open(s, forCookie, cookie), nil
		}
	}
	return nil, ErrNoGroup
}

// FindSession returns the key of the console session in a cookie from [Federation.SignIn], or nil if the
// cookie is invalid or expired.
func (f *Federation) FindSession(cookie string, now time.Time) *Key {
	key := f.open(f.Keys.snapshot.Load(), forCookie, cookie)
	if key == nil || key.Check(now) != nil {
		return nil
	}
	return key
}

// Key returns the temporary access key with the given ID, from the cache or by verifying sessionToken. It
// returns nil if the token is invalid. The caller must compare the key's SessionToken with the request's,
// and check the Owner's expiry after the signature, because AWS reports an expired key only to callers who
// sign correctly.
func (f *Federation) Key(id, sessionToken string) *Key {
	s := f.Keys.snapshot.Load()
	key := f.cachedKey(s, id)
	if key != nil {
		return key
	}

	key = f.open(s, forSessionToken, strings.Clone(sessionToken))
	if key == nil || key.ID != id {
		return nil
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if f.cachedFor != s || len(f.cached) >= maxCachedKeys {
		f.cached = map[string]*Key{}
		f.cachedFor = s
	}
	f.cached[key.ID] = key
	return key
}

func (f *Federation) cachedKey(s *snapshot, id string) *Key {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.cachedFor != s {
		return nil
	}
	return f.cached[id]
}

// Derive returns an HMAC of purpose and text as 43 base64 characters. It is keyed with both the store's
// secret and the session secret.
func (f *Federation) Derive(purpose, text string) string {
	return f.derive(f.Keys.snapshot.Load(), purpose, text)
}

func (f *Federation) derive(s *snapshot, purpose, text string) string {
	if purpose == forCookie {
		purpose += f.Keys.cookieSalt()
	}

	mac := hmac.New(sha256.New, slices.Concat(f.Secret[:], []byte(s.sessionSecret.Reveal())))
	mac.Write([]byte(purpose + "\x00" + text))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// seal encodes and signs a session as "CONTENT.MAC", for use as a session token or cookie.
func (f *Federation) seal(s *snapshot, purpose string, session RoleSession) string {
	data, _ := json.Marshal(session) // strings and numbers never fail
	content := base64.RawURLEncoding.EncodeToString(data)
	return content + "." + f.derive(s, purpose, content)
}

// open verifies a token from seal and returns the session's temporary key. It returns nil if the token is
// forged or the role no longer trusts its claims. It does not check expiry.
func (f *Federation) open(s *snapshot, purpose, sealed string) *Key {
	content, mac, _ := strings.Cut(sealed, ".")
	if !hmac.Equal([]byte(mac), []byte(f.derive(s, purpose, content))) {
		return nil
	}

	data, err := base64.RawURLEncoding.DecodeString(content)
	if err != nil {
		return nil
	}

	var session RoleSession
	if err := json.Unmarshal(data, &session); err != nil {
		return nil
	}

	owner := s.ownerOf(&session)
	if owner == nil {
		return nil
	}

	key := &Key{
		Credential:   Credential{ID: session.KeyID, Owner: owner},
		Secret:       NewSecret(f.derive(s, forSecretKey, content)[:40]),
		SessionToken: NewSecret(sealed),
		Session:      &session,
	}
	key.Prepared = f.Prepare(key)
	return key
}

// newSession returns a new session of principal p, with a random key ID that starts with idPrefix.
func (f *Federation) newSession(r SessionRequest, idPrefix string, p *Principal, trusted Claims) RoleSession {
	return RoleSession{
		Claims:             trusted,
		KeyID:              idPrefix + rand.Text()[:16],
		PrincipalID:        p.Who.ID,
		Name:               r.Name,
		Issued:             r.Now.Unix(),
		Expires:            r.Now.Add(r.Duration).Unix(),
		IssuedMicroseconds: f.Keys.beginning(p, r.Now).UnixMicro() - r.Now.Unix()*1e6,
	}
}
