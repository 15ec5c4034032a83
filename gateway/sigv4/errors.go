package sigv4

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"time"
)

// Code classifies a signature error. Each protocol has its own names for the codes.
//
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-troubleshooting.html
type Code int

const (
	// Incomplete means the signature is malformed or lacks a part (IncompleteSignature in the Query
	// protocol).
	Incomplete Code = iota + 1
	// Invalid means the signature does not match the request, server or time (SignatureDoesNotMatch).
	Invalid
	// UnknownKey means the access key is unknown or disabled, or the session token is wrong
	// (InvalidClientTokenId).
	UnknownKey
	// ExpiredToken means the session has expired (ExpiredToken).
	ExpiredToken
	// Outdated means the request uses Signature Version 2 (InvalidSecurity).
	Outdated
)

// Error describes why a signature was rejected.
type Error struct {
	Code Code
	// Message is AWS's text, for the caller.
	Message string
	// Detail is optional and goes only to the log.
	Detail string
	// WrongTime is the time of a signature that is too old or from the future, and is otherwise zero.
	WrongTime time.Time
	// WrongService is true if the signature's scope names another service.
	WrongService bool
	// private is an optional part of Message that must not be logged.
	private string
}

// Error returns the message and the detail for logging, with possible secrets removed.
func (e *Error) Error() string {
	text := e.Message
	if e.private != "" {
		text = strings.Replace(text, e.private, "...", 1)
	}
	if e.Detail != "" {
		text += " " + e.Detail
	}
	return text
}

// ErrOutdated rejects Signature Version 2. [Verifier.Claim] detects it in the headers
// and the URL. Code that decodes a form must check for AWSAccessKeyId itself.
var ErrOutdated = &Error{Code: Outdated, Message: "The request must be signed with Signature Version 4."}

// errTwoForms rejects a request that is signed in its header and in its query
// string.
var errTwoForms = &Error{
	Code:    Invalid,
	Message: "Found both 'X-Amz-Algorithm' as a query-string param and 'Authorization' as HTTP header.",
}

var errHostUnsigned = &Error{
	Code:    Invalid,
	Message: "'Host' or ':authority' must be a 'SignedHeader' in the AWS Authorization.",
}

var errExpiredToken = &Error{Code: ExpiredToken, Message: "The security token included in the request is expired"}

func errUnknownKey(detail string) *Error {
	return &Error{Code: UnknownKey, Message: "The security token included in the request is invalid.", Detail: detail}
}

func errSignature(detail string) *Error {
	return &Error{
		Code: Invalid,
		Message: "The request signature we calculated does not match the signature you provided. " +
			"Check your AWS Secret Access Key and signing method. Consult the service documentation for details.",
		Detail: detail,
	}
}

// errNoPair returns the error for a part of the Authorization header without "=", usually caused by a
// space in the access key. The message includes a hash instead of the header.
func errNoPair(part, header string) *Error {
	sum := sha256.Sum256([]byte(header))
	return incomplete("'%s' not a valid key=value pair (missing equal-sign) in Authorization header "+
		"(hashed with SHA-256 and encoded with Base64): '%s'.", clip(part), base64.StdEncoding.EncodeToString(sum[:]))
}

// errScope rejects a credential that does not have five parts. The usual cause is a
// secret with slashes in place of the key ID.
func errScope(credential string) *Error {
	err := incomplete("Credential must have exactly 5 slash-delimited elements, e.g. keyid/date/region/service/term, got '%s'", clip(credential))
	err.private = clip(credential)
	return err
}

func errDate(date string) *Error {
	return incomplete("Date must be in ISO-8601 'basic format'. Got '%s'. See http://en.wikipedia.org/wiki/ISO_8601", clip(date))
}

func errExpired(signed, now time.Time) *Error {
	return &Error{
		Code:      Invalid,
		WrongTime: signed,
		Message: fmt.Sprintf("Signature expired: %s is now earlier than %s (%s - 15 min.)",
			signed.Format(basicFormat), now.Add(-maxClockSkew).Format(basicFormat), now.Format(basicFormat)),
	}
}

func errEarly(signed, now time.Time) *Error {
	return &Error{
		Code:      Invalid,
		WrongTime: signed,
		Message: fmt.Sprintf("Signature not yet current: %s is still later than %s (%s + 15 min.)",
			signed.Format(basicFormat), now.Add(maxClockSkew).Format(basicFormat), now.Format(basicFormat)),
	}
}

func incomplete(format string, args ...any) *Error {
	return &Error{Code: Incomplete, Message: fmt.Sprintf(format, args...)}
}

// clip truncates input that an error quotes.
func clip(text string) string {
	const limit = 256
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "..."
}
