package payload

import (
	"encoding/json"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"unicode/utf8"
)

// isDocument reports whether text is a JSON object or array.
func isDocument(text string) bool {
	start := skip(text, 0)
	return start < len(text) && isContainer(text[start:]) && json.Valid([]byte(text))
}

func isContainer(raw string) bool { return raw[0] == '{' || raw[0] == '[' }

// member is a member of an object or an element of an array.
type member struct {
	// key is the member's name or the element's index.
	key string
	// label is the name and colon as they were sent, and raw is the value. An element has no label.
	label string
	raw   string
	// offset is where raw begins in its container.
	offset int
}

// members iterates over a valid JSON object or array.
func members(container string) iter.Seq[member] {
	return func(yield func(member) bool) {
		open := skip(container, 0)
		for i, index := skip(container, open+1), 0; container[i] != '}' && container[i] != ']'; index++ {
			m := member{offset: i}
			if container[open] == '{' {
				keyEnd := stringEnd(container, i)
				m.key = unquote(container[i:keyEnd])
				m.offset = skip(container, keyEnd)
			} else {
				m.key = strconv.Itoa(index)
			}

			end := valueEnd(container, m.offset)
			m.label = container[i:m.offset]
			m.raw = container[m.offset:end]
			if !yield(m) {
				return
			}
			i = skip(container, end)
		}
	}
}

// follow reports whether a path leads through m, and returns the rest of the path. isLast is true if the path
// ends at m. A key may contain dots, so a path can lead through several members of one object.
func (m member) follow(path string) (rest string, isLast, ok bool) {
	rest, ok = strings.CutPrefix(path, m.key)
	if !ok || rest == "" {
		return "", ok, ok
	}
	rest, ok = strings.CutPrefix(rest, ".")
	return rest, false, ok
}

// removeFrom returns m's container without m and its comma.
func (m member) removeFrom(container string) string {
	start, end := m.offset-len(m.label), m.offset+len(m.raw)
	if next := skip(container, end); container[next] != '}' && container[next] != ']' {
		return container[:start] + container[next:]
	}
	return strings.TrimRight(container[:start], ","+whitespace) + container[end:]
}

const whitespace = " \t\r\n"

// skip returns the first offset from i that is not whitespace, a comma or a colon.
func skip(body string, i int) int {
	for ; i < len(body); i++ {
		switch body[i] {
		case ' ', '\t', '\r', '\n', ',', ':':
			continue
		default:
			return i
		}
	}
	return i
}

// valueEnd returns the end of the key or value that begins at i. body must be valid JSON.
func valueEnd(body string, i int) int {
	if c := body[i]; c != '"' && c != '{' && c != '[' {
		return i + strings.IndexAny(body[i:], ",}] \t\r\n")
	}

	for depth := 0; ; i++ {
		switch body[i] {
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		case '"':
			i = stringEnd(body, i) - 1
		}
		if depth == 0 {
			return i + 1
		}
	}
}

// stringEnd returns the end of the string whose opening quote is at i, or zero if it has no closing quote.
func stringEnd(body string, i int) int {
	for i++; i < len(body); i++ {
		switch body[i] {
		case '"':
			return i + 1
		case '\\':
			i++
		}
	}
	return 0
}

// nextString returns the offsets of the first key or string from offset i on. end is zero if there is none.
func nextString(body string, i int) (start, end int) {
	for ; i < len(body); i++ {
		if body[i] == '"' {
			return i, stringEnd(body, i)
		}
	}
	return 0, 0
}

func unquote(raw string) string {
	if raw[0] != '"' {
		return raw
	}
	if !strings.Contains(raw, `\`) {
		return raw[1 : len(raw)-1]
	}
	var text string
	_ = json.Unmarshal([]byte(raw), &text) // an invalid string is empty
	return text
}

// quote writes a JSON string. Unlike encoding/json it escapes U+FFFE and U+FFFF,
// which no message may contain.
func quote(text string) string {
	b := []byte{'"'}
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r < ' ' || r == 0xFFFE || r == 0xFFFF:
			b = fmt.Appendf(b, `\u%04x`, r)
		default:
			b = append(b, string(r)...)
		}
	}
	return string(append(b, '"'))
}

// requote changes the content of the JSON string raw from old to text. It keeps the sender's escapes before and
// after the part that differs.
func requote(raw, old, text string) string {
	if !utf8.ValidString(raw) { // unquote has replaced the invalid bytes, which shifts the offsets
		return quote(text)
	}

	shorter := min(len(old), len(text))
	prefix, suffix := 0, 0
	for prefix < shorter && old[prefix] == text[prefix] {
		prefix++
	}
	for prefix > 0 && prefix < len(old) && !utf8.RuneStart(old[prefix]) {
		prefix--
	}

	for prefix+suffix < shorter && old[len(old)-suffix-1] == text[len(text)-suffix-1] {
		suffix++
	}
	for suffix > 0 && !utf8.RuneStart(old[len(old)-suffix]) {
		suffix--
	}

	middle := quote(text[prefix : len(text)-suffix])
	spliced := raw[:escapedOffset(raw, prefix)] + middle[1:len(middle)-1] + raw[escapedOffset(raw, len(old)-suffix):]
	if unquote(spliced) != text { // two unpaired surrogates have become neighbors
		return quote(text)
	}
	return spliced
}

// escapedOffset converts a byte offset in a decoded JSON string to the offset in raw, its quoted and
// escaped form.
func escapedOffset(raw string, offset int) int {
	const unicodeEscape = len(`\u0000`)
	i := 1
	for offset > 0 {
		switch {
		case raw[i] != '\\':
			i++
			offset--
		case raw[i+1] != 'u':
			i += 2
			offset--
		default:
			size := unicodeEscape
			if strings.HasPrefix(raw[i+size:], `\u`) && isOneRune(raw[i:i+2*size]) { // a surrogate pair
				size *= 2
			}
			offset -= len(unquote(`"` + raw[i:i+size] + `"`))
			i += size
		}
	}
	return i
}

func isOneRune(escapes string) bool { return utf8.RuneCountInString(unquote(`"`+escapes+`"`)) == 1 }
