// Package saved reads the messages of an export, such as the file of "queues purge --save".
//
// A line can hold a body of 2 GiB. An export writes such a body last, so the reader decodes
// the fields before it and streams the rest.
package saved

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"queues/gateway/admin/apitypes"
)

// maxLineBytes holds a body and attributes of 1 MiB each, with every byte escaped.
const maxLineBytes = 13 << 20

// ByteOrderMark begins the text files of some programs on Windows.
const ByteOrderMark = "\uFEFF"

// bodyStart cannot match inside a JSON string, where quotes are escaped.
var bodyStart = regexp.MustCompile(`,"body(Base64)?":"`)

var errNotSaved = errors.New(`it is not a message as "queues purge --save" writes it`)

// Message is one line.
type Message struct {
	apitypes.ExportedMessage
	// Stream has a binary or large body in place of Body; nil for others. Read it to its end
	// before the next message. It fails if the line is cut off.
	Stream io.Reader `json:"-"`
}

// Reader reads the lines of an export. Make one with [NewReader].
type Reader struct {
	// Line is the number of the line that was read last, from 1.
	Line int
	in   *bufio.Reader
}

// NewReader returns a reader of in.
func NewReader(in io.Reader) *Reader { return &Reader{in: bufio.NewReaderSize(in, maxLineBytes)} }

// HasLine reports whether the next message has arrived whole, so that [Reader.Next] will not wait.
func (r *Reader) HasLine() bool {
	ahead, _ := r.in.Peek(r.in.Buffered()) // it reads nothing, and so cannot fail
	return bytes.IndexByte(bytes.TrimLeftFunc(ahead, unicode.IsSpace), '\n') >= 0
}

// Next returns the next message, and skips empty lines. It returns [io.EOF] after the last.
func (r *Reader) Next() (Message, error) {
	for {
		r.Line++
		line, err := r.in.ReadSlice('\n')
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			return r.decodeStart(line)
		case err != nil && !errors.Is(err, io.EOF):
			return Message{}, err
		case len(bytes.TrimSpace(line)) > 0:
			return decode(bytes.TrimPrefix(line, []byte(ByteOrderMark)))
		case err != nil:
			return Message{}, err
		}
	}
}

// decode reads a whole line.
func decode(line []byte) (Message, error) {
	var m struct {
		Message
		Binary []byte `json:"bodyBase64"`
	}
	err := json.Unmarshal(line, &m)
	switch {
	case !utf8.Valid(line): // JSON would replace such bytes
		return Message{}, fmt.Errorf("%w: it is not text in UTF-8", errNotSaved)
	case err != nil:
		return Message{}, fmt.Errorf("%w: %w", errNotSaved, err)
	case m.Unreadable != "":
		return Message{}, errors.New("its message could not be decrypted when it was saved")
	case len(m.Binary) > 0:
		m.Stream = bytes.NewReader(m.Binary)
	case m.Body == "":
		return Message{}, fmt.Errorf("%w: it has no body", errNotSaved)
	case m.Large != nil:
		m.Stream = strings.NewReader(m.Body)
	}
	return m.Message, nil
}

// decodeStart reads a line of which only the start is in memory.
func (r *Reader) decodeStart(start []byte) (m Message, err error) {
	at := bodyStart.FindIndex(start)
	if at == nil || json.Unmarshal(slices.Concat(start[:at[0]], []byte("}")), &m) != nil {
		return m, errNotSaved
	}
	m.Stream = &lastString{start: start[at[1]:], rest: r.in}
	if bytes.Contains(start[at[0]:at[1]], []byte("Base64")) {
		m.Stream = base64.NewDecoder(base64.StdEncoding, m.Stream)
	}
	return m, nil
}

// escapes are those that an export writes in a large body.
var escapes = map[byte]byte{'"': '"', '\\': '\\', 'n': '\n', 'r': '\r', 't': '\t'}

// lastString reads the JSON string that ends a line, from after its opening quote.
type lastString struct {
	// start is in the buffer of rest, so it must be used up first.
	start []byte
	rest  *bufio.Reader
	// err ends the reading. It is io.EOF after the end of the line.
	err error
}

func (s *lastString) Read(p []byte) (n int, err error) {
	for n < len(p) && s.err == nil {
		b := s.next()
		switch b {
		case '"':
			s.end()
		case '\\':
			b = escapes[s.next()]
		}
		if s.err == nil && b == 0 {
			s.err = errNotSaved
		}
		if s.err == nil {
			p[n] = b
			n++
		}
	}
	return n, s.err
}

// end checks that no field follows the string.
func (s *lastString) end() {
	brace := s.next()
	lineEnd := s.next()
	switch {
	case s.err != nil:
	case brace == '}' && lineEnd == '\n':
		s.err = io.EOF
	default:
		s.err = errNotSaved
	}
}

// next returns a byte of the line, or sets err.
func (s *lastString) next() (b byte) {
	if len(s.start) > 0 {
		b = s.start[0]
		s.start = s.start[1:]
		return b
	}
	b, s.err = s.rest.ReadByte()
	if errors.Is(s.err, io.EOF) {
		s.err = errors.New("the line is cut off")
	}
	return b
}
