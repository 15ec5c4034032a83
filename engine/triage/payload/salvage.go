package payload

// A text that is not JSON has no fields, but may still have what a search wants. If the search can read the text and its
// base64, their bytes decide. Otherwise the body is incomplete, because compression and encryption hide every value.

import (
	"encoding/base64"
	"encoding/hex"
	"io"
	"slices"
	"strings"

	"queues/engine"
)

// suspect marks the body as incomplete if a text that is not valid JSON has one of the values, as CSV, XML or a
// truncated body can.
func (d *decoder) suspect(text, path string, values []string, depth int) {
	key := path[strings.LastIndex(path, ".")+1:]
	hasValue := func(content string) bool {
		if isSerialized(content) { // any byte can be next to a value
			return slices.ContainsFunc(values, func(value string) bool { return strings.Contains(content, value) })
		}

		// IDs and paths are valid base64 too, and their bytes have a short value by chance.
		isText := len(content) >= minBase64 && engine.IsText(content)
		return (content == text || isText || strings.Contains(content, key)) && Mentions(content, values)
	}

	if hasValue(text) || d.salvage(text, values, depth, hasValue) {
		d.incomplete = true
	}
}

// salvage decodes the base64 and hex in a text as far as they are intact, and reports whether match accepts any of the
// contents. It marks the body as incomplete if most of the text is encoded, and the values could be hidden there.
func (d *decoder) salvage(text string, values []string, depth int, match func(content string) bool) bool {
	hidden := 0 // ciphertext can have several parts
	for run := range strings.FieldsFuncSeq(text, endsRun) {
		if len(run) < minBase64Text && len(run) <= len(text)/2 {
			continue
		}

		content, isIntact := d.decodeRun(run)
		if !d.admit(len(content), depth) {
			return false
		}
		if match(content) || len(content) >= minBase64Text && d.salvage(content, values, depth+1, match) {
			return true
		}
		if !isIntact || mayHide(content, values) {
			hidden += len(run)
		}
	}

	d.incomplete = d.incomplete || hidden > len(text)/2 && !isOrdinary(text)
	return false
}

// endsRun reports whether r cannot be a part of base64, with its line breaks and escapes.
func endsRun(r rune) bool { return !isAlphanumeric(r) && !strings.ContainsRune("+/-_\\\r\n", r) }

// mayHide reports whether decoded bytes could have one of the values without its text. Nothing parses a pickle or
// MessagePack, so they could.
func mayHide(content string, values []string) bool {
	if isSerialized(content) && isProtobuf(content, 0) {
		return slices.ContainsFunc(values, func(value string) bool { return mayHaveInBinary(content, value) })
	}
	return !engine.IsText(content)
}

// toStandardBase64 also removes the escapes that base64 can have in a JSON string.
var toStandardBase64 = strings.NewReplacer("-", "+", "_", "/", `\n`, "", `\r`, "", `\`, "")

// decodeRun decodes and decompresses hex or base64. If the compression is damaged, it returns the part before the damage.
func (d *decoder) decodeRun(run string) (content string, isIntact bool) {
	decoded, err := hex.DecodeString(run)
	if err != nil {
		decoded, _ = base64.RawStdEncoding.DecodeString(toStandardBase64.Replace(run)) // it returns the part before an error
	}

	content = string(decoded)
	format := compressionOf(content)
	if format == nil || !d.admit(decompressorBytes, 0) {
		return content, true
	}

	r, err := format.open(nil, strings.NewReader(content))
	if err != nil {
		return content, true
	}
	decoded, err = io.ReadAll(io.LimitReader(r, int64(d.remaining)+1))
	return string(decoded), err == nil
}
