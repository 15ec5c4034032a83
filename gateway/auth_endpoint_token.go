package gateway

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"
)

// tokenInURL matches the "/t/TOKEN" of an endpoint. It also matches a token that is misplaced, truncated or of
// the wrong type, because a mistake in an endpoint must not put the token into a log.
var tokenInURL = regexp.MustCompile(`(?:/t)?/?((?:ENDP|TOKN)[A-Z2-7]{16}_[^/]*)`)

// tokenField matches a token in the first field of a form or query string. The SNS client of the SDK for Java 2
// drops the path of its endpoint, but moves the endpoint's query to the start of the form.
var tokenField = regexp.MustCompile(`^EndpointToken=((?:ENDP|TOKN)[A-Z2-7]{16}_[\w-]*)[^&]*&?`)

// maxTokenField is how many bytes of a form are read before its sender is authenticated.
const maxTokenField = 128

// findToken returns the first token in a path or URL, or "".
func findToken(url string) string {
	if !strings.Contains(url, "ENDP") && !strings.Contains(url, "TOKN") { // much cheaper than the pattern
		return ""
	}
	if match := tokenInURL.FindStringSubmatch(url); match != nil {
		return match[1]
	}
	return ""
}

// WithoutEndpointToken removes "/t/TOKEN" from a path or URL.
func WithoutEndpointToken(url string) string {
	if findToken(url) == "" {
		return url
	}
	return tokenInURL.ReplaceAllString(url, "")
}

// cutEndpointToken separates the token in a request's URL from the request, before any code could log or echo it.
func (s *Server) cutEndpointToken(r *http.Request) (_ *http.Request, token string) {
	token = findToken(r.URL.Path)
	query := r.URL.RawQuery
	if field := tokenField.FindStringSubmatch(query); field != nil { // other clients leave the field in the URL
		token = field[1]
		query = query[len(field[0]):]
	}
	if token == "" {
		return r, ""
	}

	path := cmp.Or(WithoutEndpointToken(r.URL.Path), "/")
	// On the admin port, a second path to each route would bypass the path rules of a proxy.
	if s.options.APIChecksOrigin {
		path = "/t/REDACTED"
	}

	cleaned := r.WithContext(r.Context())
	cleaned.URL = new(*r.URL)
	cleaned.URL.Path = path
	cleaned.URL.RawPath = ""
	cleaned.URL.RawQuery = query
	cleaned.RequestURI = cleaned.URL.RequestURI()
	return cleaned, token
}

// cutFormToken removes a token from the start of the request's form and returns it. If there is none, it returns
// inURL, the result of [Server.cutEndpointToken].
func (ex *Exchange) cutFormToken(inURL string) (token string, _ *Rejection) {
	r := ex.Request
	if ex.server.options.EndpointTokens == nil || !HasForm(r) || r.ContentLength == 0 || r.ContentLength > ex.server.limits.MaxBody {
		return inURL, nil
	}
	if _, isBearer := ex.Token(); isBearer { // the body may be a message for the Queues API
		return inURL, nil
	}

	rc := http.NewResponseController(ex.w)
	_ = rc.SetReadDeadline(time.Now().Add(min(ex.server.limits.BodyTimeout, stallTimeout)))
	form := bufio.NewReaderSize(r.Body, maxTokenField)
	start, err := form.Peek(maxTokenField)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return inURL, slowBody
	case err != nil && !errors.Is(err, io.EOF):
		return inURL, brokenBody
	}
	_ = rc.SetReadDeadline(time.Time{})

	ex.Request = r.WithContext(r.Context())
	ex.Request.Body = io.NopCloser(form) // net/http closes the original
	field := tokenField.FindSubmatch(start)
	if field == nil {
		return inURL, nil
	}

	ex.hasEndpointToken = true
	token = string(field[1])
	n, _ := form.Discard(len(field[0])) // it cannot fail, because the bytes are buffered
	if r.ContentLength > 0 {
		ex.Request.ContentLength -= int64(n)
	}
	return token, nil
}

// HasForm reports whether a request posts a URL-encoded form.
func HasForm(r *http.Request) bool {
	media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return r.Method == http.MethodPost && strings.EqualFold(strings.TrimSpace(media), "application/x-www-form-urlencoded")
}

// HasEndpointToken reports whether the request's URL or form had a token. Only SQS and SNS may serve such a request.
func (ex *Exchange) HasEndpointToken() bool { return ex.hasEndpointToken }

// readEndpointToken makes the token's owner the caller. The request's signature supplies only the region,
// because nobody but AWS can verify the signature of an IAM role.
func (s *Server) readEndpointToken(x *Exchange, token string) *Rejection {
	x.Caller = Caller{Account: s.options.Account, Region: s.options.Region, Principal: anonymous}
	from := addrOf(s.clientAddress(x.Request))
	reject := func(reason string) *Rejection {
		x.examineToken(token, asEndpointToken, wrongNetwork)
		x.readSmallRefusedBody()
		id, _, _ := strings.Cut(token, "_")
		return &Rejection{
			Reason: UnknownKey,
			Status: http.StatusForbidden,
			Detail: "endpoint token " + id + ": " + reason,
			Text:   "The endpoint token from " + from.String() + " is not accepted: " + reason + ".",
		}
	}

	isLoopback := from.IsLoopback() && addrOf(x.Request.RemoteAddr).IsLoopback()
	if x.peer.scheme != "https" && !isLoopback {
		return reject("it was sent unencrypted, so replace the token and use an https:// endpoint")
	}

	id, err := s.options.EndpointTokens(token, from)
	if err != nil {
		return reject(err.Error())
	}

	x.Identify(id)
	x.Caller.proof.endpointToken = token
	x.Caller.Region = s.regionFor(credentialOf(x.Request).region)
	return nil // the rate limit depends on the action, so verify applies it
}
