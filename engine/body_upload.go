package engine

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"strings"
)

// maxChunkWrites bounds the chunks that wait for the store at once, so that many uploads
// cannot crowd out other writes.
const maxChunkWrites = 4

// Stream is a message body that is read incrementally.
type Stream struct {
	io.Reader
	// Length is the number of bytes; negative if unknown.
	Length int64
}

// Streamed is the result of sending a [Stream].
type Streamed struct {
	Sent
	Bytes int64
	// Digest is the SHA-256 of the body, as 32 bytes.
	Digest string
}

// SendStream sends one message whose body, text or binary, is read from a stream. It validates what it can
// before reading, and keeps only one chunk in memory. Text that fits in one chunk is stored as an ordinary
// message. If the reader fails, nothing is sent and its error is returned unchanged. See [Grant.Send] for
// other errors.
func (g Grant) SendStream(ctx context.Context, m NewMessage, body Stream) (Streamed, error) {
	if err := g.beginSend(); err != nil {
		return Streamed{}, err
	}
	defer g.endSend()

	trial := m
	trial.Large = &LargeBody{Bytes: min(max(body.Length, 1), MaxBodyBytes+1)}
	if err := g.prepareMessage(&trial); err != nil {
		return Streamed{}, err
	}
	if err := g.engine.options.MaxBytes.Check(body.Length, body.Length); err != nil {
		return Streamed{}, err
	}

	digest, err := g.upload(ctx, &m.Message, body, g.CheckSize)
	if err != nil {
		return Streamed{}, err
	}

	sent, err := g.send(ctx, []NewMessage{m})
	if err != nil {
		g.dropUpload(ctx, m.Large)
		return Streamed{}, uploadError(err)
	}
	return Streamed{Sent: sent[0], Bytes: int64(m.BodySize()), Digest: digest}, nil
}

// sendInChunks uploads large and binary bodies as chunks, and then calls [Store].Send. It drops the
// uploads of messages that were not stored.
func (g Grant) sendInChunks(ctx context.Context, params SendParams) (sent []Sent, err error) {
	given := params.Messages
	params.Messages = slices.Clone(given)
	defer func() {
		for i := len(sent); i < len(params.Messages); i++ {
			g.dropUpload(ctx, params.Messages[i].Large)
		}
	}()

	for i := range params.Messages {
		m := &params.Messages[i]
		if !m.needsChunks() {
			continue
		}

		body := Stream{strings.NewReader(m.Body), int64(len(m.Body))}
		m.Body = ""
		if _, err := g.upload(ctx, &m.Message, body, anySize); err != nil {
			return nil, err
		}
		if m.Large != nil && !m.Large.Text {
			given[i] = *m // tails and observers assume that Body is text
		}
	}

	sent, err = g.engine.store.Send(ctx, params)
	return sent, uploadError(err)
}

// anySize is a size check that accepts every message. It is used for messages that were already validated.
func anySize(*Message) error { return nil }

// needsChunks reports whether the body must go through [Grant.upload], because it exceeds one chunk or is
// declared as binary.
func (m *Message) needsChunks() bool {
	if len(m.Body) > ChunkBytes {
		return true
	}
	return m.Large == nil && m.ContentType() == ContentBytes
}

// upload reads body, stores it in chunks, sets message.Large and returns the body's SHA-256. Text that fits in
// one chunk goes into message.Body instead. checkSize is called with the size so far before each chunk is
// stored. On an error, the upload is dropped.
func (g Grant) upload(ctx context.Context, message *Message, body Stream, checkSize func(*Message) error) (digest string, err error) {
	large, err := g.newLargeBody()
	if err != nil {
		return "", err
	}

	chunks := newChunker(body)
	sum := sha256.New()
	text := textCheck{}
	cipher := large.cipher()
	begun := false
	defer func() {
		if err != nil && begun {
			g.dropUpload(ctx, large)
		}
	}()

	for index, last := 0, false; !last; index++ {
		var chunk []byte
		if chunk, last, err = chunks.next(); err != nil {
			return "", err
		}

		large.Bytes += int64(len(chunk))
		if err := checkSize(&Message{Attributes: message.Attributes, Large: large}); err != nil {
			return "", err
		}

		sum.Write(chunk)
		text.add(chunk)
		if index == 0 && last && text.valid() {
			message.Body = string(chunk)
			return string(sum.Sum(nil)), nil
		}

		begun = true
		if err := g.putChunk(ctx, PutChunkParams{Body: large.ID, Index: index, Data: cipher.seal(index, chunk)}); err != nil {
			return "", err
		}
	}

	large.Text = text.valid()
	large.Digest = string(sum.Sum(nil))
	message.Large = large
	return large.Digest, nil
}

