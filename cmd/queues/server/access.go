package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/keyring"
	"queues/gateway"
	"queues/gateway/admin"
	"queues/gateway/sigv4"
)

// guarded reports whether access keys are configured, so that callers must
// authenticate.
func (c *Config) guarded() bool { return c.Keys != "" || c.KeyInEnvironment }

// warnOfOpen logs each disabled protection on an address that others can reach,
// directly or through a proxy.
func (a *App) warnOfOpen() {
	for _, l := range []net.Listener{a.listener, a.adminListener} {
		if l == nil {
			continue
		}
		host, _, err := net.SplitHostPort(l.Addr().String())
		here, proxied := isLoopback(host), l == a.listener && len(a.config.TrustedProxies) > 0
		if err != nil || here && !proxied {
			continue
		}
		warn := func(risk string) {
			a.log.Warn("a protection is off", slog.String("address", l.Addr().String()), slog.String("risk", risk))
		}
		if a.keys == nil && l == a.listener {
			warn("whoever reaches the server may do everything: there are no access keys; name their file with --keys")
		}
		if a.keys == nil && l == a.adminListener {
			warn("whoever reaches the admin port may read and change every queue: there are no access keys; name their file with --keys")
		}
		if a.certificate == nil && !a.config.RequireTLS && !here {
			warn("requests can be read and replayed in transit: the connections are not encrypted; use --tls-cert and --tls-key")
		}
	}
}

// openKeys loads the access keys, if any. The file is reloaded on change, but
// authentication stays on: an emptied file admits nobody rather than everybody.
func (a *App) openKeys() (err error) {
	if !a.config.guarded() {
		return nil
	}
	o := keyring.Options{File: a.config.Keys, Account: a.config.Account, Log: a.log, Prepare: a.prepareKey}
	if a.config.KeyInEnvironment {
		o.Getenv = os.Getenv
	}
	a.keys, err = keyring.Open(o)
	a.authorizer = auth.New(auth.Options{PolicyOf: compat.PolicyOf, Partition: compat.Partition, Log: a.log})
	return err
}

// tokens returns the token lookup for the admin port and the Queues API, or nil without
// access keys.
func (a *App) tokens() func(string) (*gateway.Identity, error) {
	if a.keys == nil {
		return nil
	}
	return func(token string) (*gateway.Identity, error) {
		owner, err := a.keys.Token(token, time.Now())
		if err != nil {
			return nil, err
		}
		id := identityOf(owner)
		id.Rate = a.config.rateOf(&keyring.Key{Credential: keyring.Credential{Owner: owner}})
		return id, nil
	}
}

// mayOperate asks whether somebody may operate the server.
func (a *App) mayOperate(ctx context.Context, id *gateway.Identity, request engine.RequestInfo) error {
	return a.authorizer.MayOperate(ctx, id.Principal.(*auth.Identity), request)
}

// policyOf finds the policy of a queue for the admin port.
func (a *App) policyOf(ctx context.Context, arn string) (admin.QueuePolicy, error) {
	name, ok := compat.QueueNamed(arn)
	if !ok {
		return admin.QueuePolicy{}, fmt.Errorf("%q is not the ARN of a queue", arn)
	}
	q, err := a.store.FindQueue(ctx, name)
	if err != nil {
		return admin.QueuePolicy{}, err
	}
	return admin.QueuePolicy{Policy: compat.PolicyOf(q), Tags: q.Tags}, nil
}

// prepareKey builds the sigv4.Key for a key.
func (a *App) prepareKey(k *keyring.Key) any {
	id := identityOf(k.Owner)
	id.Rate = a.config.rateOf(k)
	if token := k.SessionToken.Reveal(); token != "" {
		return sigv4.NewSessionKey(k.Secret.Reveal(), token, k.Owner.Expires, id)
	}
	return sigv4.NewKey(k.Secret.Reveal(), id)
}

// identityOf returns a principal as the front and the engine's authorizer know it.
func identityOf(p *keyring.Principal) *gateway.Identity {
	return &gateway.Identity{
		Account: p.Who.Account, ID: p.Who.ID, ARN: p.Who.ARN, Principal: &auth.Identity{Who: p.Who, Policies: p.Policies},
	}
}

// signatures returns the signature verifier, or nil without access keys.
func (a *App) signatures() *sigv4.Verifier {
	if a.keys == nil {
		return nil
	}
	return &sigv4.Verifier{
		Services: []string{"sqs", "sts"},
		IsRegion: gateway.IsRegion,
		Key: func(id string) *sigv4.Key {
			k, err := a.keys.Key(id, time.Now())
			// The verifier refuses a session that has ended, with AWS's own error for that.
			ended := errors.Is(err, keyring.ErrExpired) && k.SessionToken.Reveal() != ""
			if err != nil && !ended {
				return nil
			}
			return k.Prepared.(*sigv4.Key)
		},
	}
}
