package keyring

import "time"

// SessionSource is an entry of the keys file from which sessions of a principal come: a bearer token or a
// trust rule. It has no secret, and is stored as JSON.
type SessionSource struct {
	// Token is the ID of a token, and Generation its [Token].SessionGeneration.
	Token      string `json:"token,omitempty"`
	Generation int    `json:"generation,omitempty"`
	// Issuer is the URL of a trust rule's issuer. See [Trust] for the other fields.
	Issuer   string `json:"issuer,omitempty"`
	Audience string `json:"audience,omitempty"`
	Subject  string `json:"subject,omitempty"`
	Group    string `json:"group,omitempty"`
	// Expires is zero for never.
	Expires time.Time `json:"expires,omitzero"`
}

// SessionOrigin says when and how a genuine session began.
type SessionOrigin struct {
	PrincipalID string
	// Issued can be later than the real time. See [Keyring.SetBeginnings].
	Issued time.Time

	// A session has either a token or claims.
	token      string
	generation int
	claims     Claims
}

// SetBeginnings sets the function that chooses the [SessionOrigin].Issued of a principal's new session, which must
// not be before now. It does not affect when the session expires.
func (k *Keyring) SetBeginnings(choose func(principalID string, now time.Time) time.Time) {
	k.beginnings.Store(choose)
}

func (k *Keyring) beginning(p *Principal, now time.Time) time.Time {
	if choose, isSet := k.beginnings.Load().(func(string, time.Time) time.Time); isSet {
		return choose(p.Who.ID, now)
	}
	return now
}

// SessionSources returns the enabled sources, including expired ones, by the ID of their principal.
func (k *Keyring) SessionSources() map[string][]SessionSource {
	sources := map[string][]SessionSource{}
	for _, p := range k.Principals() {
		add := func(source SessionSource) { sources[p.Who.ID] = append(sources[p.Who.ID], source) }

		for _, t := range p.Tokens {
			if !t.Disabled && !t.IsForEndpoint() {
				add(SessionSource{Token: t.ID, Generation: t.SessionGeneration, Expires: t.EffectiveExpiry()})
			}
		}
		for _, t := range p.Trust {
			add(SessionSource{
				Issuer:   t.Issuer.URL,
				Audience: t.Audience,
				Subject:  t.Subject,
				Group:    t.Group,
				Expires:  p.Expires,
			})
		}
	}
	return sources
}

// HasExpired reports whether the source's token or principal has expired.
func (s SessionSource) HasExpired(now time.Time) bool { return hasExpired(s.Expires, now) }

// SameAs reports whether two sources differ at most in their expiry.
func (s SessionSource) SameAs(other SessionSource) bool {
	other.Expires = s.Expires
	return s == other
}

// Admits reports whether the source makes a session of its principal valid, apart from expiry.
func (s SessionSource) Admits(session SessionOrigin) bool {
	if s.Token != "" || session.token != "" {
		return s.Token == session.token && s.Generation == session.generation
	}

	trust := Trust{
		Issuer:   &Issuer{URL: s.Issuer},
		Audience: s.Audience,
		Group:    s.Group,
		subject:  compileSubject(s.Subject),
	}
	_, matches := trust.match(session.claims)
	return matches
}
