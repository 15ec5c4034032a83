package server

import (
	"context"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/keyring"
	"queues/engine/monitor/diagnose"
	"queues/engine/topic"
	"queues/gateway"
	"queues/gateway/awsapi"
	"queues/gateway/requestlog"
	"queues/gateway/rest"
	"queues/gateway/sigv4"
)

var refusalReasons = map[error]diagnose.RefusalReason{
	keyring.ErrDisabled: diagnose.KeyDisabled, keyring.ErrExpired: diagnose.KeyExpired, keyring.ErrDeleted: diagnose.KeyDeleted,
}

// revokedKey implements [gateway.Refusals].Key.
func (c *credentials) revokedKey(id string) (*sigv4.Key, diagnose.RefusalReason) {
	key, why := c.keys.RevokedKey(id, time.Now())
	if key == nil {
		return nil, 0
	}
	return key.Prepared.(*sigv4.Key), refusalReasons[why]
}

// genuineToken implements [gateway.Refusals].Token.
func (c *credentials) genuineToken(text string, inEndpoint bool) (*gateway.Identity, diagnose.RefusalReason) {
	token, why := c.keys.GenuineToken(text, time.Now())
	if token == nil || token.IsForEndpoint() != inEndpoint {
		return nil, 0
	}
	id := identityOf(token.Owner)
	if inEndpoint {
		id = endpointIdentityOf(token.Owner)
	}
	id.KeyID = token.ID
	return id, refusalReasons[why]
}

// accessFunc returns the action and the queue or topic of a refused request, like [gateway.Refusals].Target.
type accessFunc func(x *gateway.Exchange, who engine.Principal, region string, body []byte) (engine.Access, bool)

// refusals returns the hooks that report the refused requests of a port.
func (s *Server) refusals(accessOf accessFunc) gateway.Refusals {
	return gateway.Refusals{
		Log: s.calls, Key: s.credentials.revokedKey, Token: s.credentials.genuineToken,
		Target: func(x *gateway.Exchange, who engine.Principal, region string, body []byte) (requestlog.Target, bool) {
			a, found := accessOf(x, who, region, body)
			if !found {
				return requestlog.Target{}, false
			}
			return s.targetOf(x.Request.Context(), who, a)
		},
	}
}

// accessOf is the [accessFunc] of the API port.
func (s *Server) accessOf(x *gateway.Exchange, who engine.Principal, region string, body []byte) (engine.Access, bool) {
	if _, hasToken := x.Token(); hasToken && !x.HasEndpointToken() {
		return rest.AccessOf(x, s.engine, who)
	}
	return awsapi.AccessOf(x.Request, body, engine.Namespace{Account: who.Account, Region: region})
}

// targetOf looks up the queue or topic of an access. It returns false unless the policies allow who the access.
func (s *Server) targetOf(ctx context.Context, who engine.Principal, a engine.Access) (none requestlog.Target, found bool) {
	if a.Topic {
		t, err := s.topics.Open(ctx, engine.Principal{Identity: auth.Server{}}, engine.ActionInspect, topic.Name(a.Name))
		if err != nil {
			return none, false
		}
		target := requestlog.Target{Action: a.Action, ID: t.ID, Name: a.Name, Topic: true}
		if a.Action == engine.ActionReceive { // by the worker of a function
			return target, s.credentials.isOperator(ctx, who)
		}
		return target, s.topics.May(ctx, who, a.Action, t.Topic)
	}
	q, err := s.engine.LookupName(ctx, a.Name)
	if err != nil {
		return none, false
	}
	target := requestlog.Target{Action: a.Action, ID: q.ID, Name: q.Name}
	if a.Action == engine.ActionFind { // which a viewer may do too
		return target, s.engine.May(ctx, who, engine.ActionSend, q) || s.engine.May(ctx, who, engine.ActionReceive, q)
	}
	return target, s.engine.May(ctx, who, a.Action, q)
}
