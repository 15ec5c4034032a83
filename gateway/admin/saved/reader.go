// Package saved parses files of saved messages: our exports, the output of "aws sqs receive-message", and Lambda's
// SQS events. It rejects every field that those formats lack, because dropping it would silently change the message.
//
// A line of an export can hold a body of 2 GiB. An export writes such a body last, so the reader decodes the fields
// before it and streams the rest.
package saved

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"queues/engine/base/textfile"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// MaxLineBytes holds a body and attributes of 1 MiB each, with every byte escaped. It also limits an object that
// spans lines. A line can be longer only if the body is its last field.
const MaxLineBytes = 13 << 20

// Message is a message of a file.
type Message struct {
	// NewMessage has no deduplication ID.
	apitypes.NewMessage
	Place
	// Queue is the name of the message's queue, if the file gives it.
	Queue string
	// Source is the name of the queue from which it was archived or dead-lettered, if the file gives it.
	Source string
	// Unreadable is true if the message could not be read when it was saved, and so has no body.
	Unreadable bool
	// Stream replaces Body for a very large body, or a binary body without a content type, and is otherwise nil.
	// It is valid until the next call of [Reader.Next]. A streamed message's content type is in its attributes.
	Stream io.Reader
}

// Place is where a message begins.
type Place struct {
	Line int
	// Item counts the messages of an object that has a list of messages, from 1. It is otherwise zero.
	Item int
}

// String returns a text such as "Line 3", for the start of a sentence.
func (p Place) String() string {
	if p.Item == 0 {
		return fmt.Sprint("Line ", p.Line)
	}
	return fmt.Sprintf("Message %d of the list on line %d", p.Item, p.Line)
}

// FormatError says why a part of a file is not a saved message.
type FormatError string

// Error returns the reason as a sentence.
func (e FormatError) Error() string { return string(e) }

func malformed(format string, args ...any) error { return FormatError(fmt.Sprintf(format, args...)) }

// Reader reads the messages of a file. Make one with [NewReader].
type Reader struct {
	// Reserve, if set, is called with the size of the current line before the reader keeps that much in memory.
	Reserve func(bytes int) error

	in           *bufio.Reader
	maxLineBytes int
	nextLine     int
	text         []byte
	// place is where the last message or error was found.
	place Place
	// list has the remaining messages of the current object, and long is the current streamed body.
	list *awsList
	long io.Reader
}

// NewReader returns a Reader for a file, or for a part of a file that begins at firstLine.
func NewReader(in io.Reader, firstLine int) *Reader {
	return &Reader{in: bufio.NewReaderSize(textfile.NewReader(in), 64<<10), maxLineBytes: MaxLineBytes, nextLine: firstLine}
}

// Place returns where the last call of [Reader.Next] has found its message or its error.
func (r *Reader) Place() Place { return r.place }

// NextLine returns the number of the line that follows the last line break so far.
func (r *Reader) NextLine() int { return r.nextLine }

// Next returns the next message, or [io.EOF] after the last. A mistake in the file is a [FormatError].
func (r *Reader) Next() (*Message, error) {
	if r.long != nil { // the caller may have skipped the body
		if _, err := io.Copy(io.Discard, r.long); err != nil {
			return nil, err
		}
		r.long = nil
		r.nextLine++
	}

	for {
		m, err := r.step()
		if err != nil {
			return nil, err
		}
		if m != nil {
			m.Place = r.place
			return m, nil
		}
	}
}

// step returns the next message, or nil after an empty line or the start of a list.
func (r *Reader) step() (*Message, error) {
	if r.list != nil && r.list.items.More() {
		r.place.Item++
		return r.list.next()
	}

	r.list = nil
	r.place = Place{Line: r.nextLine}
	isWhole, err := r.readValue()
	if err != nil {
		return nil, err
	}

	// Each of several concatenated files can begin with a byte order mark.
	r.text = bytes.TrimPrefix(r.text, []byte(byteOrderMark))
	switch {
	case len(bytes.TrimSpace(r.text)) == 0 && isWhole:
		return nil, nil
	case !bytes.HasPrefix(bytes.TrimSpace(r.text), []byte("{")):
		return nil, notAnObject(r.text)
	case !isWhole:
		return r.decodeLongLine()
	}

	f, err := r.parse(r.text)
	if err != nil {
		return nil, err
	}
	if f.has("Messages", "Records", "ResponseMetadata") {
		r.list, err = newAWSList(f)
		return nil, err
	}
	return decodeMessage(f)
}

// readValue reads lines into r.text until they hold a complete JSON value. It reports false if it has stopped at
// the size limit, and returns [io.EOF] if nothing is left.
func (r *Reader) readValue() (isWhole bool, err error) {
	var boundary Boundary
	for r.text = r.text[:0]; len(r.text) <= r.maxLineBytes; {
		piece, err := r.in.ReadSlice('\n')
		atEnd := errors.Is(err, io.EOF)
		switch {
		case atEnd && len(r.text)+len(piece) == 0:
			return false, io.EOF
		case err == nil:
			r.nextLine++
		case !atEnd && !errors.Is(err, bufio.ErrBufferFull):
			return false, err
		}

		if r.Reserve != nil {
			if err := r.Reserve(len(r.text) + len(piece)); err != nil {
				return false, err
			}
		}
		r.text = append(r.text, piece...)
		if boundary.After(piece) || atEnd {
			return true, nil
		}
	}
	return false, nil
}

// parse splits the text of a JSON object into its fields.
func (r *Reader) parse(text []byte) (*fields, error) {
	if !json.Valid(text) {
		return nil, cmp.Or(r.findMistake(text), notJSON(json.Unmarshal(text, &struct{}{})))
	}
	if !jsonapi.ValidUnicode(text) {
		return nil, errNotUnicode
	}

	f := newFields(text)
	return f, *f.err
}

// findMistake returns the first syntax error of a text, and moves the place to its line. It returns nil if the text
// is valid up to its last byte, as the start of a longer text can be.
func (r *Reader) findMistake(text []byte) error {
	syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(text, &struct{}{}))
	if !ok || syntax.Offset >= int64(len(text)) {
		return nil
	}

	before, rest := text[:syntax.Offset-1], text[syntax.Offset-1:]
	beginsNextMessage := bytes.HasSuffix(before, []byte("\n")) && bytes.HasPrefix(bytes.TrimPrefix(rest, []byte(byteOrderMark)), []byte("{"))
	if beginsNextMessage {
		return malformed("It is not valid JSON, because it lacks a closing brace.")
	}

	r.place.Line += bytes.Count(before, []byte("\n"))
	return notJSON(syntax)
}

func notJSON(cause error) error { return malformed("It is not valid JSON: %v.", cause) }

const byteOrderMark = "\uFEFF"

const errNotUnicode = FormatError("It is not valid Unicode text. Save the file as UTF-8.")

func notAnObject(text []byte) error {
	switch text = bytes.TrimSpace(text); {
	case bytes.HasPrefix(text, []byte(`"THIS EXPORT WAS CUT OFF`)):
		return malformed("The export was cut off here, so messages are missing. Export them again, or remove this line.")
	case bytes.HasPrefix(text, []byte("[")):
		return malformed(`It is an array. Write one message per line, for example with "jq -c '.[]'".`)
	case bytes.IndexByte(text, 0) >= 0:
		return errNotUnicode
	}
	return malformed("It is not a JSON object. Only JSON Lines can be loaded, not CSV or plain text.")
}
