package codec

import (
	"errors"
	"slices"
	"sync"
	"unsafe"

	"github.com/klauspost/compress/s2"

	"queues/engine"
)

const (
	// minCompressedBytes is the body size above which compression is tried.
	minCompressedBytes = 8 << 10
	// MaxCompressedBytes is the size of the largest body that is compressed. It bounds the memory that corrupt
	// data can make [DecompressBody] allocate. Lowering it would make stored messages unreadable.
	MaxCompressedBytes = 1 << 20
)

// ErrBody is returned for bytes that [CompressBody] cannot have produced.
var ErrBody = errors.New("the stored body cannot be decompressed")

// compressBuffers holds the encoder's output, so that an incompressible body allocates nothing.
var compressBuffers = sync.Pool{New: func() any { return new([]byte) }}

// CompressBody returns the body of m as an S2 block that is at least a quarter smaller. It returns "" if
// the body is small, incompressible, encrypted or stored in chunks.
func CompressBody(m *engine.Message) string {
	size := len(m.Body)
	if size <= minCompressedBytes || size > MaxCompressedBytes || m.Key != 0 || m.Large != nil {
		return ""
	}

	buffer := compressBuffers.Get().(*[]byte)
	defer compressBuffers.Put(buffer)

	scratch := slices.Grow((*buffer)[:0], s2.MaxEncodedLen(size))
	*buffer = s2.Encode(scratch, readOnlyBytes(m.Body)) //nolint:staticcheck // the library prefers MinLZ, but S2 is our stored format
	if len(*buffer) > size-size/4 {
		return ""
	}
	return string(*buffer)
}

// DecompressBody returns the original of a stored body that compression has shortened by saved bytes, or
// [ErrBody]. If saved is zero, the body is not compressed and is returned unchanged.
func DecompressBody(stored string, saved int) (string, error) {
	if saved == 0 {
		return stored, nil
	}

	block := readOnlyBytes(stored)
	size, err := s2.DecodedLen(block)
	if err != nil || size != len(stored)+saved || size > MaxCompressedBytes {
		return "", ErrBody
	}

	body, err := s2.Decode(nil, block)
	if err != nil {
		return "", ErrBody
	}
	return unsafe.String(unsafe.SliceData(body), len(body)), nil // safe because body is not used again
}

// readOnlyBytes returns the bytes of s without copying them. The caller must not modify them.
func readOnlyBytes(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }
