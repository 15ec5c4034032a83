package cli

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"queues/engine/base/textfile"
	"queues/gateway/admin/saved"
)

const (
	// partBytes is the usual size of a part. If a response is lost, the outcome of one part is unknown.
	partBytes = 128 << 10
	// maxBufferedBytes is the length from which a line is streamed.
	maxBufferedBytes = 4 << 20
)

// splitter cuts a file of saved messages into parts that end between two JSON values. It parses nothing, because
// the server has the rules.
type splitter struct {
	// post receives a part that fits in memory, and stream receives one long value.
	post   func([]byte) error
	stream func(io.Reader) error

	in       *bufio.Reader
	boundary saved.Boundary
	// pending has not been posted yet. Its first wholeBytes bytes end at a boundary.
	pending    []byte
	wholeBytes int
}

// run posts all of the input. If the input is a pipe, it posts what it has before each read that may wait, because
// the writer may be "queues receive --delete", which has the only copy.
func (s *splitter) run(input io.Reader, isPipe bool) error {
	const bufferBytes = 64 << 10
	source := bufio.NewReaderSize(readerFunc(func(p []byte) (int, error) {
		if isPipe {
			if err := s.flush(); err != nil {
				return 0, err
			}
		}
		return input.Read(p)
	}), bufferBytes)
	s.in = bufio.NewReaderSize(textfile.NewReader(source), bufferBytes)

	for {
		piece, isBoundary, err := s.readPiece()
		if err != nil {
			return err
		}

		s.pending = append(s.pending, piece...)
		if isBoundary {
			s.wholeBytes = len(s.pending)
		}

		switch {
		case len(piece) == 0:
			return s.flush()
		case s.wholeBytes >= partBytes:
			err = s.flush()
		case len(s.pending) > maxBufferedBytes:
			err = s.streamValue()
		}
		if err != nil {
			return err
		}
	}
}

// readPiece returns the next line, or a piece of a long line. At the end of the input the piece is empty.
func (s *splitter) readPiece() (piece []byte, isBoundary bool, err error) {
	piece, err = s.in.ReadSlice('\n')
	atEnd := errors.Is(err, io.EOF)
	if err != nil && !atEnd && !errors.Is(err, bufio.ErrBufferFull) {
		return nil, false, err
	}
	return piece, s.boundary.After(piece) || atEnd, nil
}

// flush posts the whole values that are pending.
func (s *splitter) flush() error {
	if s.wholeBytes == 0 {
		return nil
	}

	part := s.pending[:s.wholeBytes]
	s.pending = bytes.Clone(s.pending[s.wholeBytes:])
	s.wholeBytes = 0
	return s.post(part)
}

// streamValue posts the whole values, and then streams the pending value up to its end.
func (s *splitter) streamValue() error {
	if err := s.flush(); err != nil {
		return err
	}

	piece := s.pending
	s.pending = nil
	isLast := false
	return s.stream(readerFunc(func(p []byte) (n int, err error) {
		// Each read becomes a write to the network, so it must not stop after a short line.
		for n < len(p) && err == nil {
			switch {
			case len(piece) > 0:
				copied := copy(p[n:], piece)
				piece = piece[copied:]
				n += copied
			case isLast:
				err = io.EOF
			default:
				piece, isLast, err = s.readPiece()
			}
		}
		return n, err
	}))
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
