package requestlog

import (
	"strconv"
	"strings"
	"unicode"
)

const (
	// maxText is the maximum length of a stored text, in bytes.
	maxText = 400
	// removed replaces redacted input.
	removed = "…"
	// Receipt handles begin with handlePrefix, here as on AWS, and have at least
	// shortestHandle bytes.
	handlePrefix   = "AQEB"
	shortestHandle = 40
)

// redact removes quoted input from an error text. A client that mixes up its arguments
// puts a body where a handle belongs, or a secret in place of a key ID.
func redact(code, text string) string {
	switch {
	case strings.HasPrefix(text, "Value "):
		return redactBetween(text, "Value ", " for parameter ")
	case strings.HasPrefix(text, "The value of parameter "):
		return redactBetween(text, "The value of parameter ", " is not ")
	case code == "ReceiptHandleIsInvalid":
		return redactBetween(text, `"`, `"`)
	case strings.Contains(text, "not a valid key=value pair"):
		return "A part of the Authorization header is not a valid key=value pair (missing equal-sign)."
	case strings.Contains(code, "Signature"):
		// Keep other quotes: they name parts of a signature, which is helpful.
		for _, before := range []string{"'algorithm': '", "got '", "Got '", "not '"} {
			text = redactBetween(text, before, "'")
		}
	}
	return text
}

// redactBetween redacts the part of text between the first occurrence of before and the last occurrence of after.
// It does not redact a small number, which is just an out-of-range setting.
func redactBetween(text, before, after string) string {
	head, rest, _ := strings.Cut(text, before)
	end := strings.LastIndex(rest, after)
	if end < 0 {
		return text
	}
	if _, err := strconv.ParseInt(rest[:end], 10, 21); err == nil {
		return text
	}
	return head + before + removed + rest[end:]
}

// sanitize returns a copy of client-supplied text that is safe to store and to show. It truncates the text at the
// first receipt handle, and to maxText bytes. It then escapes the characters that could control a terminal or
// reorder a line.
func sanitize(text string) string {
	if i := strings.Index(text, handlePrefix); i >= 0 && len(text)-i >= shortestHandle {
		text = text[:i] + removed
	}
	var safe strings.Builder
	for _, r := range strings.ToValidUTF8(text[:min(len(text), maxText)], "") {
		if unicode.IsGraphic(r) {
			safe.WriteRune(r)
		} else {
			safe.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		}
	}
	return safe.String()
}

// maxName is the length of the longest name of a topic.
const maxName = 256

// sanitizeName is like sanitize for the name of a resource, region or key. It replaces the characters that no
// valid name has, because advice puts names into commands that operators paste into a shell.
func sanitizeName(name string) string {
	return sanitize(strings.Map(func(r rune) rune {
		isAlphanumeric := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
		if isAlphanumeric || strings.ContainsRune("-_.", r) {
			return r
		}
		return '?'
	}, name[:min(len(name), maxName)]))
}
