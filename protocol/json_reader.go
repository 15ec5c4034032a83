package protocol

import "strconv"

// maxJSONDepth limits the nesting of arrays and objects. The deepest valid request has six levels.
const maxJSONDepth = 64

// jsonKind is the kind of a JSON value, determined by its first byte.
type jsonKind byte

const (
	jsonObject jsonKind = '{'
	jsonArray  jsonKind = '['
	jsonString jsonKind = '"'
	jsonNumber jsonKind = '0'
	jsonTrue   jsonKind = 't'
	jsonFalse  jsonKind = 'f'
	jsonNull   jsonKind = 'n'
)

// jsonReader is a strict RFC 8259 pull parser. Numbers keep their exact text.
// encoding/json does not fit: it matches names case-insensitively, repairs invalid
// UTF-8 and lone surrogates to the legal U+FFFD, and does not report which token it
// found in place of the expected one.
type jsonReader struct {
	data  []byte
	pos   int
	depth int
	// scratch holds the last string or name that contained escapes. escaped is true if
	// the most recent string is in scratch.
	scratch []byte
	escaped bool
}

// errorAt returns the error for malformed JSON at a zero-based byte offset.
func (r *jsonReader) errorAt(pos int, what string) *Error {
	return Serialization.New("The request body is not valid JSON: " + what + " at byte " + strconv.Itoa(pos) + ".")
}

// unexpected returns the error for the byte at the reader's position.
func (r *jsonReader) unexpected() *Error {
	if r.pos >= len(r.data) {
		return r.errorAt(r.pos, "unexpected end")
	}
	return r.errorAt(r.pos, "unexpected character")
}

// skipSpace skips white space and returns the byte after it, 0 at the end.
func (r *jsonReader) skipSpace() byte {
	for r.pos < len(r.data) {
		switch c := r.data[r.pos]; c {
		case ' ', '\t', '\n', '\r':
			r.pos++
		default:
			return c
		}
	}
	return 0
}

// end checks that nothing but white space is left.
func (r *jsonReader) end() *Error {
	r.skipSpace()
	if r.pos < len(r.data) {
		return r.errorAt(r.pos, "unexpected character after the value")
	}
	return nil
}

// next peeks at the kind of the next value.
func (r *jsonReader) next() (jsonKind, *Error) {
	switch c := r.skipSpace(); c {
	case '{', '[', '"', 't', 'f', 'n':
		return jsonKind(c), nil
	case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9':
		return jsonNumber, nil
	default:
		return 0, r.unexpected()
	}
}

// enter consumes the opening bracket of an array or object, and fails if the nesting is too deep.
func (r *jsonReader) enter() *Error {
	r.depth++
	if r.depth > maxJSONDepth {
		return r.errorAt(r.pos, "nesting too deep")
	}
	r.pos++
	return nil
}

// more advances to the next item of an array or object. At the end it consumes the
// closing bracket and returns false.
func (r *jsonReader) more(first bool, closing byte) (bool, *Error) {
	c := r.skipSpace()
	switch {
	case c == closing:
		r.pos++
		r.depth--
		return false, nil
	case first:
		return true, nil
	case c == ',':
		r.pos++
		if r.skipSpace() == closing {
			return false, r.unexpected()
		}
		return true, nil
	default:
		return false, r.unexpected()
	}
}

// name reads a member name and the colon after it. The bytes are valid until
// the next string is read.
func (r *jsonReader) name() ([]byte, *Error) {
	if r.skipSpace() != '"' {
		return nil, r.unexpected()
	}

	name, err := r.str()
	if err != nil {
		return nil, err
	}

	if r.skipSpace() != ':' {
		return nil, r.unexpected()
	}
	r.pos++
	return name, nil
}

// literal consumes null, true or false.
func (r *jsonReader) literal(kind jsonKind) *Error {
	word := "null"
	switch kind {
	case jsonTrue:
		word = "true"
	case jsonFalse:
		word = "false"
	}

	for i := range len(word) {
		if r.pos >= len(r.data) || r.data[r.pos] != word[i] {
			return r.unexpected()
		}
		r.pos++
	}
	return nil
}

// number reads a number and returns its text.
func (r *jsonReader) number() ([]byte, *Error) {
	start := r.pos
	if r.at('-') {
		r.pos++
	}
	switch {
	case r.at('0'):
		r.pos++
	case !r.digits():
		return nil, r.unexpected()
	}

	if r.at('.') {
		r.pos++
		if !r.digits() {
			return nil, r.unexpected()
		}
	}

	if r.at('e') || r.at('E') {
		r.pos++
		if r.at('+') || r.at('-') {
			r.pos++
		}
		if !r.digits() {
			return nil, r.unexpected()
		}
	}
	return r.data[start:r.pos], nil
}

// at reports whether the next byte is c, without consuming it.
func (r *jsonReader) at(c byte) bool { return r.pos < len(r.data) && r.data[r.pos] == c }

// digits skips digits and reports whether there were any.
func (r *jsonReader) digits() bool {
	start := r.pos
	for r.pos < len(r.data) && r.data[r.pos] >= '0' && r.data[r.pos] <= '9' {
		r.pos++
	}
	return r.pos > start
}
