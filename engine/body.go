package engine

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"
)

// errCorrupt is wrapped by the error for a stored body that fails its integrity check.
var errCorrupt = errors.New("a stored body is corrupt")

// Body is the body of one message, open for reading.
type Body struct {
	Bytes int64
	// Digest is the SHA-256 of the body, as 32 bytes.
	Digest string

	store  Store
	inline string
	large  *LargeBody
}

// ReceivedBody opens the body of a received message of any size. It requires a grant for ActionFetch from
// [Engine.OpenHandle]. It returns UnknownReceipt, InvalidReceipt, MessageGone or StaleReceipt.
func (g Grant) ReceivedBody(ctx context.Context, handle string) (*Body, error) {
	if err := g.requireAction(ActionFetch); err != nil {
		return nil, err
	}

	ref, _, err := g.engine.handles.verifyLocal(handle)
	if err != nil {
		return nil, err
	}

	m, err := g.engine.store.Received(ctx, g.ID, ref)
	if err != nil {
		return nil, err
	}
	return newBody(g.engine.store, &m), nil
}

// PeekedBody opens the body of a message that [Grant.Peek] returned. It requires ActionPeek. Unless the
// body is stored in chunks, the peek must have requested [WholeBody].
func (g Grant) PeekedBody(m *Peeked) (*Body, error) {
	if err := g.requireAction(ActionPeek); err != nil {
		return nil, err
	}
	if m.ReadError != nil {
		return nil, m.ReadError
	}
	return newBody(g.engine.store, &m.Message), nil
}

func newBody(store Store, m *Message) *Body {
	if l := m.Large; l != nil {
		return &Body{Bytes: l.Bytes, Digest: l.Digest, store: store, large: l}
	}
	sum := m.digest()
	return &Body{Bytes: int64(len(m.Body)), Digest: string(sum[:]), inline: m.Body}
}

// Copy writes the byte range [from, to) of the body to w, one chunk at a time. It returns BodyGone if the
// message is deleted during the copy. When it copies the whole body, it verifies the digest before the
// last write, so a client never receives a corrupt body in full.
func (b *Body) Copy(ctx context.Context, w io.Writer, from, to int64) error {
	if b.large == nil {
		_, err := io.WriteString(w, b.inline[from:to])
		return err
	}

	sum := sha256.New()
	whole := from == 0 && to == b.Bytes
	cipher := b.large.cipher()
	for index := int(from / ChunkBytes); from < to; index++ {
		chunk, err := b.store.Chunk(ctx, b.large.ID, index)
		if err != nil {
			return err
		}

		chunk, err = cipher.open(index, chunk)
		if err != nil {
			return errCorruptChunk(index)
		}
		if whole {
			sum.Write(chunk)
		}

		start := int64(index) * ChunkBytes
		end := min(start+ChunkBytes, b.Bytes)
		wrongLength := int64(len(chunk)) != end-start
		wrongDigest := whole && end == to && string(sum.Sum(nil)) != b.Digest
		if wrongLength || wrongDigest {
			return errCorruptChunk(index)
		}

		if _, err := w.Write(chunk[from-start : min(to, end)-start]); err != nil {
			return err
		}
		from = end
	}
	return nil
}

func errCorruptChunk(index int) error {
	return &Error{Code: Internal, Text: fmt.Sprintf("the integrity check failed at or before chunk %d", index), Err: errCorrupt}
}

// ReadPrefix returns up to n bytes from the start of the body.
func (b *Body) ReadPrefix(ctx context.Context, n int64) (string, error) {
	var start strings.Builder
	n = min(n, b.Bytes)
	start.Grow(int(n))
	if err := b.Copy(ctx, &start, 0, n); err != nil {
		return "", err
	}
	return start.String(), nil
}
