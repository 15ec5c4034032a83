// Package textfile reads the text files of users, such as configuration, policies, certificates and saved messages.
//
// Editors and shells on Windows begin a file with a byte order mark, and PowerShell 5 writes UTF-16. This package
// returns such a file as UTF-8 without the mark, so that no parser has to know about encodings.
package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// MaxBytes is the size limit for files whose format has no limit of its own.
const MaxBytes = 16 << 20

// NewReader decodes a stream of text according to its byte order mark. It leaves invalid UTF-8 as it is, so that
// the caller can reject it. The caller must also limit what it keeps in memory.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// Read returns the text of a file or a named pipe. It fails if the decoded text is larger than maxBytes.
func Read(path string, maxBytes int) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read

	return ReadAll(file, path, maxBytes)
}

// ReadAll is like [Read] for an open stream, such as standard input. name stands for the stream in errors.
func ReadAll(r io.Reader, name string, maxBytes int) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(NewReader(r), int64(maxBytes)+1))
	switch {
	case err != nil:
		return nil, err
	case len(text) > maxBytes:
		return nil, fmt.Errorf("%s is larger than %s", name, formatSize(maxBytes))
	case bytes.IndexByte(text, 0) >= 0:
		return nil, fmt.Errorf("%s is not text, because it contains NUL bytes: save it as UTF-8", name)
	}
	return text, nil
}

func formatSize(n int) string {
	if n < 1<<20 {
		return fmt.Sprint(n>>10, " KiB")
	}
	return fmt.Sprint(n>>20, " MiB")
}
