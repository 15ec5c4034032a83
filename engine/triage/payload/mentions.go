package payload

import (
	"encoding/base64"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Mentions reports whether a text has one of the values as a whole word, with or without JSON's escapes.
func Mentions(text string, values []string) bool {
	for range maxDepth {
		if slices.ContainsFunc(values, func(value string) bool { return hasWord(text, value) }) {
			return true
		}
		if !strings.Contains(text, `\`) {
			break
		}

		unescaped := escapes.ReplaceAllStringFunc(text, func(run string) string { return unquote(`"` + run + `"`) })
		if unescaped == text {
			break
		}
		text = unescaped
	}
	return false
}

// escapes matches a run of escapes, so that a surrogate pair stays together.
var escapes = regexp.MustCompile(`(\\["\\/bfnrt]|\\u[[:xdigit:]]{4})+`)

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
// behind a damaged encoding.
func (d *decoder) suspect(text, path string, values []string, depth int) {
	key := path[strings.LastIndex(path, ".")+1:]
	if _, err := strconv.Atoi(key); err == nil {
		key = "[" // an index is not written
	}
	if Mentions(text, values) && (strings.Contains(text, key) || Mentions(text, []string{key})) {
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
