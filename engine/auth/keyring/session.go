package keyring

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strconv"
	"strings"
	"time"
)

// ErrEnded is returned for a session that has expired or was signed out.
var ErrEnded = errors.New("the session has ended")

// Sessions exchanges tokens for sessions that expire. It keeps
// no state: every server with the same keys and the same Secret accepts them.
//
// A session is "TOKEN-ID.END.NONCE.MAC". The nonce makes each session unique, so that signing out
// ends no other session of the token. The MAC depends on Secret and on the token's hash, so
// neither a backup nor the keys file alone is enough to forge one.
type Sessions struct {
	Keys *Keyring
	// Secret is the store's secret.
	Secret [32]byte
}

// Begin verifies a bearer token and returns a signed session that expires after lifetime. It returns the
// same errors as [Keyring.Token].
func (s *Sessions) Begin(token string, now time.Time, lifetime time.Duration) (string, error) {
	t, err := s.Keys.bearerToken(token, now)
	if err != nil {
		return "", err
	}
	return s.sign(t, now.Add(lifetime).Unix(), rand.Text()), nil
}

// Find verifies a session and returns its principal. It returns [ErrEnded] or an error of [Keyring.Token],
// because a session is valid only while its token is.
func (s *Sessions) Find(session string, now time.Time) (*Principal, error) {
	id, rest, _ := strings.Cut(session, ".")
	seconds, rest, _ := strings.Cut(rest, ".")
	nonce, _, _ := strings.Cut(rest, ".")
	end, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return nil, ErrUnknown
	}

	t := s.Keys.snapshot.Load().tokens[id]
	if t == nil || t.IsForEndpoint() || !hmac.Equal([]byte(session), []byte(s.sign(t, end, nonce))) {
		return nil, ErrUnknown
	}

	if now.Unix() >= end {
		return nil, ErrEnded
	}
	if err := t.Check(now); err != nil {
		return nil, err
	}

	s.Keys.noteUse(t)
	return t.Owner, nil
}

// sign returns the signed session for a token. end is the expiry in Unix seconds.
func (s *Sessions) sign(t *Token, end int64, nonce string) string {
	claim := t.ID + "." + strconv.FormatInt(end, 10) + "." + nonce + "."
	mac := hmac.New(sha256.New, append(t.hash[:], s.Secret[:]...))
	mac.Write([]byte(claim))
	return claim + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}
