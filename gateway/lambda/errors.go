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
	// maxNameLength bounds what is shown of a worker's name or a batch's id.
	maxNameLength = 200
)

// errorText puts the error of a function into one line.
func errorText(body []byte, h http.Header) string {
	var e struct{ ErrorType, ErrorMessage string }
	_ = json.Unmarshal(body, &e) // it has failed, whatever the body is
	text := cmp.Or(e.ErrorType, h.Get(errorTypeHeader), "the function failed")
	if e.ErrorMessage != "" {
		text += ": " + e.ErrorMessage
	}
	return printable(text, engine.MaxErrorBytes)
}

func streamErrorText(trailer http.Header) string {
	body, _ := base64.StdEncoding.DecodeString(trailer.Get("Lambda-Runtime-Function-Error-Body")) // else the type will do
	return errorText(body, trailer)
}

// printable makes a worker's text safe for a log or a terminal, and cuts it to a number of characters.
func printable(text string, length int) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, fmt.Sprintf("%.*s", length, text))
}
