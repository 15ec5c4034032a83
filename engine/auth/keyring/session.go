package keyring

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ErrEnded is returned for a session that has expired or was signed out.
var ErrEnded = errors.New("the session has ended")

// Sessions exchanges tokens for sessions that expire. It keeps
// no state: every server with the same keys and the same Secret accepts them.
//
// A session is "TOKEN-ID.END.ISSUED.GENERATION.NONCE.MAC". The nonce makes each session unique, so that signing
// out ends no other session of the token. The MAC depends on Secret and on the token's hash, so
// neither a backup nor the keys file alone is enough to forge one. It also depends on the session secret, if there
// is one, so that replacing the secret ends every session.
type Sessions struct {
	Keys *Keyring
	// Secret is the store's secret.
	Secret [32]byte
}

// tokenSession is the content of a session.
type tokenSession struct {
	tokenID string
	// end is in Unix seconds, and issued in Unix microseconds.
	end        int64
	issued     int64
	generation int
	nonce      string
}

// parseSession returns the content of a session without verifying it. Invalid fields are zero.
func parseSession(session string) (content tokenSession) {
	fields := strings.SplitN(session, ".", 6)
	if len(fields) < 6 {
		return content
	}

	content.tokenID = fields[0]
	content.end, _ = strconv.ParseInt(fields[1], 10, 64)
	content.issued, _ = strconv.ParseInt(fields[2], 10, 64)
	content.generation, _ = strconv.Atoi(fields[3])
	content.nonce = fields[4]
	return content
}

// Begin verifies a bearer token and returns a signed session that expires after lifetime. It returns the
// same errors as [Keyring.Token].
func (s *Sessions) Begin(token string, now time.Time, lifetime time.Duration) (string, error) {
	t, err := s.Keys.bearerToken(token, now)
	if err != nil {
		return "", err
	}

	content := tokenSession{
		tokenID:    t.ID,
		end:        now.Add(lifetime).Unix(),
		issued:     s.Keys.beginning(t.Owner, now).UnixMicro(),
		generation: t.SessionGeneration,
		nonce:      rand.Text(),
	}
	return s.sign(t, content), nil
}

// Find verifies a session and returns its principal. It returns [ErrEnded] or an error of [Keyring.Token],
// because a session is valid only while its token is.
func (s *Sessions) Find(session string, now time.Time) (*Principal, error) {
	content := parseSession(session)
	t := s.Keys.snapshot.Load().tokens[content.tokenID]
	if t == nil || t.IsForEndpoint() || !hmac.Equal([]byte(session), []byte(s.sign(t, content))) {
		return nil, ErrUnknown
	}

	if err := t.Check(now); err != nil {
		return nil, err
	}
	if now.Unix() >= content.end || content.generation != t.SessionGeneration {
		return nil, ErrEnded
	}

	s.Keys.noteUse(t)
	return t.Owner, nil
}

// OriginOf returns the origin of a session for which [Sessions.Find] has returned owner.
func OriginOf(session string, owner *Principal) SessionOrigin {
	content := parseSession(session)
	return SessionOrigin{
		PrincipalID: owner.Who.ID,
		Issued:      time.UnixMicro(content.issued),
		token:       content.tokenID,
		generation:  content.generation,
	}
}

// sign returns the signed session of a token.
func (s *Sessions) sign(t *Token, c tokenSession) string {
	claim := fmt.Sprintf("%s.%d.%d.%d.%s.", c.tokenID, c.end, c.issued, c.generation, c.nonce)
	mac := hmac.New(sha256.New, slices.Concat(t.hash[:], s.Secret[:], []byte(s.Keys.snapshot.Load().sessionSecret.Reveal())))
	mac.Write([]byte(claim + s.Keys.cookieSalt()))
	return claim + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// SetCookieSalt sets a text on which the MACs of all console sessions depend, so a new salt ends them.
func (k *Keyring) SetCookieSalt(salt string) { k.salt.Store(salt) }

func (k *Keyring) cookieSalt() string {
	salt, _ := k.salt.Load().(string) // empty until it is set
	return salt
}
