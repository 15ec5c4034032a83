package engine

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
)

// Body is the body of one message, open for reading.
type Body struct {
	Bytes int64
	// Digest is the SHA-256 of the body, as 32 bytes.
	Digest string

	store  Store
	inline string
	large  *LargeBody
	// onCorrupt, if not nil, is called when a copy finds that the body is corrupt.
	onCorrupt func()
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

	// A consumer that got a pointer is the first to read the body.
	body := newBody(g.engine.store, &m)
	id := m.ID
	body.onCorrupt = func() { g.engine.noteCorrupt(ctx, g.ID, CorruptMessage{ID: id}) }
	return body, nil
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
// message is deleted during the copy. If the range includes the last byte, it verifies the whole body before the
// last write, so a client never gets all of a corrupt body, even by resuming a download.
func (b *Body) Copy(ctx context.Context, w io.Writer, from, to int64) error {
	if b.large == nil {
		_, err := io.WriteString(w, b.inline[from:to])
		return err
	}

	// Each encrypted chunk can be checked by itself, but the digest needs all chunks.
	first := int(from / ChunkBytes)
	if to == b.Bytes && b.large.Secret == "" {
		first = 0
	}
	whole := first == 0 && to == b.Bytes

	sum := sha256.New()
	cipher := b.large.cipher()
	for index := first; from < to; index++ {
		chunk, err := b.store.Chunk(ctx, b.large.ID, index)
		if err != nil {
			return err
		}

		chunk, err = cipher.open(index, chunk)
		if err != nil {
			return b.corruptAt(index)
		}
		if whole {
			sum.Write(chunk)
		}

		start := int64(index) * ChunkBytes
		end := min(start+ChunkBytes, b.Bytes)
		wrongLength := int64(len(chunk)) != end-start
		wrongDigest := whole && end == to && string(sum.Sum(nil)) != b.Digest
		if wrongLength || wrongDigest {
			return b.corruptAt(index)
		}

		if end <= from {
			continue
		}
		if _, err := w.Write(chunk[from-start : min(to, end)-start]); err != nil {
			return err
		}
		from = end
	}
	return nil
}

// corruptAt reports that the body is corrupt, and returns the error.
func (b *Body) corruptAt(index int) error {
	if b.onCorrupt != nil {
		b.onCorrupt()
	}
	return fmt.Errorf("the integrity check failed at or before chunk %d: %w", index, ErrMessageCorrupt)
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
