package topic

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/topic/envelope"
)

const (
	// tokenLifetime is the time after which a confirmation token and its unconfirmed subscription expire.
	tokenLifetime = 48 * time.Hour
	// maxTokens is how many of a subscription's most recent tokens remain valid.
	maxTokens = 5
	// secretBytes gives a token the 224 digits that it has on AWS.
	secretBytes = 112
)

// Errors from confirming and unsubscribing. Test for them with [errors.Is].
var (
	// ErrUnknownToken reports a token that was never issued or has expired.
	ErrUnknownToken = invalid("the token is unknown or has expired")
	// ErrOtherRegion reports a token whose topic is not in the requested region.
	ErrOtherRegion = invalid("the token is for a topic in another region")
	// ErrAuthenticated reports that only a signed request may change the subscription.
	ErrAuthenticated error = &engine.Error{Code: engine.AccessDenied, Text: "the subscription needs a signed call"}
	// ErrPending reports an attempt to unsubscribe a subscription that was never confirmed.
	ErrPending = invalid("the subscription is pending confirmation")
)

// secret is the confirmation token that is sent to an endpoint: the topic's ID, the Unix time at which
// the token expires, the subscription's ID as text, and 52 random bytes.
type secret []byte

// These are offsets in a secret.
const (
	secretExpiry       = len(engine.QueueID{})
	secretSubscription = secretExpiry + 8
	secretRandom       = secretSubscription + 36
)

func newSecret(topic engine.QueueID, subscriptionID string, now time.Time) secret {
	s := make(secret, secretBytes)
	_, _ = rand.Read(s[secretRandom:]) // never fails

	copy(s, topic[:])
	binary.BigEndian.PutUint64(s[secretExpiry:], uint64(now.Add(tokenLifetime).Unix()))
	copy(s[secretSubscription:secretRandom], subscriptionID)
	return s
}

// outlivesSubscription reports whether the secret is unexpired and names a subscription that the topic no
// longer has. A caller can forge both fields, so the result may only select an error.
func (s secret) outlivesSubscription(t *Topic, now time.Time) bool {
	expiry := int64(binary.BigEndian.Uint64(s[secretExpiry:]))
	exists := slices.ContainsFunc(t.subscriptions, func(sub *Subscription) bool {
		return sub.ID == string(s[secretSubscription:secretRandom])
	})
	return now.Unix() < expiry && !exists
}

// token is the stored form of a secret. It holds only a digest, so read access to the store is not enough
// to confirm a subscription.
type token struct {
	Digest  []byte    `json:"digest"`
	Expires time.Time `json:"expires"`
}

// token returns the stored form of a secret that is issued at now.
func (s secret) token(now time.Time) token {
	digest := sha256.Sum256(s)
	return token{Digest: digest[:], Expires: now.Add(tokenLifetime).UTC()}
}

// addToken adds a confirmation token, keeping at most maxTokens, and makes the subscription expire with that
// token.
func (s *Subscription) addToken(t token) {
	firstKept := max(0, len(s.Tokens)-maxTokens+1)
	s.Tokens = append(slices.Clone(s.Tokens[firstKept:]), t)
	s.Expires = t.Expires
}

// accepts reports whether the given secret matches one of the subscription's unexpired tokens.
func (s *Subscription) accepts(given secret, now time.Time) bool {
	digest := given.token(now).Digest
	return slices.ContainsFunc(s.Tokens, func(t token) bool {
		return subtle.ConstantTimeCompare(t.Digest, digest) == 1 && now.Before(t.Expires)
	})
}

// Confirm confirms a pending subscription, or restores a subscription that was unsubscribed by link. text
// is the hexadecimal confirmation token, and no other authorization is required. If authenticate is true,
// unsubscribing will require a signed request.
//
// It returns [ErrUnknownToken], [ErrOtherRegion], TopicSubscriptionNotFound if the token's subscription was
// deleted, or [ErrAuthenticated] if authenticate is true and the subscription is already authenticated.
func (s *Service) Confirm(ctx context.Context, text, region string, authenticate bool) (*Subscription, error) {
	given, err := hex.DecodeString(text)
	if err != nil || len(given) != secretBytes {
		return nil, ErrUnknownToken
	}

	// Another node may have issued the token only milliseconds ago.
	if err := s.refresh(ctx); err != nil {
		return nil, err
	}

	t, err := s.findByID(ctx, engine.QueueID(given))
	if engine.HasCode(err, engine.TopicNotFound) {
		return nil, ErrUnknownToken
	}
	if err != nil {
		return nil, err
	}

	now := s.now()
	i := slices.IndexFunc(t.subscriptions, func(sub *Subscription) bool { return sub.accepts(given, now) })
	switch {
	case i < 0 && secret(given).outlivesSubscription(t, now):
		return nil, errNoSubscription()
	case i < 0:
		return nil, ErrUnknownToken
	case t.Name.Region != region:
		return nil, ErrOtherRegion
	}

	_, sub, err := s.updateSubscription(ctx, t.ID, t.subscriptions[i].ID, func(sub *Subscription) error {
		if authenticate && sub.Authenticated {
			return ErrAuthenticated
		}
		sub.State = Confirmed
		sub.Expires = time.Time{}
		sub.Authenticated = sub.Authenticated || authenticate
		return nil
	})
	return sub, err
}

// UnsubscribeByLink ends an HTTP subscription for an unauthenticated caller, and sends its endpoint
// a token that restores it. With access keys, linkToken must be the token from the subscription's
// unsubscribe link. It returns TopicSubscriptionNotFound, [ErrPending] or [ErrAuthenticated].
func (s *Service) UnsubscribeByLink(ctx context.Context, topic Name, id, linkToken string) error {
	t, sub, err := s.currentSubscription(ctx, topic, id)
	if err != nil {
		return err
	}

	if err := s.checkUnsubscribeToken(ctx, sub, linkToken); err != nil {
		return err
	}
	if sub.State == Deleted {
		return nil
	}

	secret := newSecret(t.ID, id, s.now())
	t, sub, err = s.updateSubscription(ctx, t.ID, id, func(sub *Subscription) error {
		switch {
		case sub.State == Pending:
			return ErrPending
		case sub.Authenticated || !sub.Protocol.IsHTTP():
			return ErrAuthenticated
		}
		sub.State = Deleted
		sub.addToken(secret.token(s.now()))
		return nil
	})
	if err != nil {
		return err
	}
	return s.sendConfirmation(ctx, t, sub, secret)
}

// sendConfirmation sends a SubscriptionConfirmation, or an UnsubscribeConfirmation if the subscription is
// deleted, with the secret as its token. It does nothing unless the endpoint is a queue or a URL.
func (s *Service) sendConfirmation(ctx context.Context, t *Topic, sub *Subscription, secret secret) error {
	if sub.Protocol != SQS && !sub.Protocol.IsHTTP() {
		return nil
	}

	signer, err := s.signing.signer(ctx)
	if err != nil {
		return err
	}

	messageType := "SubscriptionConfirmation"
	write := signer.SubscriptionConfirmation
	if sub.State == Deleted {
		messageType = "UnsubscribeConfirmation"
		write = signer.UnsubscribeConfirmation
	}
	id := engine.MessageID(uuid.New())
	confirmation := envelope.Confirmation{
		ID:       id,
		TopicARN: t.ARN,
		Token:    hex.EncodeToString(secret),
		Time:     s.engine.WallTime(s.now()),
		To:       s.confirmationRecipient(sub),
	}
	m := engine.NewMessage{Message: engine.Message{Sender: senderID}}
	if m.Body, err = write(confirmation, t.signatureVersion()); err != nil {
		return err
	}

	to, err := s.destinationOf(ctx, t, sub)
	switch {
	case err != nil:
		return err
	case sub.Protocol.IsHTTP():
		m.Attributes = asAttributes(map[string]string{
			headerMessageType: messageType,
			headerMessageID:   id.String(),
			headerContentType: sub.Delivery.ContentType(),
		})
	case to.Queue != nil && to.Kind == engine.FIFO:
		m.Group = "Subscription"
		m.Dedup = id.String()
	}
	if rejection := to.rejectionReason(&m.Message); rejection != "" {
		s.drops.record(t, sub, "the confirmation was not sent: "+rejection)
		return nil
	}

	_, err = to.WithoutSizeLimit().Send(ctx, []engine.NewMessage{m})
	if engine.HasCode(err, engine.QueueNotFound) {
		return &engine.Error{Code: engine.Unavailable, Text: "the subscriber's queue was deleted just now; try again"}
	}
	return engine.RejectedBy(to.Queue, err)
}

// recipient returns the subscription's ARN and the base URLs for the links in its envelopes.
func (o *Options) recipient(sub *Subscription) envelope.Subscription {
	to := envelope.Subscription{ARN: sub.ARN, BaseURL: sub.BaseURL, CertificateBaseURL: o.CertificateBaseURL}
	if to.BaseURL == "" || o.FixedBaseURL {
		to.BaseURL = o.BaseURL
	}
	return to
}
