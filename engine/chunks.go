package engine

import (
	"context"
	"time"

	"github.com/google/uuid"
)

const (
	// ChunkBytes is how much of a large body each chunk holds, except the last.
	ChunkBytes = 1 << 20
	// MaxBodyBytes bounds a large body.
	MaxBodyBytes = 2 << 30
	// UploadTimeout is how long an upload lives after its latest chunk.
	UploadTimeout = 10 * time.Minute
)

// BodyID is the random identity of a large body. It stays when its message moves.
type BodyID uuid.UUID

// LargeBody describes a body that the store keeps in chunks. It must not be modified.
// A store acts on ID and Bytes, and only keeps the rest.
type LargeBody struct {
	ID BodyID
	// Bytes is the length of the body, at least 1.
	Bytes int64
	// Text is true if SQS can carry the body as it is.
	Text bool
	// Digest is the SHA-256 of the body, as 32 bytes.
	Digest string
	// Secret is the key that encrypts the chunks; empty if they are plain. It is
	// encrypted if its message is, and must never leave the server.
	Secret string `json:"-"`
}

// Chunks returns how many chunks the body has.
func (b *LargeBody) Chunks() int { return int((b.Bytes + ChunkBytes - 1) / ChunkBytes) }

// ChunkStore is the part of [Store] that keeps large bodies.
//
// Chunks that no message has taken are an upload. A Send of a message with a
// [LargeBody] takes the upload in its commit. It returns BodyGone, and stores nothing,
// unless the upload is alive, was made for that queue and has exactly the body's number
// of chunks. A duplicate on a FIFO queue drops its upload.
//
// A body belongs to one message, and moves with it without being copied. Its Bytes count
// in [QueueStats] and against [ByteLimits], but not against a [Receiver] or
// [MaxPeekBytes]. The Content of an [Edit] may keep the body of the message that it
// replaces; with any other large body the edit is left out with BodyGone.
//
// An upload may end early if the node that wrote to it closes or dies.
//
// Sweep removes, a few at a time, the chunks of uploads that were dropped or timed out,
// and of messages that are gone for any reason.
type ChunkStore interface {
	// PutChunk adds the next chunk to an upload, in a short transaction. Index zero
	// begins one. It returns BodyGone if the upload has ended or the chunk is not its
	// next. It returns QueueFull or AccountFull if messages and live uploads together
	// would exceed Limits. A chunk is durable once a Send has taken it, at the latest.
	PutChunk(ctx context.Context, p PutChunkParams) error
	// DropUpload ends an upload. It leaves an unknown one, and a body that a message has
	// taken, alone. So it is safe after a Send whose outcome is unknown.
	DropUpload(ctx context.Context, body BodyID) error
	// Chunk returns one chunk of a message's body, or BodyGone. It may still succeed
	// between the end of the message and Sweep. It does not wait for writes. The caller may
	// change the chunk.
	Chunk(ctx context.Context, body BodyID, index int) ([]byte, error)
	// Received returns the message of a delivery, also after its deadline. It changes
	// nothing. It returns InvalidReceipt, MessageGone or StaleReceipt as Acknowledge does.
	Received(ctx context.Context, queue QueueID, ref Ref) (Message, error)
}

// PutChunkParams describe one chunk of an upload.
type PutChunkParams struct {
	Queue QueueID
	Body  BodyID
	Index int
	// Data has up to [ChunkBytes], and a few more if it is encrypted. The caller may
	// reuse it after a call that succeeded.
	Data   []byte
	Limits ByteLimits
}
