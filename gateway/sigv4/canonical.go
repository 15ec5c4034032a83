package sigv4

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"path"
	"slices"
	"strconv"
	"strings"
)

// payload is the hash and length of a request body.
type payload struct {
	// hash is the SHA-256 in hexadecimal.
	hash   [2 * sha256.Size]byte
	length int
}

func payloadOf(body []byte) payload {
	p := payload{length: len(body)}
	sum := sha256.Sum256(body)
	hex.Encode(p.hash[:], sum[:])
	return p
}

// canonical appends the canonical request, whose hash is signed, to b. It omits the value of the Host
// header and returns the offset at which to insert it, so that callers can try several hosts.
//
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-create-signed-request.html
func (c *Claim) canonical(b []byte, signedPath string, signedQuery []byte, body payload) (_ []byte, host int) {
	b = append(b, c.r.Method...)
	b = append(b, '\n')
	b = append(b, signedPath...)
	b = append(b, '\n')
	b = append(b, signedQuery...)
	b = append(b, '\n')

	for name := range strings.SplitSeq(c.parts.signedHeaders, ";") {
		b = append(b, name...)
		b = append(b, ':')
		if name == "host" {
			host = len(b)
		} else {
			b = c.appendHeader(b, name, body.length)
		}
		b = append(b, '\n')
	}

	b = append(b, '\n')
	b = append(b, c.parts.signedHeaders...)
	b = append(b, '\n')
	return append(b, body.hash[:]...), host
}

// appendHeader appends the value of a signed header, given its lower-case name.
func (c *Claim) appendHeader(b []byte, name string, bodyLength int) []byte {
	var buf [64]byte
	key := append(buf[:0], name...)
	for i := range key {
		if (i == 0 || key[i-1] == '-') && 'a' <= key[i] && key[i] <= 'z' {
			key[i] -= 'a' - 'A'
		}
	}

	values := c.r.Header[string(key)]
	if len(values) == 0 && name == "content-length" {
		// A proxy may have switched to chunked encoding.
		return strconv.AppendInt(b, int64(bodyLength), 10)
	}

	for i, value := range values {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendFolded(b, value)
	}
	return b
}

// appendFolded appends a header value with white space trimmed and collapsed.
func appendFolded(b []byte, value string) []byte {
	start := len(b)
	space := false
	for i := range len(value) {
		switch c := value[i]; c {
		case ' ', '\t', '\n', '\v', '\f', '\r':
			space = true
		default:
			if space && len(b) > start {
				b = append(b, ' ')
			}
			space = false
			b = append(b, c)
		}
	}
	return b
}

// splitTarget splits a request target into path and query. The absolute form, used with
// proxies, starts with a scheme and usually a host. The path must match the one that
// net/http serves, or a signature for one path would authorize another.
func splitTarget(target string) (sent, query string) {
	sent, query, _ = strings.Cut(target, "?")
	if !strings.HasPrefix(sent, "/") {
		_, sent, _ = strings.Cut(sent, ":")
		if host, ok := strings.CutPrefix(sent, "//"); ok {
			_, sent, _ = strings.Cut(host, "/")
			sent = "/" + sent
		}
	}
	return sent, query
}

// signedPaths returns the canonical forms of a path that different clients sign, beginning with AWS's
// form. For most paths they are identical.
func signedPaths(sent string) [3]string {
	// AWS encodes a path once more than it was sent, and removes empty and dot
	// segments, which Go's SDK does not.
	escaped := escape(sent, "/")
	clean := path.Clean(escaped)
	if strings.HasSuffix(escaped, "/") && clean != "/" {
		clean += "/"
	}

	// Ruby's fog uses the whole URL of a non-AWS queue as the path. It signs the URL unchanged, and sends
	// it with a leading slash.
	whole := escaped
	if strings.HasPrefix(sent, "/http://") || strings.HasPrefix(sent, "/https://") {
		whole = sent[1:]
	}
	return [3]string{clean, escaped, whole}
}

// appendQuery appends the canonical query string, which omits the signature and is sorted by encoded name
// and value.
func appendQuery(b []byte, query string) []byte {
	if query == "" {
		return b
	}

	type param struct {
		name  string
		value string
	}
	params := make([]param, 0, 1+strings.Count(query, "&"))
	for pair := range strings.SplitSeq(query, "&") {
		name, value, _ := strings.Cut(pair, "=")
		name = unescape(name)
		if pair != "" && name != "X-Amz-Signature" {
			params = append(params, param{escape(name, ""), escape(unescape(value), "")})
		}
	}
	slices.SortFunc(params, func(a, b param) int {
		return cmp.Or(strings.Compare(a.name, b.name), strings.Compare(a.value, b.value))
	})

	for i, p := range params {
		if i > 0 {
			b = append(b, '&')
		}
		b = append(b, p.name...)
		b = append(b, '=')
		b = append(b, p.value...)
	}
	return b
}

// escape percent-encodes every byte but letters, digits, "-._~" and those in
// keep.
func escape(text, keep string) string {
	const digits = "0123456789ABCDEF"
	var b []byte
	done := 0
	for i := range len(text) {
		c := text[i]
		isAlphanumeric := ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')
		isUnreserved := isAlphanumeric || strings.IndexByte("-._~", c) >= 0
		if !isUnreserved && strings.IndexByte(keep, c) < 0 {
			b = append(b, text[done:i]...)
			b = append(b, '%', digits[c>>4], digits[c&15])
			done = i + 1
		}
	}

	if done == 0 {
		return text
	}
	return string(append(b, text[done:]...))
}
