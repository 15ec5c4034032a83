package sigv4

import (
	"net/http"
	"net/url"
	"strings"
)

// parts holds a signature's components as sent.
type parts struct {
	// presigned is true when they come from the query string.
	presigned bool
	algorithm string
	// credential is KEY/DATE/REGION/SERVICE/aws4_request.
	credential string
	// signedHeaders are the names of the headers that the signature covers.
	signedHeaders string
	signature     string
	date          string
	// token is the session token; empty for a permanent key.
	token string
	// repeated is the name of a part that was sent twice.
	repeated string
}

// partsOf extracts the components of a signature from the headers or the query string. For an unsigned
// request, the result's algorithm is empty.
func partsOf(r *http.Request) (parts, *Error) {
	_, query := splitTarget(r.RequestURI)
	p, outdated := partsOfQuery(query)
	headers := r.Header["Authorization"]
	switch {
	case p.presigned && len(headers) > 0:
		return parts{}, errTwoForms
	case p.presigned:
		return p, p.checkComplete()
	case len(headers) > 1:
		// Two proxies could each pick a different one.
		return parts{}, incomplete("Authorization header must not be repeated.")
	case len(headers) == 1 && strings.HasPrefix(headers[0], "AWS4-"):
		return partsOfHeader(headers[0], r.Header)
	case outdated, len(headers) == 1 && strings.HasPrefix(headers[0], "AWS "):
		return parts{}, ErrOutdated
	}
	return parts{}, nil
}

// partsOfHeader reads an Authorization header. Its parts are separated by
// commas, spaces or both.
func partsOfHeader(header string, h http.Header) (parts, *Error) {
	algorithm, rest := cutPart(header)
	p := parts{
		algorithm: algorithm,
		date:      joined(h["X-Amz-Date"]),
		token:     joined(h["X-Amz-Security-Token"]),
	}
	if p.date == "" {
		p.date = joined(h["Date"])
	}

	for rest != "" {
		var part string
		if part, rest = cutPart(rest); part == "" {
			continue
		}

		name, value, ok := strings.Cut(part, "=")
		if !ok {
			return parts{}, errNoPair(part, header)
		}

		switch name {
		case "Credential":
			p.set(&p.credential, name, value)
		case "SignedHeaders":
			p.set(&p.signedHeaders, name, value)
		case "Signature":
			p.set(&p.signature, name, value)
		}
	}

	return p, p.checkComplete()
}

// partsOfQuery reads the query string of a presigned request. It also reports
// whether the request is signed with version 2.
func partsOfQuery(query string) (p parts, outdated bool) {
	for query != "" {
		var pair string
		pair, query, _ = strings.Cut(query, "&")
		name, value, _ := strings.Cut(pair, "=")
		switch name = unescape(name); name {
		case "X-Amz-Algorithm":
			p.presigned = true
			p.set(&p.algorithm, name, unescape(value))
		case "X-Amz-Credential":
			p.set(&p.credential, name, unescape(value))
		case "X-Amz-SignedHeaders":
			p.set(&p.signedHeaders, name, unescape(value))
		case "X-Amz-Signature":
			p.set(&p.signature, name, unescape(value))
		case "X-Amz-Date":
			p.set(&p.date, name, unescape(value))
		case "X-Amz-Security-Token":
			p.set(&p.token, name, unescape(value))
		case "AWSAccessKeyId":
			outdated = true
		}
	}
	return p, outdated
}

// set stores value in *part. If the part was already set, it records name as repeated.
func (p *parts) set(part *string, name, value string) {
	if *part != "" {
		p.repeated = name
	}
	*part = value
}

// checkComplete returns an error if a part of the signature is repeated or missing. The error lists all missing
// parts.
func (p *parts) checkComplete() *Error {
	if p.repeated != "" {
		return incomplete("'%s' must not be repeated.", p.repeated)
	}

	var faults []string
	need := func(part, fault string) {
		if part == "" {
			faults = append(faults, fault)
		}
	}

	if p.presigned {
		need(p.algorithm, "AWS query-string parameters must include 'X-Amz-Algorithm'.")
		need(p.credential, "AWS query-string parameters must include 'X-Amz-Credential'.")
		need(p.signature, "AWS query-string parameters must include 'X-Amz-Signature'.")
		need(p.signedHeaders, "AWS query-string parameters must include 'X-Amz-SignedHeaders'.")
		need(p.date, "AWS query-string parameters must include 'X-Amz-Date'.")
		if faults != nil {
			faults = append(faults, "Re-examine the query-string parameters.")
		}
	} else {
		need(p.credential, "Authorization header requires 'Credential' parameter.")
		need(p.signature, "Authorization header requires 'Signature' parameter.")
		need(p.signedHeaders, "Authorization header requires 'SignedHeaders' parameter.")
		need(p.date, "Authorization header requires existence of either a 'X-Amz-Date' or a 'Date' header.")
	}

	if faults != nil {
		return &Error{Code: Incomplete, Message: strings.Join(faults, " ")}
	}
	return nil
}

// joined combines the values of a repeated header.
func joined(values []string) string { return strings.Join(values, ",") }

// cutPart cuts text at its first comma or white space.
func cutPart(text string) (before, after string) {
	for i := range len(text) {
		if c := text[i]; c == ',' || c == ' ' || c == '\t' {
			return text[:i], text[i+1:]
		}
	}
	return text, ""
}

// unescape decodes a name or value of a query string. It returns text unchanged if an
// escape is invalid.
func unescape(text string) string {
	if plain, err := url.QueryUnescape(text); err == nil {
		return plain
	}
	return text
}
