package server

import (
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

// targetOf implements [gateway.Refusals].Target.
func (s *Server) targetOf(x *gateway.Exchange, who engine.Principal, region string, body []byte) (none requestlog.Target, found bool) {
	var a engine.Access
	if _, hasToken := x.Token(); hasToken && !x.HasEndpointToken() {
		a, found = rest.AccessOf(x, s.engine, who)
	} else {
		a, found = awsapi.AccessOf(x.Request, body, engine.Namespace{Account: who.Account, Region: region})
	}
	if !found {
		return none, false
	}
	ctx := x.Request.Context()
	if a.Topic {
		t, err := s.topics.Open(ctx, engine.Principal{Identity: auth.Server{}}, engine.ActionInspect, topic.Name(a.Name))
		if err != nil {
			return none, false
		}
		return requestlog.Target{Action: a.Action, ID: t.ID, Name: a.Name, Topic: true}, s.topics.May(ctx, who, a.Action, t.Topic)
	}
	q, err := s.engine.LookupName(ctx, a.Name)
	if err != nil {
		return none, false
	}
	return requestlog.Target{Action: a.Action, ID: q.ID, Name: q.Name}, s.engine.May(ctx, who, a.Action, q)
}
