package protocol

import (
	"reflect"
	"strings"
	"unicode/utf8"
)

// Detect chooses a request's protocol by its Content-Type. X-Amz-Target decides only if
// that is neither JSON nor a form, because some Query clients also send a target. A GET
// without a target is always Query.
func Detect(r *Request) Codec {
	media, _, _ := strings.Cut(r.ContentType, ";")
	media = strings.ToLower(strings.TrimSpace(media))
	isJSON := media == "application/json" || strings.HasPrefix(media, "application/x-amz-json-")
	isForm := media == "application/x-www-form-urlencoded"
	switch {
	case r.Target == "" && r.Method == "GET":
		isJSON = false
	case !isJSON && !isForm:
		isJSON = strings.HasPrefix(r.Target, targetPrefix)
	}
	switch {
	case isJSON:
		return JSON
	case wantsJSON(r.Accept):
		return QueryJSON
	default:
		return Query
	}
}

// MayWait reports, from the headers alone, whether the request could be a receive. Any
// Query request could, because its action may be in the body.
func MayWait(c Codec, r *Request) bool {
	action, _ := strings.CutPrefix(r.Target, targetPrefix)
	return c != JSON || Operation(action) == ReceiveMessage
}

// wantsJSON reports whether the first choice of an Accept header is JSON.
func wantsJSON(accept string) bool {
	first, _, _ := strings.Cut(accept, ",")
	first, _, _ = strings.Cut(first, ";")
	return strings.EqualFold(strings.TrimSpace(first), "application/json")
}

// onQueuePath reports whether a request path can name a queue.
func onQueuePath(path string) bool { return strings.Trim(path, "/") != "" }

// queueURLFromPath fills in a missing QueueUrl from the request path. Several old
// clients post to the queue's URL and omit the parameter.
func queueURLFromPath(s *spec, v reflect.Value, path string) {
	if s.queueURL < 0 || !onQueuePath(path) {
		return
	}
	if given := v.Field(s.queueURL); given.IsNil() || given.Elem().Len() == 0 {
		setString(given, path)
	}
}

// unknownAction returns the error for an action that this endpoint does not have.
func unknownAction(action string) *Error {
	return UnknownOperation.New("The action " + clip(action) + " is not valid for this endpoint.")
}

// maxEchoed limits the bytes of input that a decoding error quotes.
const maxEchoed = 256

func clip(text string) string { return Clip(text, maxEchoed) }

// Clip shortens text for quoting in an error. It keeps up to most bytes, cuts at a
// character boundary, and marks the cut with "...".
func Clip(text string, most int) string {
	if len(text) <= most {
		return text
	}
	for end := most; end > most-utf8.UTFMax; end-- {
		if utf8.RuneStart(text[end]) {
			return text[:end] + "..."
		}
	}
	return text[:most] + "..."
}
