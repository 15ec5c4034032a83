package payload

import (
	"encoding/base64"
	"io"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// Mentions reports whether a text has one of the values as a whole word, with or without the escapes of JSON and URLs.
func Mentions(text string, values []string) bool {
	for range maxDepth {
		if slices.ContainsFunc(values, func(value string) bool { return hasWord(text, value) }) {
			return true
		}
		if !strings.ContainsAny(text, `\%`) {
			break
		}

		unescaped := escapes.ReplaceAllStringFunc(text, unescape)
		if unescaped == text {
			break
		}
		text = unescaped
	}
	return false
}

// escapes matches a run of escapes, so that a surrogate pair stays together.
var escapes = regexp.MustCompile(`(\\["\\/bfnrt]|\\u[[:xdigit:]]{4})+|(%[[:xdigit:]]{2})+`)

func unescape(run string) string {
	if run[0] != '%' {
		return unquote(`"` + run + `"`)
	}
	text, _ := url.PathUnescape(run) // escapes matches only valid runs
	return text
}

// hasWord reports whether word occurs in text without an ASCII letter or digit next to it, so that c70 is not c7.
func hasWord(text, word string) bool {
	for from := 0; from <= len(text); {
		i := strings.Index(text[from:], word)
		if i < 0 {
			return false
		}

		start, end := from+i, from+i+len(word)
		continuesWord := start > 0 && isAlphanumeric(rune(text[start-1]))
		isContinued := end < len(text) && isAlphanumeric(rune(text[end]))
		if !continuesWord && !isContinued {
			return true
		}
		from = max(end, start+1)
	}
	return false
}

func isAlphanumeric(r rune) bool {
	return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
}

// suspect marks the body as incomplete if a text that is not valid JSON may have a field all the same, as a truncated
// body, Python's NaN or XML does. That is the case if the text has one of the values and the last key of the path, even
// behind a damaged encoding, and if the text is opaque.
func (d *decoder) suspect(text, path string, values []string, depth int) {
	key := path[strings.LastIndex(path, ".")+1:]
	if _, err := strconv.Atoi(key); err == nil {
		key = "[" // an index is not written
	}
	if isOpaque(text) || Mentions(text, values) && (strings.Contains(text, key) || Mentions(text, []string{key})) {
		d.incomplete = true
	}

	isSeparator := func(r rune) bool { return !isAlphanumeric(r) && !strings.ContainsRune("+/-_\\\r\n", r) }
	for run := range strings.FieldsFuncSeq(text, isSeparator) {
		if d.incomplete {
			return
		}
		if len(run) < minBase64Text {
			continue
		}
		if content := d.salvage(run); d.admit(len(content), depth) {
			d.suspect(content, path, values, depth+1)
		}
	}
}

const (
	// minOpaque is the length from which a text without padding is taken for base64. Most IDs are shorter.
	minOpaque = 40
	// maxDigest is the length of SHA-512 in hex.
	maxDigest = 128
)

// isOpaque reports whether a whole text, which could not be decoded, has the form of base64 or hex. It may be
// damaged, or contain Protobuf, ciphertext or an unknown compression. Digests and UUIDs are short and have only one case.
func isOpaque(text string) bool {
	text = strings.TrimSpace(text)
	isOther := func(r rune) bool { return !isAlphanumeric(r) && !strings.ContainsRune("+/-_=\r\n", r) }
	isPadded := len(text) >= minBase64 && len(text)%4 == 0 && strings.HasSuffix(text, "=")
	if len(text) < minOpaque && !isPadded || strings.ContainsFunc(text, isOther) {
		return false
	}
	return len(text) > maxDigest || strings.ContainsFunc(text, unicode.IsLower) && strings.ContainsFunc(text, unicode.IsUpper)
}

// toStandardBase64 also removes the escapes that base64 can have in a JSON string.
var toStandardBase64 = strings.NewReplacer("-", "+", "_", "/", `\n`, "", `\r`, "", `\`, "")

// salvage decodes and decompresses base64 as far as it is intact.
func (d *decoder) salvage(run string) string {
	decoded, _ := base64.RawStdEncoding.DecodeString(toStandardBase64.Replace(run)) // it returns the part before an error
	content := string(decoded)
	format := compressionOf(content)
	if format == nil || !d.admit(decompressorBytes, 0) {
		return content
	}

	r, err := format.open(nil, strings.NewReader(content))
	if err != nil {
		return content
	}
	decoded, _ = io.ReadAll(io.LimitReader(r, int64(d.remaining)+1)) // it too returns the part before an error
	return string(decoded)
}
