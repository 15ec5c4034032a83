package payload

import (
	"encoding/base64"
	"strings"

	"queues/engine"
)

// The names of the encodings in [Body].Encodings.
const (
	nameBase64 = "base64"
	nameGzip   = "gzip"
	nameZlib   = "zlib"
	nameString = "JSON in a string"
)

const (
	// minBase64 is the length of the shortest base64 that is decoded. Base64 of anything but JSON must have
	// padding or minBase64Text characters, because short words are valid base64 too.
	minBase64     = 8
	minBase64Text = 16
	// decompressorBytes is charged for each compressed value, so that thousands of tiny values are bounded too.
	decompressorBytes = 4 << 10
)

// layer is one encoding that was removed from a text.
type layer struct {
	name string
	// encode applies the encoding to other content. It returns false if it cannot reproduce the sender's format.
	encode func(content string) (string, bool)
}

// unwrapped is a body or a string in it, without its encodings.
type unwrapped struct {
	content string
	// layers are the encodings that were removed, with the outermost first.
	layers []layer
	// isDocument is true if content is a valid JSON object or array. Validation is the slowest step of reading a
	// body, so its result is passed on.
	isDocument bool
}

// decoder removes encodings from the parts of one body.
type decoder struct {
	// remaining is how many more bytes may be decoded.
	remaining int
	// incomplete is true if a limit has left something encoded, or [decoder.suspect] cannot rule out a field.
	incomplete bool
	// estimates is true if the layers of gzip and zlib are to encode without compressing.
	estimates bool
}

// admit charges n decoded bytes at a depth, and reports whether they are within the limits.
func (d *decoder) admit(n, depth int) bool {
	d.remaining -= n
	ok := d.remaining >= 0 && depth < maxDepth
	d.incomplete = d.incomplete || !ok
	return ok
}

// mayBeEncoded is a quick test of a string's first characters, which spares most strings of plain JSON any
// further work. text may still have its escapes.
func mayBeEncoded(text string) bool {
	if len(text) < len("{}") {
		return false
	}

	switch text[0] {
	case '{', '[', '"', ' ', '\n', '\\': // JSON
		return true
	case 'e': // the base64 of an object, or of zlib
		return strings.IndexByte("yw3AFJN", text[1]) >= 0
	case 'W', 'V': // the base64 of an array, once or twice
		return strings.IndexByte("0123wyz", text[1]) >= 0
	case 'H', 'Z', 'S', 'I': // the base64 of gzip, of the base64 of an object or gzip, or of quoted JSON
		return text[:2] == "H4" || text[:2] == "ZX" || text[:2] == "ZU" || text[:2] == "SD" || text[:2] == "In"
	}
	return false
}

// unwrap removes the encodings of a body or of a string in it. It returns text itself, and does not validate it,
// unless the content is JSON, compressed text or, if isPayload is set, any text. Other strings stay encoded,
// because a token or an ID can be the base64 of text by chance.
func (d *decoder) unwrap(text string, isPayload bool, depth int) unwrapped {
	kept := unwrapped{content: text}
	if !isPayload && !mayBeEncoded(text) {
		return kept
	}

	isUnlikelyWord := len(text) >= minBase64Text || strings.HasSuffix(text, "=")
	acceptsText := isPayload && isUnlikelyWord
	var layers []layer
	for {
		inner, l := d.peel(text)
		if l.name == "" || !d.admit(len(inner), depth+len(layers)) {
			return kept
		}

		text = inner
		layers = append(layers, l)
		acceptsText = acceptsText || l.name == nameGzip || l.name == nameZlib
		isJSON := isDocument(text)
		isReadable := isJSON || acceptsText && l.name != nameString
		if isReadable && engine.IsText(text) {
			kept = unwrapped{content: text, layers: layers, isDocument: isJSON}
		}
	}
}

// open is like unwrap for a string inside a body, and also counts JSON without any encoding as a layer.
func (d *decoder) open(text string, isPayload bool, depth int) unwrapped {
	u := d.unwrap(text, isPayload, depth)
	if len(u.layers) > 0 {
		return u
	}

	u.isDocument = isDocument(text)
	if u.isDocument && d.admit(len(text), depth) {
		u.layers = []layer{{nameString, func(content string) (string, bool) { return content, true }}}
	}
	return u
}

// root is a whole body that has been unwrapped and validated, from which any number of walks can start.
type root struct {
	unwrapped
	body string
	// decoder has been charged for the body's own encodings. Each walk continues with a copy.
	decoder decoder
}

// rootOf unwraps and validates a body with the decoder d.
func rootOf(body string, d decoder) root {
	const isPayload = true
	u := d.unwrap(body, isPayload, 0)
	if len(u.layers) == 0 {
		u.isDocument = isDocument(body)
	}
	return root{unwrapped: u, body: body, decoder: d}
}

// peel removes the outermost encoding of text. The layer is zero if there is no such encoding.
func (d *decoder) peel(text string) (string, layer) {
	switch {
	case len(text) < minBase64 || isContainer(text):
		return "", layer{}
	case compressionOf(text) != nil:
		return d.decompress(text, compressionOf(text))
	case text[0] == '"' && stringEnd(text, 0) == len(text):
		old := unquote(text)
		return old, layer{nameString, func(content string) (string, bool) { return requote(text, old, content), true }}
	default:
		return peelBase64(text)
	}
}

// peelBase64 decodes either alphabet, with or without padding. Where text does not show which variant its
// sender uses, the layer encodes the standard alphabet with padding.
func peelBase64(text string) (string, layer) {
	if strings.Contains(text, " ") {
		return "", layer{}
	}

	encoding := base64.StdEncoding
	if strings.Contains(text, "-") || strings.Contains(text, "_") {
		encoding = base64.URLEncoding
	}
	if characters := len(text) - strings.Count(text, "\n") - strings.Count(text, "\r"); characters%4 != 0 {
		encoding = unpadded[encoding]
	}

	decoded, err := encoding.DecodeString(text)
	if err != nil {
		return "", layer{}
	}
	return string(decoded), layer{nameBase64, func(content string) (string, bool) {
		return encoding.EncodeToString([]byte(content)), encoding.EncodeToString(decoded) == text
	}}
}

var unpadded = map[*base64.Encoding]*base64.Encoding{base64.StdEncoding: base64.RawStdEncoding, base64.URLEncoding: base64.RawURLEncoding}
