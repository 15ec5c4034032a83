package lambda

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"unicode"

	"queues/engine"
)

const (
	errorTypeHeader = "Lambda-Runtime-Function-Error-Type"
	// maxNameLength is the maximum displayed length of a worker's name or a batch ID.
	maxNameLength = 200
)

// errorText formats the error that a function posted as one line of the form "type: message".
func errorText(body []byte, h http.Header) string {
	var e struct {
		ErrorType    string
		ErrorMessage string
	}
	_ = json.Unmarshal(body, &e) // a malformed body still reports a failure
	text := cmp.Or(e.ErrorType, h.Get(errorTypeHeader), "the function failed")
	if e.ErrorMessage != "" {
		text += ": " + e.ErrorMessage
	}
	return printable(text, engine.MaxErrorBytes)
}

// streamErrorText formats the error that a streaming function reported in its HTTP trailer.
func streamErrorText(trailer http.Header) string {
	body, _ := base64.StdEncoding.DecodeString(trailer.Get("Lambda-Runtime-Function-Error-Body")) // on error, only the type is reported
	return errorText(body, trailer)
}

// printable truncates text to length characters and replaces unprintable characters with spaces, so that
// it is safe to log.
func printable(text string, length int) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, fmt.Sprintf("%.*s", length, text))
}
