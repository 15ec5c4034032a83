package server

import (
	"time"

	"queues/engine"
	"queues/engine/auth/keyring"
	"queues/gateway"
	"queues/gateway/awsapi"
	"queues/gateway/requestlog"
	"queues/gateway/rest"
	"queues/gateway/sigv4"
)

// revokedAdvice has the advice for each reason why a key or token is no longer accepted.
var revokedAdvice = map[error]string{
	keyring.ErrDisabled: "The caller's key or token is disabled. Give the caller a new one or, unless the old one has leaked, run " + requestlog.EnableKey + ".",
	keyring.ErrExpired:  `The caller's key or token has expired. Give the caller a new one from "queues key create", or extend "expires" in the keys file.`,
	keyring.ErrDeleted:  `The caller's key or token was deleted or replaced. Give the caller a current one, or a new one from "queues key create".`,
}

// revokedKey implements [gateway.Refusals].Key.
func (c *credentials) revokedKey(id string) (*sigv4.Key, string) {
	key, why := c.keys.RevokedKey(id, time.Now())
	if key == nil {
		return nil, ""
	}
	return key.Prepared.(*sigv4.Key), revokedAdvice[why]
}

// genuineToken implements [gateway.Refusals].Token.
func (c *credentials) genuineToken(text string, inEndpoint bool) (*gateway.Identity, string) {
	token, why := c.keys.GenuineToken(text, time.Now())
	if token == nil || token.IsForEndpoint() != inEndpoint {
		return nil, ""
	}
	id := identityOf(token.Owner)
	if inEndpoint {
		id = endpointIdentityOf(token.Owner)
	}
	id.KeyID = token.ID
	return id, revokedAdvice[why]
}

// refusals returns the hooks that describe the refused requests of the API port.
func (s *Server) refusals() gateway.Refusals {
	return gateway.Refusals{
		Log:    s.calls,
		Key:    s.credentials.revokedKey,
		Token:  s.credentials.genuineToken,
		Target: targetOf,
	}
}

func targetOf(x *gateway.Exchange, home engine.Namespace, body []byte) (string, requestlog.Target) {
	if rest.IsAPIPath(x.Request.URL.Path) && !x.HasEndpointToken() {
		return rest.TargetOf(x, home)
	}
	return awsapi.TargetOf(x.Request, body, home)
}
