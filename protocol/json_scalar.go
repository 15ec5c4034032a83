package protocol

import (
	"encoding/base64"
	"math"
	"reflect"
	"strconv"
)

// The texts of AWS for a JSON value of the wrong type.
const (
	textListUnexpected   = "Start of list found where not expected"
	textObjectUnexpected = "Start of structure or map found where not expected"
	textScalarForList    = "Unexpected field type"
	textListInStringMap  = "Unrecognized collection type class java.lang.String"
)

// textNull is AWS's text for a null in a map.
const textNull = "the parameter 'value' may not be null"

// wrongKind returns the error for a value that cannot be converted to the member's
// type.
func wrongKind(kind jsonKind, to string) *Error {
	found := "STRING_VALUE"
	switch kind {
	case jsonArray:
		return Serialization.New(textListUnexpected)
	case jsonObject:
		return Serialization.New(textObjectUnexpected)
	case jsonNumber:
		found = "NUMBER_VALUE"
	case jsonTrue:
		found = "TRUE_VALUE"
	case jsonFalse:
		found = "FALSE_VALUE"
	case jsonNull:
		found = "NULL_VALUE"
	}
	return Serialization.New(found + " cannot be converted to " + to)
}

// text reads a string. Unless the member is strict, it also accepts the text of a
// number or boolean.
func (d *jsonDecoder) text(kind jsonKind, s *shape, v reflect.Value) *Error {
	start := d.pos
	switch kind {
	case jsonString:
		text, err := d.str()
		if err != nil {
			return err
		}
		d.setText(v, d.retain(text))
		return nil
	case jsonNumber, jsonTrue, jsonFalse:
		if s.strict {
			return wrongKind(kind, "String")
		}
		if err := d.skip(kind); err != nil {
			return err
		}
		d.setText(v, string(d.data[start:d.pos]))
		return nil
	default:
		return wrongKind(kind, "String")
	}
}

// setText stores text in v, which is a string or a *string. It allocates the targets of pointers in
// batches.
func (d *jsonDecoder) setText(v reflect.Value, text string) {
	p, ok := v.Addr().Interface().(**string)
	if !ok {
		setString(v, text)
		return
	}
	if n := cap(d.texts); len(d.texts) == n {
		d.texts = make([]string, 0, min(max(2, 2*n), maxTexts))
	}
	d.texts = append(d.texts, text)
	*p = &d.texts[len(d.texts)-1]
}

// blob decodes a padded base64 string into the byte slice v.
func (d *jsonDecoder) blob(kind jsonKind, v reflect.Value) *Error {
	if kind != jsonString {
		return wrongKind(kind, "Blob")
	}

	text, err := d.str()
	if err != nil {
		return err
	}

	blob, ok := decodeBlob(text)
	if !ok {
		return Serialization.New(textBadBlob)
	}
	v.SetBytes(blob)
	return nil
}

const textBadBlob = "A binary value is not valid base64."

// decodeBlob reads base64. The result is never nil when ok.
func decodeBlob(text []byte) (blob []byte, ok bool) {
	blob = make([]byte, base64.StdEncoding.DecodedLen(len(text)))
	n, err := base64.StdEncoding.Decode(blob, text)
	if err != nil {
		return nil, false
	}

	return blob[:n:n], true
}

func (d *jsonDecoder) boolean(kind jsonKind, v reflect.Value) *Error {
	if kind != jsonTrue && kind != jsonFalse {
		return wrongKind(kind, "Boolean")
	}
	if err := d.literal(kind); err != nil {
		return err
	}
	given := kind == jsonTrue
	*v.Addr().Interface().(**bool) = &given
	return nil
}

// maxIntText limits an integer's length in bytes, to avoid parsing huge numbers.
const maxIntText = 64

// integer decodes a whole JSON number, or a string containing a decimal integer, into v.
func (d *jsonDecoder) integer(kind jsonKind, s *shape, v reflect.Value) *Error {
	to := "Integer"
	bits := 32
	if s.kind == kindInt64 {
		to = "Long"
		bits = 64
	}

	var text []byte
	var err *Error
	switch kind {
	case jsonNumber:
		text, err = d.number()
	case jsonString:
		text, err = d.str()
	default:
		return wrongKind(kind, to)
	}
	if err != nil {
		return err
	}

	if len(text) > maxIntText {
		return wrongKind(kind, to)
	}

	n, parseErr := strconv.ParseInt(string(text), 10, bits)
	if parseErr != nil && kind == jsonNumber {
		n, parseErr = wholeNumber(string(text), bits)
	}
	if parseErr != nil {
		return wrongKind(kind, to)
	}

	setInt(v, n)
	return nil
}

// wholeNumber parses an integer written like 5.0 or 1e3, as languages with only floating-point numbers may
// send it. The value must fit in bits, and its magnitude is limited to 2^53 so that it is exact.
func wholeNumber(text string, bits int) (int64, error) {
	limit := math.Ldexp(1, min(bits-1, 53))
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || f != math.Trunc(f) || f < -limit || f >= limit {
		return 0, strconv.ErrRange
	}
	return int64(f), nil
}
