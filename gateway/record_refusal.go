package gateway

import (
	"cmp"
	"time"

	"queues/engine"
	"queues/gateway/requestlog"
	"queues/gateway/sigv4"
)

// Refusals lets the server say who made a request and what it was for, although it refused the request before
// any API saw it. Nothing in it can make the server accept a request. If Log is set, Target is required, Key is
// required with [Options.Signatures], and Token with either kind of token.
type Refusals struct {
	// Log tracks the calls that keep failing, or is nil. It must equal [Options.Calls] if both are set.
	Log *requestlog.Log
	// Key returns an access key that is no longer accepted, and advice. It returns nil for any other ID.
	Key func(id string) (_ *sigv4.Key, advice string)
	// Token returns the owner of a genuine bearer token or endpoint token, or nil. The advice is empty unless
	// the token is no longer accepted.
	Token func(token string, inEndpoint bool) (_ *Identity, advice string)
	// Target returns the action and the target that the request names, without looking anything up. home is the
	// caller's account and region, and body is nil if it is large or was not read. On a port without
	// [Options.Calls], only the requests for which it returns an action are tracked.
	Target func(x *Exchange, home engine.Namespace, body []byte) (action string, _ requestlog.Target)
}

// refusal is what the server has learned about a request that it refused before any API saw it.
type refusal struct {
	// holder owns the key or token that the request names, or is nil. isProven is true if the request shows that
	// the caller has the secret. Key IDs are not secret, so anyone could otherwise cause an alarm.
	holder   *Identity
	isProven bool
	// advice replaces the advice for the rejection, unless it is empty.
	advice string
	// body is nil until the body has been read. triedBody is true once reading it was attempted.
	body      []byte
	triedBody bool
}

// refuse returns ex.refusal, which it creates if necessary. body is the request's body, or nil if it is unread.
func (ex *Exchange) refuse(body []byte) *refusal {
	if ex.refusal == nil {
		ex.refusal = &refusal{body: body, triedBody: body != nil}
	}
	return ex.refusal
}

// readRefusedBody reads the body of a refused request, at most once. It reports whether ex.refusal has the body.
func (ex *Exchange) readRefusedBody() bool {
	r := ex.refuse(nil)
	if !r.triedBody {
		r.triedBody = true
		r.body, _ = ex.readBody() // the request is refused for another reason
	}
	return r.body != nil || ex.Request.ContentLength == 0
}

// readSmallRefusedBody reads the body of a refused AWS call, which names its target, if that needs neither the memory
// budget nor a "100 Continue".
func (ex *Exchange) readSmallRefusedBody() {
	ex.refuse(nil)
	r := ex.Request
	_, hasToken := ex.Token()
	isSmall := r.ContentLength > 0 && r.ContentLength <= firstBufferBytes
	if ex.server.options.Calls != nil && isSmall && !hasToken && r.Header.Get("Expect") == "" {
		ex.readRefusedBody()
	}
}

// examinePlaintext identifies the caller of a request that lacks TLS, if its token or signature is genuine.
func (ex *Exchange) examinePlaintext(endpointToken string) {
	o := &ex.server.options
	token, hasToken := ex.Token()
	if hasToken && !ex.hasEndpointToken && o.Tokens != nil {
		ex.examineToken(token, asBearerToken, noAdvice)
		return
	}

	if ex.Request.Header.Get("Expect") != "" { // reading the body would ask the client to send it unencrypted
		return
	}
	endpointToken, unreadable := ex.cutFormToken(endpointToken)
	switch {
	case unreadable != nil:
		return
	case ex.hasEndpointToken && o.EndpointTokens != nil:
		ex.examineToken(endpointToken, asEndpointToken, noAdvice)
	case o.Signatures != nil:
		ex.examineSignature(o.Signatures, ex.start)
	}
	ex.readSmallRefusedBody()
}

// examineRevokedKey identifies the caller of a request whose signature was rejected, if a key that is no longer
// accepted has signed it.
func (ex *Exchange) examineRevokedKey() {
	s := ex.server
	var advice string
	revoked := sigv4.Verifier{
		Services: s.options.Signatures.Services,
		IsRegion: s.options.Signatures.IsRegion,
		Key: func(id string) (key *sigv4.Key) {
			key, advice = s.options.Refusals.Key(id)
			return key
		},
	}
	if ex.examineSignature(&revoked, ex.start) {
		ex.refusal.advice = advice
	}
}

// examineSignature identifies the caller of a refused request, and reports whether v accepts its signature at the
// given time.
func (ex *Exchange) examineSignature(v *sigv4.Verifier, at time.Time) bool {
	s := ex.server
	if s.options.Refusals.Log == nil {
		return false
	}

	claim, err := v.Claim(ex.Request, at)
	if err != nil || claim.Key == nil {
		return false
	}

	r := ex.refuse(nil)
	r.holder = claim.Key.Holder.(*Identity)
	r.isProven = ex.readRefusedBody() && claim.Verify(r.body, s.signedHosts(ex.peer, ex.Request.Host)...) == nil
	return r.isProven
}

// Arguments of examineToken.
const (
	asBearerToken   = false
	asEndpointToken = true
	noAdvice        = ""
)

// examineToken identifies the caller of a request whose bearer token or endpoint token was rejected, if the token
// is genuine. ifValid is the advice for a token that is still accepted.
func (ex *Exchange) examineToken(token string, inEndpoint bool, ifValid string) {
	if ex.server.options.Refusals.Log == nil {
		return
	}
	if id, advice := ex.server.options.Refusals.Token(token, inEndpoint); id != nil {
		r := ex.refuse(nil)
		r.holder, r.isProven, r.advice = id, true, cmp.Or(advice, ifValid)
	}
}