// newLargeBody returns an empty body with a random ID and, if the server has a key file, a random
// encryption key. It fails if the queue's key is unusable.
func (g Grant) newLargeBody() (*LargeBody, error) {
	b := new(LargeBody)
	_, _ = rand.Read(b.ID[:]) // never fails

	if g.engine.options.Encrypts == nil {
		return b, nil
	}
	if _, err := g.engine.Encrypts(g.Queue); err != nil {
		return nil, err
	}
	if g.engine.options.NoKeyFile {
		return b, nil
	}

	// Encrypt the chunks even for an unencrypted queue, because encryption may be enabled during the
	// upload.
	var secret [32]byte
	_, _ = rand.Read(secret[:]) // never fails
	b.Secret = string(secret[:])
	return b, nil
}

// putChunk stores one chunk, after waiting for one of the maxChunkWrites slots.
func (g Grant) putChunk(ctx context.Context, p PutChunkParams) error {
	select {
	case g.engine.chunkWrites <- struct{}{}:
		defer func() { <-g.engine.chunkWrites }()
	case <-ctx.Done():
		return ctx.Err()
	}

	p.Queue = g.ID
	p.Limits = g.engine.options.MaxBytes
	err := g.engine.store.PutChunk(ctx, p)
	if HasCode(err, OutcomeUnknown) { // the chunk may be stored, but the message is certainly not sent
		return &Error{Code: Unavailable, Text: "a chunk of the body could not be stored", Err: err}
	}
	return uploadError(err)
}

// uploadError converts BodyGone to Unavailable, so that the client retries if the store lost the upload,
// for example in a database restart.
func uploadError(err error) error {
	if HasCode(err, BodyGone) {
		return &Error{Code: Unavailable, Text: "the upload of a large body was interrupted; send the message again", Err: err}
	}
	return err
}

// dropUpload cancels the upload of b, which may be nil. It ignores errors, because an abandoned upload expires.
func (g Grant) dropUpload(ctx context.Context, b *LargeBody) {
	if b == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	_ = g.engine.store.DropUpload(ctx, b.ID)
}

// chunker splits a stream into chunks. It reads a byte ahead, to know which is the last.
type chunker struct {
	Stream
	buffer []byte
	read   int64
	ahead  byte
}

func newChunker(s Stream) *chunker {
	size := int64(ChunkBytes)
	if s.Length >= 0 {
		size = min(size, s.Length)
	}
	return &chunker{Stream: s, buffer: make([]byte, size+1, size+chunkOverhead)}
}

// next reads the next chunk. The slice has spare capacity for [chunkOverhead], and is valid until the next
// call.
func (c *chunker) next() (chunk []byte, last bool, err error) {
	n := 0
	if c.read > 0 {
		c.buffer[0] = c.ahead
		n = 1
	}

	// io.ReadFull would return the same error for a short last chunk as for a truncated HTTP body.
	for n < len(c.buffer) && err == nil {
		var more int
		more, err = c.Read(c.buffer[n:])
		n += more // a reader may return data together with io.EOF
		c.read += int64(more)
	}

	last = n < len(c.buffer)
	tooLong := c.Length >= 0 && c.read > c.Length
	tooShort := last && c.read < c.Length
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, false, err
	case tooLong || tooShort:
		return nil, false, &Error{Code: Internal, Text: "the length of the body differs from its declared length"}
	case !last:
		n--
		c.ahead = c.buffer[n]
	}
	return c.buffer[:n], last, nil
}
