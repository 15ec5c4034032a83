package saved

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"
	"strconv"
	"unicode/utf16"

	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"

	"queues/gateway/internal/jsonapi"
	"queues/protocol"
)

// bodyStart cannot match inside a JSON string, where quotes are escaped.
var bodyStart = regexp.MustCompile(`[{,] ?"body": ?"`)

const (
	errTooLong = FormatError(`It is longer than 13 MiB, which requires one message on one line, with "body" as its last field.`)
	errCutOff  = FormatError("The line is cut off.")
	errBadBody = FormatError(`The field "body" has an invalid escape or a control character.`)
)

// decodeLongLine decodes a line whose start is in r.text. It returns a message that streams its body from the input.
func (r *Reader) decodeLongLine() (*Message, error) {
	if r.nextLine != r.place.Line {
		// A line without its closing brace takes in all the lines that follow.
		return nil, cmp.Or[error](r.findMistake(r.text), errTooLong)
	}

	// An attribute named "body" matches too, but the text before it is not a complete object.
	const maxMatches = 5
	for _, at := range bodyStart.FindAllIndex(r.text, maxMatches) {
		head := slices.Concat(r.text[:at[1]], []byte(`"}`))
		if !json.Valid(head) {
			continue
		}

		f, err := r.parse(head)
		if err != nil {
			return nil, err
		}
		l, err := decodeLine(f)
		if err != nil {
			return nil, err
		}

		r.long = transform.NewReader(&lastString{start: r.text[at[1]:], rest: r.in}, encoding.UTF8Validator)
		return l.streamed(r.long), nil
	}
	return nil, errTooLong
}

// lastString reads the JSON string that ends a line, from after its opening quote.
type lastString struct {
	// start has been read from rest already.
	start []byte
	rest  *bufio.Reader
	// unescaped has the bytes of the last escape that have not been returned yet.
	unescaped []byte
	// err ends the reading. It is io.EOF after the end of the line.
	err error
}

func (s *lastString) Read(p []byte) (n int, err error) {
	for n < len(p) && s.err == nil {
		if len(s.unescaped) > 0 {
			copied := copy(p[n:], s.unescaped)
			s.unescaped = s.unescaped[copied:]
			n += copied
			continue
		}

		switch c := s.next(); {
		case s.err != nil:
		case c == '"':
			s.err = s.end()
		case c == '\\':
			s.unescape()
		case c == '\n' || c == '\r':
			s.err = errCutOff
		case c < ' ':
			s.err = errBadBody
		default:
			p[n] = c
			n++
		}
	}
	return n, s.err
}

// shortEscapes are the escapes of one letter that a body can have.
var shortEscapes = map[byte][]byte{'"': {'"'}, '\\': {'\\'}, '/': {'/'}, 'n': {'\n'}, 'r': {'\r'}, 't': {'\t'}}

// unescape decodes the escape whose backslash has just been read.
func (s *lastString) unescape() {
	letter := s.next()
	if s.unescaped = shortEscapes[letter]; s.unescaped != nil {
		return
	}

	quoted := s.appendNext([]byte{'"', '\\', letter}, len("0000"))
	if code, _ := strconv.ParseUint(string(quoted[3:]), 16, 16); utf16.IsSurrogate(rune(code)) { // Unmarshal rejects other digits
		quoted = s.appendNext(quoted, len(`\u0000`))
	}
	quoted = append(quoted, '"')

	var text string
	isValid := json.Unmarshal(quoted, &text) == nil && jsonapi.ValidUnicode(quoted) && protocol.ValidText(text)
	if !isValid && s.err == nil {
		s.err = errBadBody
	}
	s.unescaped = []byte(text)
}

func (s *lastString) appendNext(to []byte, count int) []byte {
	for range count {
		to = append(to, s.next())
	}
	return to
}

// end consumes the rest of the line after the string. It returns [io.EOF] if that only closes the object.
func (s *lastString) end() error {
	rest, err := s.rest.ReadSlice('\n')
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, bufio.ErrBufferFull) {
		return err
	}

	switch closing := bytes.TrimSpace(slices.Concat(s.start, rest)); {
	case len(closing) == 0:
		return errCutOff
	case string(closing) != "}":
		return errTooLong
	}
	return io.EOF
}

// next consumes and returns the next byte of the line. It sets s.err if reading fails or the input ends.
func (s *lastString) next() (c byte) {
	if len(s.start) > 0 {
		c = s.start[0]
		s.start = s.start[1:]
		return c
	}

	c, s.err = s.rest.ReadByte()
	if errors.Is(s.err, io.EOF) {
		s.err = errCutOff
	}
	return c
}
