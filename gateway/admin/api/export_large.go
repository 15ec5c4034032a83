package api

import (
	"bytes"
	"encoding/base64"
	"strings"

	"queues/engine"
	"queues/gateway/admin/apitypes"
)

// exportFormat is how an export writes a message.
type exportFormat struct {
	contentType string
	extension   string
	// head is the first line of the file, if the format has such a line.
	head string
	line func(*bytes.Buffer, *apitypes.ExportedMessage)
	// To stream a large body, the line is written without a body, its suffix end is removed, and the body
	// is written between before and after.
	end    string
	before string
	after  string
	// escape replaces only ASCII bytes, so it works on chunks that split a UTF-8 character.
	escape *strings.Replacer
}

var (
	jsonFormat = exportFormat{
		contentType: "application/jsonl",
		extension:   ".jsonl",
		line:        jsonLine,
		end:         "}\n",
		before:      `,"body":"`,
		after:       "\"}\n",
		escape:      strings.NewReplacer(`"`, `\"`, `\`, `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`),
	}
	// A large body always gets csvLine's apostrophe, so its first character need not be checked.
	csvFormat = exportFormat{
		contentType: "text/csv; charset=utf-8",
		extension:   ".csv",
		head:        csvHead,
		line:        csvLine,
		end:         "\"\r\n",
		before:      "'",
		after:       "\"\r\n",
		escape:      strings.NewReplacer(`"`, `""`),
	}
)

// addLarge writes a message with a large body to the export, streaming the body in chunks and encoding
// binary data as base64. It skips the message if the body was deleted before streaming began.
func (e *export) addLarge(r *request, g engine.Grant, m *engine.Peeked) error {
	body, err := g.PeekedBody(m)
	if err != nil {
		return err
	}

	isText := contentOf(m).ContentType != engine.ContentBytes
	begun := false
	encoder := base64.NewEncoder(base64.StdEncoding, &e.part)
	err = copyBody(r, g, body, writerFunc(func(chunk []byte) (int, error) {
		if !begun {
			begun = true
			e.beginLarge(m)
		}

		// Writes to a buffer do not fail.
		if isText {
			_, _ = e.escape.WriteString(&e.part, string(chunk))
		} else {
			_, _ = encoder.Write(chunk)
		}

		if err := e.flush(); err != nil {
			return len(chunk), err
		}
		return len(chunk), r.api.serving.Err()
	}))
	if !begun && engine.HasCode(err, engine.BodyGone) {
		return nil
	}
	if err != nil {
		if begun { // close the cell, so that the quote of truncationMarker stays open
			e.part.WriteString(`"`)
			// The export has already failed with err, so a failed flush adds nothing.
			_ = e.flush()
		}
		return err
	}

	_ = encoder.Close()
	e.part.WriteString(e.after)
	return nil
}

// beginLarge buffers the start of a message's export line, up to the point where its large body will be
// streamed.
func (e *export) beginLarge(m *engine.Peeked) {
	e.addLine(m)
	e.part.Truncate(e.part.Len() - len(e.end))
	e.part.WriteString(e.before)
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }
